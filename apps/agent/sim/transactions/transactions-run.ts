import { type ApiChannel, groupsV1, logV1 } from '@commitlog/api';
import { batches, isBlank, records } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import { Violation } from '@commitlog/simulation/cluster';
import { Faults } from '../faults.js';
import { ignoreRefusal } from '../fleet.js';
import { drawHealthyPlan, HealthyRun } from '../healthy-run.js';
import { Writer } from '../operations/writer.js';
import { type Plan, randomOf } from '../plan.js';
import { checkTransactions, type FinishedRead } from './history.js';
import { Sender, senderStates } from './sender.js';

const logs = ['default', 'orders', 'payments', 'audit'];
const settings = { timeoutMs: 3000 };
const rounds = 40;
/** A leader ends a transaction a minute after its timeout, if no coordinator does. */
const endedWithinMs = 180_000;

const runStates = {
  blank: 'a read passed aborted records',
  blocked: 'a read waited for an open transaction',
  moving: 'a log moved with an open transaction',
  operator: 'an operator aborted a transaction',
} as const;

export const transactionStates: readonly string[] = Object.values({ ...senderStates, ...runStates });

/** Logs have groups of their own, or leave their carriers during the run. */
export function drawTransactionsPlan(seed: string): Plan {
  const random = randomOf(seed).fork('transactions plan');
  return {
    ...drawHealthyPlan(seed),
    ...{ replicas: [3], faultRate: random.pick([0.5, 1]), breakRate: random.pick([0, 0.02]) },
    ...{ smallBytesMax: random.pick([0, 6000, 6000, 20_000]), smallLogLimits: { moveLimits: { stepBytes: 1000 } } },
  };
}

/** The real coordinator and real logs run transactions among plain appends, under all faults. */
export class TransactionsRun extends HealthyRun {
  readonly #reads: FinishedRead[] = [];

  protected async exercise(): Promise<void> {
    const { world, fleet, sometimes } = this;
    const writers = logs.map((log) => new Writer(log, 3, { world, fleet }));
    await this.form(writers);
    const senders = ['s1', 's2', 's3'].map((name) => new Sender(name, logs, { world, fleet, sometimes }));
    let isDone = false;
    const clients = Promise.all([
      ...senders.map((sender) => sender.run()),
      ...writers.map((writer) => this.keepAppending(writer, 5000)),
      ...[this.#keepReading(), this.#keepAborting(), this.#watchMoves()],
    ]).finally(() => {
      isDone = true;
    });
    const faults = new Faults({ world, sometimes, fleet });
    for (let round = 0; round < rounds; round += 1) {
      await (round % 20 < 12 ? faults.round() : faults.heal());
      await world.pass(world.random.pick([50, 300, 1500]));
    }
    await faults.heal();
    world.isHealed = true;
    await this.#until('every call is answered', () => isDone, faults);
    await clients;
    // The late attempts arrive.
    await world.pass(5000);
    await this.#until('no transaction stays open', () => !this.#hasOpenTransaction(), faults);
    const reading = Promise.all(logs.map((log) => fleet.onAnyNode((channel) => this.#read(log, channel, true))));
    await this.untilAnswered(reading);
    const last = new Map((await reading).map((read) => [read.log, read]));
    checkTransactions(
      senders.flatMap(({ sent }) => sent),
      this.#reads,
      last,
    );
    for (const { name, acknowledged } of writers) {
      const lost = [...acknowledged].find(([offset, value]) => last.get(name)!.values.get(offset) !== value.trim());
      if (lost !== undefined) throw new Violation('nothing lost', `log "${name}": offset ${lost[0]} is gone`);
    }
  }

  async #until(rule: string, holds: () => boolean, faults: Faults): Promise<void> {
    const { world, fleet } = this;
    for (const endMs = world.nowMs + endedWithinMs; !holds(); await world.pass(500)) {
      if (world.nowMs >= endMs) throw new Violation(rule, fleet.describe());
      await faults.restart();
    }
  }

  async #keepReading(): Promise<void> {
    const { world, fleet } = this;
    for (; !world.isHealed; await world.wait(1000)) {
      const { channel } = world.random.pick(fleet.nodes);
      await this.#read(world.random.pick(logs), channel, world.random.chance(0.5)).catch(ignoreRefusal);
    }
  }

  /** The records that a read got before it failed are checked too. */
  async #read(log: string, channel: ApiChannel, isLinearizable: boolean): Promise<FinishedRead> {
    const request = logV1.ReadRequest.fromPartial({
      ...{ log, acceptsBlanks: true },
      ...(isLinearizable && { consistency: logV1.Consistency.LINEARIZABLE }),
    });
    const read = {
      log,
      values: new Map<number, string>(),
      nextOffset: 0,
      confirmedMs: undefined as number | undefined,
    };
    const beganMs = this.world.nowMs;
    this.#reads.push(read);
    for await (const response of channel.client(logV1.LogDefinition).read(request, settings)) {
      if (response.blockedBy !== undefined) this.sometimes.reached(runStates.blocked);
      for (const batch of batches(Buffer.from(response.batches))) {
        if (isBlank(batch)) this.sometimes.reached(runStates.blank);
        else for (const { offset, value } of records(batch)) read.values.set(offset, `${value}`.trim());
      }
      read.nextOffset = Number(response.nextOffset);
    }
    if (isLinearizable) read.confirmedMs = beganMs;
    return read;
  }

  async #keepAborting(): Promise<void> {
    const { world, fleet, sometimes } = this;
    const abortOne = async (): Promise<void> => {
      const client = world.random.pick(fleet.nodes).channel.client(groupsV1.GroupsDefinition);
      const { transactions } = await client.listTransactions(
        groupsV1.ListTransactionsRequest.fromPartial({}),
        settings,
      );
      if (transactions.length === 0) return;
      await client.abortTransaction({ id: world.random.pick(transactions).id }, settings);
      sometimes.reached(runStates.operator);
    };
    for (; !world.isHealed; await world.wait(3000)) await abortOne().catch(ignoreRefusal);
  }

  async #watchMoves(): Promise<void> {
    const { world, sometimes } = this;
    const isMoving = (log: ServedLog): boolean =>
      'isFrozen' in log && log.isFrozen === true && log.openTransactions.length > 0;
    for (; !world.isHealed; await world.wait(40)) {
      if (this.#replicas().some(isMoving)) sometimes.reached(runStates.moving);
    }
  }

  #hasOpenTransaction(): boolean {
    return this.#replicas().some(({ openTransactions }) => openTransactions.length > 0);
  }

  #replicas(): readonly ServedLog[] {
    return this.fleet.members.flatMap(({ service }) => [
      service!.node.log,
      ...Array.from(service!.logs.replicas.open(), ([, log]) => log),
    ]);
  }
}
