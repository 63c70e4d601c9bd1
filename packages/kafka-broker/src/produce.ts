import {
  type DecompressionQuota,
  errorCodes,
  type FromKafkaOptions,
  fromKafkaBatch,
  type Handlers,
  isTransactional,
  KafkaError,
  type RequestContext,
  type RequestOf,
  type ResponseOf,
  sequenceNumberOf,
} from '@commitlog/kafka';
import { type Clock, Pace, sleep } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { appendErrorOf, recordErrorsOf } from './errors.js';
import { type Admitted, FailedBatches } from './failed-batches.js';
import { recordRulesOf } from './topic-settings.js';
import { logOf, type Topic } from './topics.js';

/** Call this when a batch arrives, and the returned function with its error, if it has one. */
export type AppendObserver = () => (error?: KafkaError) => void;

export interface ProduceComponents {
  readonly clock: Clock;
  /** The size of the largest batch that the cluster accepts now. */
  readonly batchBytesMax: () => number;
  readonly observeAppend: AppendObserver;
}

type TopicRequest = RequestOf<'Produce'>['topicData'][number];
type PartitionRequest = TopicRequest['partitionData'][number];
type TopicAnswer = NonNullable<ResponseOf<'Produce'>['responses']>[number];
type PartitionAnswer = NonNullable<TopicAnswer['partitionResponses']>[number];

/** The appends of a request, which have their place in the order of the session. */
interface Queued {
  readonly topics: readonly { readonly name: string; readonly batches: readonly QueuedBatch[] }[];
  /** Resolves when every batch has its answer. */
  readonly settled: Promise<unknown>;
}

interface QueuedBatch {
  readonly index: number;
  /** Names its topic and index, even if they do not exist. */
  readonly partition: string;
  /** Set once the session has the batch. */
  log: string | undefined;
  /** Set until the batch has failed. */
  admitted: Admitted | undefined;
  answer: PartitionAnswer | undefined;
  /** It is stored and has no sequence, so a repeat would be stored again. */
  mayBeDoubled: boolean;
}

/** What holds for all batches of a request. */
interface RequestRules extends Pick<FromKafkaOptions, 'quota' | 'allowsTransactional'> {
  /**
   * One of its partitions is not found. kafkajs then repeats the whole request until it gives up,
   * so a batch without a sequence would be stored each time.
   */
  readonly mayBeRepeated: boolean;
}

/** Bounds for the timeout of a request. Some clients send 0 or −1. */
const timeoutMs = { min: 1000, max: 120_000 };
const timedOut = new KafkaError('REQUEST_TIMED_OUT', 'no quorum has answered in time: the batch may be in the log');
const withMissingPartition = new KafkaError(
  'NOT_LEADER_OR_FOLLOWER',
  'another partition of this request is not found: send the batch again without it',
);

/** Appends the batches of one connection. Every value of `acks` waits for the sync of a quorum. */
export function produceHandlers(client: KafkaClient, components: ProduceComponents): Handlers {
  const requests = new ProduceRequests(client, components);
  return { Produce: (request, context) => requests.produce(request, context) };
}

class ProduceRequests {
  readonly #client: KafkaClient;
  readonly #with: ProduceComponents;
  readonly #failures: FailedBatches;
  /** Resolves when the earlier requests have passed their batches to the session. */
  #queued: Promise<unknown> = Promise.resolve();
  /** Resolves when they are answered. */
  #answered: Promise<unknown> = Promise.resolve();
  /** The request whose timeout runs. */
  #oldest: { readonly dueMs: number; readonly timeOut: () => void } | undefined;
  /** One timer serves all requests, because it fires before the timeout of any later one. */
  #isTimerSet = false;

  constructor(client: KafkaClient, components: ProduceComponents) {
    this.#client = client;
    this.#with = components;
    this.#failures = new FailedBatches(components);
  }

