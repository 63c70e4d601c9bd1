import { type ApiChannel, ApiError, groupsV1, logV1 } from '@commitlog/api';
import { type TransactionCalls, TransactionError } from '@commitlog/groups';
import { encodeBatch } from '@commitlog/record';
import type { WriterComponents } from '../operations/writer.js';
import { appendOne } from '../remote-log.js';
import { callSettings, type TrackedLog } from './tracked-log.js';

const group = 'billing';

/** The clients whose state depends on where a log ends: a group, a producer and a transaction. */
export class LogClients {
  /** The last cursor of the group that was acknowledged. */
  cursor = 0;
  readonly #log: TrackedLog;
  readonly #with: WriterComponents;
  #producer = { producerId: 0, producerEpoch: 0 };
  #transaction: Parameters<TransactionCalls['end']>[0] | undefined;

  constructor(log: TrackedLog, components: WriterComponents) {
    this.#log = log;
    this.#with = components;
  }

  /** Lets the producer append a record, and gives the group a cursor. */
  async open(): Promise<void> {
    const { fleet } = this.#with;
    const { name } = this.#log;
    const { producerId, epoch } = await fleet.onAnyNode((channel) =>
      channel.client(logV1.LogDefinition).openProducer({ log: name, name: 'importer' }, callSettings),
    );
    this.#producer = { producerId: Number(producerId), producerEpoch: epoch };
    await fleet.onAnyNode((channel) => this.#log.send(channel, { ...this.#producer, baseSequence: 0 }));
    await fleet.onAnyNode((channel) => this.consume(channel));
  }

  /** Begins a transaction with one record. */
  async begin(): Promise<void> {
    const { name, id } = this.#log;
    const owner = { id: `writer of ${name}`, subject: 'client' };
    const { producerId, epoch } = await this.#onCoordinator(async (transactions) => {
      const granted = await transactions.init({ ...owner, timeoutMs: 600_000 });
      await transactions.addLogs({ ...owner, ...granted }, [{ name, id }]);
      return granted;
    });
    this.#transaction = { ...owner, producerId, epoch };
    await this.#with.fleet.onAnyNode((channel) => {
      const batch = encodeBatch([{ key: Buffer.from('pending'), value: Buffer.from('0') }], {
        producerId,
        producerEpoch: epoch,
        baseSequence: 0,
      });
      return appendOne(
        channel.client(logV1.LogDefinition),
        { log: name, batch, registersProducer: true, isTransactional: true },
        callSettings,
      );
    });
  }

  /** Moves the cursor to the end of the log. @throws ApiError */
  async consume(channel: ApiChannel): Promise<void> {
    const to = { $case: 'end', value: true } as const;
    const request = groupsV1.ResetGroupRequest.fromPartial({ group, logs: [this.#log.name], to });
    const { logs } = await channel.client(groupsV1.GroupsDefinition).resetGroup(request, callSettings);
    this.cursor = Number(logs[0]!.newCursor);
  }

  async storedCursor(): Promise<number> {
    const request = groupsV1.DescribeGroupRequest.fromPartial({ group, omitsLag: true });
    const { logs } = await this.#with.fleet.onAnyNode((channel) =>
      channel.client(groupsV1.GroupsDefinition).describeGroup(request, callSettings),
    );
    return Number(logs.find(({ log }) => log === this.#log.name)?.cursor ?? 0);
  }

  /** @returns whether the producer can append its next record without being opened again */
  continueProducer(): Promise<boolean> {
    return this.#with.fleet.onAnyNode(async (channel) => {
      try {
        await this.#log.send(channel, { ...this.#producer, baseSequence: 1 });
        return true;
      } catch (error) {
        if (error instanceof ApiError && ['UNKNOWN_PRODUCER', 'PRODUCER_FENCED'].includes(error.code)) return false;
        throw error;
      }
    });
  }

  /** @returns false if the transaction was aborted; `undefined` if none was begun */
  async commit(): Promise<boolean | undefined> {
    const transaction = this.#transaction;
    if (transaction === undefined) return undefined;
    return await this.#onCoordinator(async (transactions) => {
      try {
        await transactions.end(transaction, 'commit');
        return true;
      } catch (error) {
        if (error instanceof TransactionError && error.code === 'fenced') return false;
        throw error;
      }
    });
  }

  /** Calls the coordinator as the Kafka broker does, until it answers. */
  async #onCoordinator<T>(call: (transactions: TransactionCalls) => Promise<T>): Promise<T> {
    const { world, fleet } = this.#with;
    for (; ; await world.wait(100)) {
      const leader = fleet.members.find(({ service }) => service!.system.opened?.member.isLeader);
      try {
        if (leader !== undefined) return await call(leader.service!.node.groups.transactions);
      } catch (error) {
        const isPassing = error instanceof TransactionError && ['busy', 'not-coordinator'].includes(error.code);
        if (!isPassing && !(error instanceof ApiError)) throw error;
      }
    }
  }
}
