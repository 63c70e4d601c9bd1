import { setImmediate } from 'node:timers/promises';
import type { CarriedLog } from '@commitlog/replicated-log';
import { Sometimes } from '@commitlog/simulation';
import { runWorld, World } from '@commitlog/simulation/cluster';
import { expect, it } from 'vitest';
import { drawHealthyPlan, HealthyRun } from '../../sim/healthy-run.js';
import { LogWriter } from '../../sim/housekeeping/log-writer.js';
import type { SimulatedNode } from '../../sim/node.js';
import { contextOf } from '../../sim/node-service.js';
import { randomOf } from '../../sim/plan.js';
import { states } from '../../sim/states.js';

function ordersOn({ service }: SimulatedNode) {
  return [...service!.logs.replicas.open()].find(([{ name }]) => name === 'orders')![1] as CarriedLog;
}

/** Only the leader of a log of 800 KB has the space to move it. */
class StuckMoveRun extends HealthyRun {
  result: object | undefined;

  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    await this.form([]);
    const plan = { name: 'orders', valueBytes: 32_000, totalBytes: 800_000 };
    const writer = new LogWriter(plan, { world, fleet, mayRefuse: () => false });
    await this.untilAnswered(writer.create().then(() => writer.fill()));
    await this.untilHealthy();
    const leader = fleet.nodes.find((node) => ordersOn(node).member.isLeader)!;
    const followers = fleet.nodes.filter((node) => node !== leader);
    const carried = ordersOn(leader);
    for (const { disk } of followers) disk.capacityBytes = disk.usedBytes + 2_700_000;
    await world.pass(15_000);
    await this.untilAnswered(writer.leaveCarrier());
    await world.pass(5000);
    const { isFrozen } = carried;
    const warnings = await this.#warningsOf(followers[0]!);
    for (const { disk } of followers) disk.capacityBytes += 10_000_000;
    const hasMoved = await world.until(() => carried.hasMoved, 10_000);
    await world.pass(1000);
    this.result = { isFrozen, warnings, hasMoved, laterWarnings: await this.#warningsOf(followers[0]!) };
  }

  async #warningsOf({ service }: SimulatedNode): Promise<string[]> {
    const status = Promise.resolve(service!.node.adminService.getClusterStatus({}, contextOf()));
    await this.untilAnswered(status);
    return (await status).alarms.filter(({ kind }) => kind === 'job-failing').map(({ message }) => message);
  }
}

it('does not freeze a log whose followers lack the space to move it, and warns of that', async () => {
  const { run, violation } = await runWorld(
    (others) => {
      const plan = { ...drawHealthyPlan('1'), smallBytesMax: 2 ** 30, smallLogLimits: {}, segmentBytes: 2 ** 17 };
      const world = new World(plan, { random: randomOf('1'), ...others });
      return { world, run: new StuckMoveRun(world, new Sometimes(states)) };
    },
    { drain: () => setImmediate() },
  );
  const warning = expect.stringMatching(/"moving" of "orders" has failed \d+ times: .* free disk space/);
  expect(violation).toBeNull();
  expect(run.result).toEqual({ isFrozen: false, warnings: [warning], hasMoved: true, laterWarnings: [] });
});