  produce(request: RequestOf<'Produce'>, context: RequestContext): Promise<ResponseOf<'Produce'>> {
    // The lookup of a topic may wait, and later requests must not overtake this one.
    const queued = this.#queued.then(() => this.#queue(request, context));
    // As in Kafka, the timeout begins when the earlier requests are answered.
    const answered = Promise.all([queued, this.#answered]).then(([own]) =>
      this.#answer(own, request.timeoutMs, context),
    );
    this.#queued = queued;
    this.#answered = answered;
    return answered;
  }

  async #answer(
    { topics, settled }: Queued,
    wantedMs: number,
    { softwareName }: RequestContext,
  ): Promise<ResponseOf<'Produce'>> {
    const { clock } = this.#with;
    const dueMs = clock.monotonicMs() + Math.min(Math.max(wantedMs, timeoutMs.min), timeoutMs.max);
    try {
      await new Promise<unknown>((resolve, reject) => {
        this.#oldest = { dueMs, timeOut: () => resolve(undefined) };
        if (!this.#isTimerSet) this.#checkAfter(timeoutMs.min);
        settled.then(resolve, reject);
      });
    } finally {
      this.#oldest = undefined;
    }
    // kafkajs does not name itself. The clients that do repeat only the batches that have failed.
    const wouldDouble =
      softwareName === undefined && topics.some(({ batches }) => batches.some(({ mayBeDoubled }) => mayBeDoubled));
    const responses = topics.map(({ name, batches }) => {
      const answers = batches.map((batch) => this.#answerOf(batch));
      return { name, partitionResponses: wouldDouble ? answers.map(finalIfFull) : answers };
    });
    return { responses };
  }

  #checkAfter(delayMs: number): void {
    const { clock } = this.#with;
    this.#isTimerSet = true;
    clock.after(delayMs, () => {
      this.#isTimerSet = false;
      if (this.#oldest === undefined) return;
      const leftMs = this.#oldest.dueMs - clock.monotonicMs();
      if (leftMs <= 0) this.#oldest.timeOut();
      else this.#checkAfter(Math.min(leftMs, timeoutMs.min));
    });
  }

  #answerOf(batch: QueuedBatch): PartitionAnswer {
    const { index, partition, log, answer } = batch;
    if (answer === undefined && log !== undefined) {
      // The client will send the batch again, so the node should not append it, too.
      fail(batch, timedOut);
      this.#client.session.giveUpAppends(log);
    }
    if (answer?.baseOffset === undefined) this.#failures.told(partition);
    return answer ?? { index, ...timedOut.fields };
  }

  /** The batches reach the session in one synchronous loop, so that it can send them together. */
  async #queue({ topicData, transactionalId, acks }: RequestOf<'Produce'>, context: RequestContext): Promise<Queued> {
    const found = await this.#client.topics.findEach(topicData.map(({ name }) => name));
    const rules: RequestRules = {
      quota: context.quota,
      allowsTransactional: Boolean(transactionalId),
      mayBeRepeated: acks !== 0 && topicData.some((each) => isMissing(each, found.get(each.name)!)),
    };
    const pace = new Pace({ clock: this.#with.clock, signal: this.#client.caller.signal });
    const appends = new RunningAppends();
    // After a timeout, the batches may still be in memory.
    context.countUntil?.(appends.ended);
    const topics: Queued['topics'][number][] = [];
    try {
      for (const { name, partitionData } of topicData) {
        const topic = found.get(name)!;
        const logs = topic instanceof KafkaError ? [] : topic.logs;
        const batches: QueuedBatch[] = [];
        for (const { index, records } of partitionData) {
          if (context.quota.isUsedUp) await this.#renew(context.quota);
          if (!pace.tryNext()) await pace.next();
          // A new string would be hashed again for each batch.
          const partition = logs.length > 1 && index in logs ? logs[index]! : `${name}/${index}`;
          const batch: QueuedBatch = {
            index,
            partition,
            log: undefined,
            admitted: undefined,
            answer: undefined,
            mayBeDoubled: false,
          };
          appends.add(this.#append(batch, topic, records, rules));
          batches.push(batch);
        }
        topics.push({ name, batches });
      }
    } finally {
      appends.end();
    }
    return { topics, settled: appends.settled };
  }

  /**
   * A small request can decompress to gigabytes, so it is converted in portions. Refusing the rest
   * would not do: kafkajs repeats the whole request, and would store the first portion each time.
   */
  async #renew(quota: DecompressionQuota): Promise<void> {
    await sleep(0, this.#with.clock);
    await this.#client.session.readyForAppends();
    this.#client.caller.signal.throwIfAborted();
    quota.renew();
  }

  /** Passes the batch to the session before it returns. Sets its answer. */
  async #append(
    queued: QueuedBatch,
    topic: Topic | KafkaError,
    records: PartitionRequest['records'],
    { quota, allowsTransactional, mayBeRepeated }: RequestRules,
  ): Promise<void> {
    const { session } = this.#client;
    const { index } = queued;
    const observe = this.#with.observeAppend();
    const number = sequenceNumberOf(records);
    let batch: Buffer | undefined;
    try {
      queued.admitted = this.#failures.admit(queued.partition, number);
      if (topic instanceof KafkaError) throw topic;
      const log = logOf(topic, index);
      // Before the conversion, which may decompress.
      session.require('produce', log);
      if (mayBeRepeated && number === undefined) throw withMissingPartition;
      const { batchBytesMax = Number.POSITIVE_INFINITY, usesLogAppendTime } = recordRulesOf(topic.settings);
      if (records !== null && records.length > batchBytesMax) {
        const message = `expected a batch of at most ${batchBytesMax} bytes, found ${records.length}: raise max.message.bytes of "${topic.name}"`;
        throw new KafkaError('MESSAGE_TOO_LARGE', message);
      }
      batch = fromKafkaBatch(records, { batchBytesMax: this.#with.batchBytesMax(), quota, allowsTransactional });
      queued.log = log;
      const options = number && {
        registersProducer: true,
        needsPrevious: queued.admitted.needsPrevious,
        isTransactional: isTransactional(records!),
      };
      // Kafka's clients never choose another partition for a batch.
      const { baseOffset, appendTime } = await session.append({ log }, batch, { ...options, allowsMovedKeys: true });
      observe();
      queued.mayBeDoubled = number === undefined;
      queued.answer = usesLogAppendTime ? { index, baseOffset, logAppendTimeMs: appendTime } : { index, baseOffset };
    } catch (cause) {
      const error = appendErrorOf(cause);
      fail(queued, error);
      observe(error);
      // Java's producer starts again only if it learns the start of the log.
      const log = error.code === 'UNKNOWN_PRODUCER_ID' ? queued.log : undefined;
      const info = log === undefined ? undefined : await session.logs.info({ log }).catch(() => undefined);
      const recordErrors = batch && recordErrorsOf(cause, batch);
      queued.answer = { index, ...error.fields, recordErrors, logStartOffset: info?.startOffset };
    }
  }
}

/** Whether the lookup gives one of a topic's batches a retriable error. */
function isMissing({ partitionData }: TopicRequest, topic: Topic | KafkaError): boolean {
  if (!(topic instanceof KafkaError)) return partitionData.some(({ index }) => !(index in topic.logs));
  return topic.code === 'UNKNOWN_TOPIC_OR_PARTITION' || topic.code === 'NOT_LEADER_OR_FOLLOWER';
}

/** The answer for a client that must not retry, because its repeat would meet a full disk again. */
function finalIfFull(answer: PartitionAnswer): PartitionAnswer {
  const isFull = answer.errorCode === errorCodes.KAFKA_STORAGE_ERROR;
  return isFull ? { ...answer, errorCode: errorCodes.POLICY_VIOLATION } : answer;
}

function fail(batch: QueuedBatch, error: KafkaError): void {
  batch.admitted?.failed(error);
  // After a timeout the client has been told, and may already have sent the batch again.
  batch.admitted = undefined;
}

/** Waits for the appends of one request, with the same two promises for all of them. */
class RunningAppends {
  /** Resolves after `end` and the last append. */
  readonly ended: Promise<void>;
  /** The same, but it rejects at the first defect. */
  readonly settled: Promise<void>;
  /** Includes the loop that adds them. */
  #count = 1;
  #onEnded!: () => void;
  #onDefect!: (error: unknown) => void;

  constructor() {
    this.ended = new Promise((resolve) => {
      this.#onEnded = resolve;
    });
    this.settled = new Promise((resolve, reject) => {
      void this.ended.then(resolve);
      this.#onDefect = (error) => {
        reject(error);
        this.end();
      };
    });
    // Avoid an unhandled rejection while earlier requests wait: `produce` throws a defect.
    this.settled.catch(() => {});
  }

  add(append: Promise<void>): void {
    this.#count += 1;
    append.then(this.end, this.#onDefect);
  }

  readonly end = (): void => {
    this.#count -= 1;
    if (this.#count === 0) this.#onEnded();
  };
}
