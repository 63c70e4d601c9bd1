import { subjectOf } from '@commitlog/auth/server';
import { type AddedLogs, type TransactionCalls, TransactionError } from '@commitlog/groups';
import {
  errorCodes,
  type Handlers,
  KafkaError,
  type KafkaErrorCode,
  type RequestContext,
  type RequestOf,
  type ResponseOf,
} from '@commitlog/kafka';
import { randomProducerId } from '@commitlog/replicated-log';
import { Pace, type Random } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { type Answered, GroupCalls, type GroupComponents } from './group-calls.js';
import { byTopic, failedTopics, type Indexed, type Located, locatePartitions } from './partition-logs.js';
import { claimOf } from './transaction-access.js';

export interface TransactionComponents extends GroupComponents {
  readonly random: Random;
}

const refusals: Readonly<Record<AddedLogs['refused'][number]['code'], KafkaErrorCode>> = {
  LOG_NOT_FOUND: 'UNKNOWN_TOPIC_OR_PARTITION',
  LOG_CLOSED: 'POLICY_VIOLATION',
};
/**
 * The codes for an old epoch, from the version of each request that has `PRODUCER_FENCED`
 * (KIP-588). Earlier versions get `INVALID_PRODUCER_EPOCH` in every case.
 */
const fencing = {
  InitProducerId: { fromVersion: 4, afterTimeout: 'INVALID_PRODUCER_EPOCH' },
  // Java's producer then aborts and goes on. INVALID_PRODUCER_EPOCH would end it.
  AddPartitionsToTxn: { fromVersion: 2, afterTimeout: 'UNKNOWN_PRODUCER_ID' },
  // In a commit, Kafka Streams recovers from this code, but not from UNKNOWN_PRODUCER_ID.
  AddOffsetsToTxn: { fromVersion: 2, afterTimeout: 'INVALID_PRODUCER_EPOCH' },
  EndTxn: { fromVersion: 2, afterTimeout: 'INVALID_PRODUCER_EPOCH' },
} as const;
/** No transaction has this number. */
const unknownNumber = 0;
/** A connection usually has one producer. A forgotten one has to repeat its EndTxn. */
const producersMax = 256;

/**
 * The requests with which producers get their ids, and begin and end transactions. The batches of a
 * transaction arrive in Produce, and its offsets in TxnOffsetCommit.
 */
export function transactionHandlers(client: KafkaClient, components: TransactionComponents): Handlers {
  const requests = new TransactionRequests(client, components);
  return {
    InitProducerId: (request, context) => requests.init(request, context),
    AddPartitionsToTxn: (request, context) => requests.addPartitions(request, context),
    AddOffsetsToTxn: (request, context) => requests.addGroup(request, context),
    EndTxn: (request, context) => requests.end(request, context),
  };
}

/**
 * kafkajs sends each EndTxn once, and after a failure begins no transaction in the same epoch. So
 * its EndTxn cannot end a later transaction. librdkafka uses the same version, but names itself.
 */
function looksLikeKafkajs({ version, softwareName }: RequestContext): boolean {
  return version === 1 && softwareName === undefined;
}

class TransactionRequests {
  readonly #client: KafkaClient;
  readonly #random: Random;
  readonly #calls: GroupCalls;
  readonly #pace: Pace;
  /**
   * By producer id, the number of the last transaction that this connection has known. EndTxn does
   * not name its transaction, so one that a client has given up could end the next (KAFKA-17754).
   */
  readonly #numbers = new Map<number, number>();

  constructor(client: KafkaClient, components: TransactionComponents) {
    this.#client = client;
    this.#random = components.random;
    this.#calls = new GroupCalls(client, components);
    this.#pace = new Pace({ clock: components.clock, signal: client.caller.signal });
  }

