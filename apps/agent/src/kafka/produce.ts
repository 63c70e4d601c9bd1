import { ApiError } from '@commitlog/api';
import type { Appended } from '@commitlog/broker';
import {
  fromKafkaBatch,
  type Handlers,
  KafkaError,
  type RequestContext,
  type RequestOf,
  type ResponseOf,
} from '@commitlog/kafka';
import { baseSequenceOf, producerIdOf } from '@commitlog/record';
import { randomProducerId } from '@commitlog/replicated-log';
import type { Clock, Random } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { kafkaErrorOf } from './errors.js';
import { Pace } from './pace.js';
import { Redirects } from './redirects.js';
import { SequenceErrors } from './sequence-errors.js';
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
  readonly partitions: readonly { readonly index: number; readonly outcome: Promise<Outcome> }[];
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
  readonly #redirects: Redirects;
  readonly #sequenceErrors = new SequenceErrors();
  /** Resolves when the earlier requests have passed their batches to the session. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(client: KafkaClient, components: ProduceComponents) {
    this.#client = client;
    this.#with = components;
    this.#redirects = new Redirects(components);
  }

  async produce(request: RequestOf<'Produce'>, context: RequestContext): Promise<ResponseOf<'Produce'>> {
    // The lookup of a topic may wait, and later requests must not overtake this one.
    const queued = this.#turn.then(() => this.#queue(request, context));
    this.#turn = queued;
    const topics = await queued;
    const responses = topics.map(({ name, partitions }) => ({
      name,
      partitionResponses: partitions.map(({ index }): Outcome & { index: number } => ({ index, ...timedOut.fields })),
    }));
    const settled = topics.flatMap(({ partitions }, topicAt) =>
      partitions.map(async ({ index, outcome }, at) => {
        responses[topicAt]!.partitionResponses[at] = { index, ...(await outcome) };
      }),
    );
    await new Promise<unknown>((resolve, reject) => {
      const waitMs = Math.min(Math.max(request.timeoutMs, timeoutMs.min), timeoutMs.max);
      const timer = this.#with.clock.after(waitMs, () => resolve(undefined));
      Promise.all(settled)
        .finally(() => timer.cancel())
        .then(resolve, reject);
    });
    return { responses };
  }

  async #queue({ topicData }: RequestOf<'Produce'>, context: RequestContext): Promise<readonly Queued[]> {
    const topics = await this.#client.topics.findEach(topicData.map(({ name }) => name));
    const pace = new Pace({ clock: this.#with.clock, signal: this.#client.caller.signal });
    const queued: Queued[] = [];
    for (const { name, partitionData } of topicData) {
      const partitions: Queued['partitions'][number][] = [];
      for (const each of partitionData) {
        await pace.next();
        const outcome = this.#outcomeOf(`${name}/${each.index}`, topics.get(name)!, each, context);
        // Avoid an unhandled rejection during a pause: `produce` throws a defect.
        outcome.catch(() => {});
        partitions.push({ index: each.index, outcome });
      }
      queued.push({ name, partitions });
    }
    return queued;
  }

  /** Passes the batch to the session before it returns. */
  async #outcomeOf(
    partition: string,
    topic: Topic | KafkaError,
    { index, records }: PartitionRequest,
    { quota }: RequestContext,
  ): Promise<Outcome> {
    const { session } = this.#client;
    const observe = this.#with.observeAppend();
    let log = '';
    let batch: Buffer | undefined;
    try {
      if (topic instanceof KafkaError) throw topic;
      log = logOf(topic, index);
      // Before the conversion, which may decompress.
      session.require('produce', log);
      const { batchBytesMax = Number.POSITIVE_INFINITY, usesLogAppendTime } = recordRulesOf(topic.settings);
      if (records !== null && records.length > batchBytesMax) {
        const message = `expected a batch of at most ${batchBytesMax} bytes, found ${records.length}: raise max.message.bytes of "${topic.name}"`;
        throw new KafkaError('MESSAGE_TOO_LARGE', message);
      }
      batch = fromKafkaBatch(records, { batchBytesMax: this.#with.batchBytesMax(), quota });
      const { baseOffset, appendTime } = await (producerIdOf(batch) === 0
        ? session.append({ log }, batch)
        : this.#appendNumbered(partition, log, batch));
      observe();
      return { baseOffset, ...(usesLogAppendTime && { logAppendTimeMs: appendTime }) };
    } catch (cause) {
      const error = kafkaErrorOf(cause);
      if (batch === undefined) this.#sequenceErrors.refused(partition, error);
      observe(error);
      if (error.code !== 'UNKNOWN_PRODUCER_ID') return error.fields;
      // Java's producer starts again only if it learns the start of the log.
      const info = await session.logs.info({ log }).catch(() => undefined);
      return { ...error.fields, logStartOffset: info?.startOffset };
    }
  }

  /** Appends the batch of an idempotent producer. */
  #appendNumbered(partition: string, log: string, batch: Buffer): Promise<Appended> {
    const sequence = baseSequenceOf(batch);
    const call = { log, elsewhere: this.#redirects.choose(log, sequence) };
    const appended = this.#client.session.append(call, batch, { registersProducer: true }).catch((error: unknown) => {
      if (error instanceof ApiError && error.code === 'NOT_LEADER') this.#redirects.refused(log, sequence);
      throw error;
    });
    return this.#sequenceErrors.follow(partition, sequence, appended);
  }
}
