import { setImmediate } from 'node:timers/promises';
import type { TransactionCalls } from '@commitlog/groups';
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

/** The disks fill up while a transaction is open, so the coordinator cannot store its timeout. */
class FullDisksRun extends HealthyRun {
  /** The number of open transactions in `default`, before and after {@link end}. */
  readonly open: number[] = [];
  /** What a commit gets once there is space again. */
  refusal: unknown;

  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    await this.form([]);
    const request = { id: 'app', subject: 'app', timeoutMs: 20_000 };
    const granted = this.calls().init(request);
    await this.untilAnswered(granted);
    const producer = { ...request, ...(await granted) };
    await this.untilAnswered(this.calls().addLogs(producer, [{ name: 'default', id: 'default' }]));
    const capacities = fleet.nodes.map(({ disk }) => disk.capacityBytes);
    for (const { disk } of fleet.nodes) disk.capacityBytes = disk.usedBytes;
    for (const step of [() => world.pass(60_000), () => this.end()]) {
      await step();
      const { log } = fleet.nodes.find(({ service }) => service!.node.log.member.isLeader)!.service!.node;
      this.open.push(log.openTransactions.length);
    }
    for (const [at, { disk }] of fleet.nodes.entries()) disk.capacityBytes = capacities[at]!;
    await world.pass(15_000);
    const refusal = this.calls()
      .end(producer, 'commit')
      .catch(({ code }) => code);
    await this.untilAnswered(refusal);
    this.refusal = await refusal;
  }

  protected calls(): TransactionCalls {
    return this.fleet.nodes.find(({ service }) => service!.system.isLeader)!.service!.node.groups.transactions;
  }

  /** Waits until the transaction is a minute overdue. */
  protected end(): Promise<void> {
    return this.world.pass(45_000);
  }
}

class OperatorRun extends FullDisksRun {
  protected override end(): Promise<void> {
    const calls = this.calls();
    return this.untilAnswered(calls.list(['open']).then(([open]) => calls.abort(open!.id)));
  }
}

it.each([
  ['when it is overdue', FullDisksRun],
  ['for an operator', OperatorRun],
])('aborts a transaction on full disks %s, so that trims can free them', async (_, Run) => {
  const { run, violation } = await runWorld(
    (others) => {
      const world = new World(drawHealthyPlan('1'), { random: randomOf('1'), ...others });
      return { world, run: new Run(world, new Sometimes(states)) };
    },
    { drain: () => setImmediate() },
  );
  expect([violation, run.open, run.refusal]).toEqual([null, [1, 0], 'fenced']);
});
