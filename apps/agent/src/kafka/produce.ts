import {
  fromKafkaBatch,
  type Handlers,
  KafkaError,
  type RequestContext,
  type RequestOf,
  type ResponseOf,
  sequenceNumberOf,
} from '@commitlog/kafka';
import { randomProducerId } from '@commitlog/replicated-log';
import type { Clock, Random } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { kafkaErrorOf } from './errors.js';
import { type Admitted, FailedBatches } from './failed-batches.js';
import { Pace } from './pace.js';
import { recordRulesOf } from './topic-settings.js';
import { logOf, type Topic } from './topics.js';

export interface ProduceComponents {
  readonly clock: Clock;
  readonly random: Random;
  /** The size of the largest batch that the cluster accepts now. */
  readonly batchBytesMax: () => number;
  /** Call this when a batch arrives, and the returned function with its error, if it has one. */
  readonly observeAppend: () => (error?: KafkaError) => void;
}

type PartitionRequest = RequestOf<'Produce'>['topicData'][number]['partitionData'][number];
type TopicAnswer = NonNullable<ResponseOf<'Produce'>['responses']>[number];
type Outcome = Omit<NonNullable<TopicAnswer['partitionResponses']>[number], 'index'>;

/** The appends of a request for one topic, which have their place in the order of the session. */
interface Queued {
  readonly name: string;
  readonly batches: readonly QueuedBatch[];
}

interface QueuedBatch {
  readonly index: number;
  readonly partition: string;
  /** Resolves when `outcome` is set. */
  settled: Promise<void>;
  outcome?: Outcome;
  /** Ends its wait in the session. */
  giveUp?: () => void;
}

/** Bounds for the timeout of a request. Some clients send 0 or −1. */
const timeoutMs = { min: 1000, max: 120_000 };
const timedOut = new KafkaError('REQUEST_TIMED_OUT', 'no quorum has answered in time: the batch may be in the log');

/** Appends the batches of one connection. Every value of `acks` waits for the sync of a quorum. */
export function produceHandlers(client: KafkaClient, components: ProduceComponents): Handlers {
  const appends = new Appends(client, components);
  return {
    Produce: (request, context) => appends.produce(request, context),
    // Nothing is stored: the leader of each log registers the id at its first batch.
    InitProducerId: () => ({ producerId: randomProducerId(components.random), producerEpoch: 0 }),
  };
}

class Appends {
  readonly #client: KafkaClient;
  readonly #with: ProduceComponents;
  readonly #failures: FailedBatches;
  /** Resolves when the earlier requests have passed their batches to the session. */
  #queued: Promise<unknown> = Promise.resolve();
  /** Resolves when they are answered. */
  #answered: Promise<unknown> = Promise.resolve();

  constructor(client: KafkaClient, components: ProduceComponents) {
    this.#client = client;
    this.#with = components;
    this.#failures = new FailedBatches(components);
  }

  produce(request: RequestOf<'Produce'>, context: RequestContext): Promise<ResponseOf<'Produce'>> {
    // The lookup of a topic may wait, and later requests must not overtake this one.
    const queued = this.#queued.then(() => this.#queue(request, context));
    // As in Kafka, the timeout begins when the earlier requests are answered.
    const answered = Promise.all([queued, this.#answered]).then(([topics]) => this.#answer(topics, request.timeoutMs));
    this.#queued = queued;
    this.#answered = answered;
    return answered;
  }

  async #answer(topics: readonly Queued[], wantedMs: number): Promise<ResponseOf<'Produce'>> {
    const batches = topics.flatMap((topic) => topic.batches);
    await new Promise<unknown>((resolve, reject) => {
      const waitMs = Math.min(Math.max(wantedMs, timeoutMs.min), timeoutMs.max);
      const timer = this.#with.clock.after(waitMs, () => resolve(undefined));
      Promise.all(batches.map(({ settled }) => settled))
        .finally(() => timer.cancel())
        .then(resolve, reject);
    });
    for (const { partition, outcome, giveUp } of batches) {
      // The client will send the batch again, so the node should not append it, too.
      if (outcome === undefined) giveUp?.();
      if (outcome?.baseOffset === undefined) this.#failures.told(partition);
    }
    const responses = topics.map((topic) => ({
      name: topic.name,
      partitionResponses: topic.batches.map(({ index, outcome = timedOut.fields }) => ({ index, ...outcome })),
    }));
    return { responses };
  }

  async #queue({ topicData }: RequestOf<'Produce'>, context: RequestContext): Promise<readonly Queued[]> {
    const topics = await this.#client.topics.findEach(topicData.map(({ name }) => name));
    const pace = new Pace({ clock: this.#with.clock, signal: this.#client.caller.signal });
    const queued: Queued[] = [];
    for (const { name, partitionData } of topicData) {
      const batches: QueuedBatch[] = [];
      for (const { index, records } of partitionData) {
        await pace.next();
        const batch: QueuedBatch = { index, partition: `${name}/${index}`, settled: Promise.resolve() };
        batch.settled = this.#append(batch, topics.get(name)!, records, context).then((outcome) => {
          batch.outcome = outcome;
        });
        // Avoid an unhandled rejection during a pause: `produce` throws a defect.
        batch.settled.catch(() => {});
        batches.push(batch);
      }
      // After a timeout, the batches may still be in memory.
      context.countUntil?.(Promise.allSettled(batches.map(({ settled }) => settled)));
      queued.push({ name, batches });
    }
    return queued;
  }

  /** Passes the batch to the session before it returns. */
  async #append(
    queued: QueuedBatch,
    topic: Topic | KafkaError,
    records: PartitionRequest['records'],
    { quota }: RequestContext,
  ): Promise<Outcome> {
    const { session } = this.#client;
    const observe = this.#with.observeAppend();
    const number = sequenceNumberOf(records);
    let log = '';
    let admitted: Admitted | undefined;
    const failed = (error: KafkaError): void => {
      admitted?.failed(error);
      // After a timeout the client has been told, and may already have sent the batch again.
      admitted = undefined;
    };
    try {
      admitted = this.#failures.admit(queued.partition, number);
      if (topic instanceof KafkaError) throw topic;
      log = logOf(topic, queued.index);
      // Before the conversion, which may decompress.
      session.require('produce', log);
      const { batchBytesMax = Number.POSITIVE_INFINITY, usesLogAppendTime } = recordRulesOf(topic.settings);
      if (records !== null && records.length > batchBytesMax) {
        const message = `expected a batch of at most ${batchBytesMax} bytes, found ${records.length}: raise max.message.bytes of "${topic.name}"`;
        throw new KafkaError('MESSAGE_TOO_LARGE', message);
      }
      const batch = fromKafkaBatch(records, { batchBytesMax: this.#with.batchBytesMax(), quota });
      queued.giveUp = () => {
        failed(timedOut);
        session.giveUpAppends(log);
      };
      const options = number && { registersProducer: true, needsPrevious: admitted.needsPrevious };
      const { baseOffset, appendTime } = await session.append({ log }, batch, options);
      observe();
      return { baseOffset, ...(usesLogAppendTime && { logAppendTimeMs: appendTime }) };
    } catch (cause) {
      const error = kafkaErrorOf(cause);
      failed(error);
      observe(error);
      if (error.code !== 'UNKNOWN_PRODUCER_ID') return error.fields;
      // Java's producer starts again only if it learns the start of the log.
      const info = await session.logs.info({ log }).catch(() => undefined);
      return { ...error.fields, logStartOffset: info?.startOffset };
    }
  }
}
