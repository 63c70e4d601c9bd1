import { setImmediate } from 'node:timers/promises';
import { logsV1, logV1 } from '@commitlog/api';
import { Sometimes } from '@commitlog/simulation';
import { runWorld, World } from '@commitlog/simulation/cluster';
import { expect, it } from 'vitest';
import { drawHealthyPlan, HealthyRun } from '../../sim/healthy-run.js';
import type { SimulatedNode } from '../../sim/node.js';
import { Writer } from '../../sim/operations/writer.js';
import { type Plan, randomOf } from '../../sim/plan.js';
import { states } from '../../sim/states.js';

const settings = { timeoutMs: 5000 };

function ordersOn({ service }: SimulatedNode) {
  return [...service!.logs.replicas.open()].find(([{ name }]) => name === 'orders')?.[1];
}

/** Enough for the records of a log, but not for the entries of the catalog. */
function nearlyFill({ disk }: SimulatedNode): void {
  disk.capacityBytes = disk.usedBytes + 1_500_000;
}

class FullCatalogRun extends HealthyRun {
  result: object | undefined;

  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    await this.form([new Writer('orders', 1, { world, fleet })]);
    const change = logsV1.ChangeLogRequest.fromPartial({ log: 'orders', retention: { maxAgeMs: 20_000n } });
    await this.untilAnswered(fleet.onAnyNode((to) => to.client(logsV1.LogsDefinition).changeLog(change, settings)));
    await world.pass(2000);
    const leader = fleet.nodes.find((node) => ordersOn(node)?.member.isLeader)!;
    nearlyFill(leader);
    await world.pass(5000);
    const create = logsV1.CreateLogRequest.fromPartial({ log: 'other' });
    await this.untilAnswered(fleet.onAnyNode((to) => to.client(logsV1.LogsDefinition).createLog(create, settings)));
    for (const node of fleet.nodes) if (node !== leader) nearlyFill(node);
    await world.pass(40_000);
    const applied = (node: SimulatedNode): number => node.service!.system.opened!.member.appliedIndex;
    const { member, firstOffset } = ordersOn(leader)!;
    this.result = {
      leads: member.isLeader,
      isBehind: fleet.nodes.some((node) => applied(node) > applied(leader)),
      firstOffset,
    };
  }
}

class FullLeaderRun extends HealthyRun {
  result: object | undefined;
  /** A node that is drained, although no other one can take its replicas. */
  drained: 'leader' | 'follower' | undefined;

  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    await this.form([new Writer('orders', 3, { world, fleet })]);
    const leader = fleet.nodes.find((node) => ordersOn(node)?.member.isLeader)!;
    const drained = this.drained === 'leader' ? leader : fleet.nodes.find((node) => node !== leader)!;
    if (this.drained)
      void leader.service!.logs.nodeRecords.setDraining(drained.node, true, new AbortController().signal);
    await world.pass(3000);
    nearlyFill(leader);
    await world.pass(5000);
    const create = logsV1.CreateLogRequest.fromPartial({ log: 'other' });
    await this.untilAnswered(fleet.onAnyNode((to) => to.client(logsV1.LogsDefinition).createLog(create, settings)));
    const open = logV1.OpenProducerRequest.fromPartial({ log: 'orders', name: 'shop' });
    await this.untilAnswered(fleet.onAnyNode((to) => to.client(logV1.LogDefinition).openProducer(open, settings)));
    // The full node is the preferred leader.
    const terms = this.terms();
    await world.pass(130_000);
    this.requireTerms(terms);
    this.result = { leads: ordersOn(leader)!.member.isLeader };
  }
}

async function outcomeOf(
  Run: typeof FullCatalogRun | typeof FullLeaderRun,
  { drained, ...changes }: Partial<Plan & Pick<FullLeaderRun, 'drained'>>,
) {
  const { run, violation } = await runWorld(
    (others) => {
      const world = new World({ ...drawHealthyPlan('1'), ...changes }, { random: randomOf('1'), ...others });
      return { world, run: Object.assign(new Run(world, new Sometimes(states)), { drained }) };
    },
    { drain: () => setImmediate() },
  );
  return violation ?? run.result;
}

it('removes old records although their only node is too full to follow the catalog', async () => {
  const outcome = await outcomeOf(FullCatalogRun, { retentionCheckMs: 2000 });
  expect(outcome).toEqual({ leads: true, isBehind: true, firstOffset: 1 });
});

it.each([undefined, 'leader', 'follower'] as const)(
  'opens a producer although its leader was too full to follow the catalog (drained: %s)',
  async (drained) => {
    expect(await outcomeOf(FullLeaderRun, { drained })).toEqual({ leads: false });
  },
);
