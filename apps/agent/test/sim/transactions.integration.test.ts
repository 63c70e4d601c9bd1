import { setImmediate } from 'node:timers/promises';
import { Sometimes } from '@commitlog/simulation';
import { runWorld, World } from '@commitlog/simulation/cluster';
import { expect, it } from 'vitest';
import { drawHealthyPlan, HealthyRun } from '../../sim/healthy-run.js';
import { Writer } from '../../sim/operations/writer.js';
import { randomOf } from '../../sim/plan.js';
import { states } from '../../sim/states.js';

/** Nothing calls the coordinator after the transactions have begun. */
class AbandonedRun extends HealthyRun {
  /** The ids of the open transactions in both logs, at several times. */
  readonly open: string[][] = [];

  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    await this.form([new Writer('orders', 3, { world, fleet })]);
    const coordinator = fleet.nodes.find(({ service }) => service!.system.isLeader)!;
    const { groups, broker, logs } = coordinator.service!.node;
    const begin = async (): Promise<void> => {
      const orders = { name: 'orders', id: (await logs.catalog.find('orders'))!.log.id };
      const both = [{ name: 'default', id: 'default' }, orders];
      const request = { id: 'known', subject: 'app', timeoutMs: 90_000 };
      const producer = { ...request, ...(await groups.transactions.init(request)) };
      await groups.transactions.addLogs(producer, both);
      const forgotten = { ...producer, id: 'forgotten', producerId: producer.producerId + 1 };
      const marker = { ...forgotten, kind: 'begin', number: 1, deadlineMs: 0 } as const;
      for (const log of both) await broker.mark(log, marker, new AbortController().signal);
      this.#note();
    };
    await this.untilAnswered(begin());
    await coordinator.kill();
    for (const waitMs of [70_000, 25_000]) {
      await world.pass(waitMs);
      this.#note();
    }
    await coordinator.start();
  }

  #note(): void {
    const replicas = this.fleet.nodes.flatMap(({ service }) =>
      service === undefined ? [] : [service.node.log, ...Array.from(service.logs.replicas.open(), ([, log]) => log)],
    );
    const led = replicas.filter(({ member }) => member.isLeader);
    this.open.push(led.flatMap(({ openTransactions }) => openTransactions.map(({ id }) => id)).sort());
  }
}

it.each([
  ['a group of its own', 0],
  ['a carrier', 2 ** 30],
])('ends abandoned and forgotten transactions in `default` and in %s', async (_, smallBytesMax) => {
  const { run, violation } = await runWorld(
    (others) => {
      const plan = { ...drawHealthyPlan('1'), smallBytesMax, smallLogLimits: {} };
      const world = new World(plan, { random: randomOf('1'), ...others });
      return { world, run: new AbandonedRun(world, new Sometimes(states)) };
    },
    { drain: () => setImmediate() },
  );
  expect(violation).toBeNull();
  expect(run.open).toEqual([['forgotten', 'forgotten', 'known', 'known'], ['known', 'known'], []]);
});