  async init(request: RequestOf<'InitProducerId'>, context: RequestContext): Promise<ResponseOf<'InitProducerId'>> {
    const { transactionalId: id, transactionTimeoutMs: timeoutMs, producerId, producerEpoch: epoch } = request;
    // Nothing is stored: the leader of each log registers the id at its first batch.
    if (!id) return { producerId: randomProducerId(this.#random), producerEpoch: 0 };
    const subject = subjectOf(this.#client.caller.principal);
    const current = producerId < 0 ? undefined : { producerId, epoch };
    const response = await this.#run('InitProducerId', id, context, async (transactions) => {
      const granted = await transactions.init({ id, subject, timeoutMs, current });
      return { producerId: granted.producerId, producerEpoch: granted.epoch };
    });
    return { producerEpoch: -1, ...response };
  }

  async addPartitions(
    request: RequestOf<'AddPartitionsToTxn'>,
    context: RequestContext,
  ): Promise<ResponseOf<'AddPartitionsToTxn'>> {
    const wanted = request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((partitionIndex) => ({ partitionIndex })),
    }));
    const result = await this.#run('AddPartitionsToTxn', request.transactionalId, context, async (transactions) => {
      const options = { need: 'produce', pace: this.#pace, isCurrent: !this.#calls.isCoordinator } as const;
      const located = await locatePartitions(wanted, this.#client, options);
      return { topics: byTopic(await this.#addLogs(request, located, transactions), () => ({})) };
    });
    const topics = result.topics ?? failedTopics(wanted, result.errorCode ?? errorCodes.NONE);
    return {
      resultsByTopic: topics.map(({ name, partitions }) => ({
        name,
        resultsByPartition: partitions.map(({ partitionIndex, errorCode: partitionErrorCode }) => ({
          partitionIndex,
          partitionErrorCode,
        })),
      })),
    };
  }

  /** As in Kafka, one partition that is unknown or forbidden keeps the others out, too. */
  async #addLogs(
    request: RequestOf<'AddPartitionsToTxn'>,
    located: readonly Located<Indexed>[],
    transactions: TransactionCalls,
  ): Promise<readonly Located<Indexed>[]> {
    if (located.length === 0 || located.some(({ error }) => error !== undefined)) {
      return located.map((each) => ({ ...each, error: each.error ?? 'OPERATION_NOT_ATTEMPTED' }));
    }
    const logs = new Map(located.map(({ log: id, logName: name }) => [id, { id, name }]));
    const { number, refused } = await transactions.addLogs(claimOf(request, this.#client), [...logs.values()]);
    this.#remember(request.producerId, number);
    const errors = new Map(refused.map(({ id, code }) => [id, refusals[code]]));
    return located.map((each) => ({ ...each, error: errors.get(each.log) }));
  }

  addGroup(request: RequestOf<'AddOffsetsToTxn'>, context: RequestContext): Promise<ResponseOf<'AddOffsetsToTxn'>> {
    return this.#run('AddOffsetsToTxn', request.transactionalId, context, async (transactions) => {
      this.#calls.requireAccess(request.groupId, 'join');
      const { number } = await transactions.addGroup(claimOf(request, this.#client), request.groupId);
      this.#remember(request.producerId, number);
      return {};
    });
  }

  /** A client that still waits repeats a refused request on this connection, and then succeeds. */
  end(request: RequestOf<'EndTxn'>, context: RequestContext): Promise<ResponseOf<'EndTxn'>> {
    const { transactionalId, producerId, committed } = request;
    return this.#run('EndTxn', transactionalId, context, async (transactions) => {
      const number = this.#numbers.get(producerId) ?? (looksLikeKafkajs(context) ? undefined : unknownNumber);
      try {
        await transactions.end(claimOf(request, this.#client), committed ? 'commit' : 'abort', number);
        return {};
      } catch (error) {
        if (error instanceof TransactionError && error.number !== undefined) this.#remember(producerId, error.number);
        throw error;
      }
    });
  }

  #run<Fields>(
    name: keyof typeof fencing,
    id: string,
    { version }: RequestContext,
    call: (transactions: TransactionCalls) => Promise<Fields>,
  ): Promise<Answered<Fields>> {
    const { fromVersion, afterTimeout } = fencing[name];
    return this.#calls.runForTransaction(id, 'join', (transactions) =>
      call(transactions).catch((error: unknown) => {
        if (!(error instanceof TransactionError) || error.code !== 'fenced' || version < fromVersion) throw error;
        throw new KafkaError(error.canRecover ? afterTimeout : 'PRODUCER_FENCED', error.message);
      }),
    );
  }

  #remember(producerId: number, number: number): void {
    this.#numbers.delete(producerId);
    this.#numbers.set(producerId, number);
    if (this.#numbers.size > producersMax) this.#numbers.delete(this.#numbers.keys().next().value!);
  }
}
