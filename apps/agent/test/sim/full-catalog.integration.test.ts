import { setImmediate } from 'node:timers/promises';
import { logsV1 } from '@commitlog/api';
import { Sometimes } from '@commitlog/simulation';
import { runWorld, World } from '@commitlog/simulation/cluster';
import { expect, it } from 'vitest';
import { drawHealthyPlan, HealthyRun } from '../../sim/healthy-run.js';
import type { SimulatedNode } from '../../sim/node.js';
import { Writer } from '../../sim/operations/writer.js';
import { randomOf } from '../../sim/plan.js';
import { states } from '../../sim/states.js';

const settings = { timeoutMs: 5000 };

function ordersOn({ service }: SimulatedNode) {
  return [...service!.logs.replicas.open()].find(([{ name }]) => name === 'orders')![1];
}

/** Enough for the records of a log, but not for the entries of the catalog. */
function nearlyFill({ disk }: SimulatedNode): void {
  disk.capacityBytes = disk.usedBytes + 1_500_000;
}

class FullCatalogRun extends HealthyRun {
  result: object | undefined;

  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    await this.form([new Writer('orders', 3, { world, fleet })]);
    const change = logsV1.ChangeLogRequest.fromPartial({ log: 'orders', retention: { maxAgeMs: 20_000n } });
    await this.untilAnswered(fleet.onAnyNode((to) => to.client(logsV1.LogsDefinition).changeLog(change, settings)));
    await world.pass(2000);
    const leader = fleet.nodes.find((node) => ordersOn(node).member.isLeader)!;
    nearlyFill(leader);
    await world.pass(5000);
    const create = logsV1.CreateLogRequest.fromPartial({ log: 'other' });
    await this.untilAnswered(fleet.onAnyNode((to) => to.client(logsV1.LogsDefinition).createLog(create, settings)));
    for (const node of fleet.nodes) if (node !== leader) nearlyFill(node);
    await world.pass(40_000);
    const applied = (node: SimulatedNode): number => node.service!.system.opened!.member.appliedIndex;
    const { member, firstOffset } = ordersOn(leader);
    this.result = {
      leads: member.isLeader,
      isBehind: fleet.nodes.some((node) => applied(node) > applied(leader)),
      firstOffset,
    };
  }
}

it('removes old records although the disk of their leader is too full to follow the catalog', async () => {
  const { run, violation } = await runWorld(
    (others) => {
      const plan = { ...drawHealthyPlan('1'), retentionCheckMs: 2000 };
      const world = new World(plan, { random: randomOf('1'), ...others });
      return { world, run: new FullCatalogRun(world, new Sometimes(states)) };
    },
    { drain: () => setImmediate() },
  );
  expect([violation, run.result]).toEqual([null, { leads: true, isBehind: true, firstOffset: 1 }]);
});
