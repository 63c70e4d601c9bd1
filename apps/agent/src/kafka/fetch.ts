import type { Broker } from '@commitlog/broker';
import {
  errorCodes,
  type Handlers,
  KafkaError,
  type MemoryBudget,
  type RequestContext,
  type RequestOf,
  type ResponseOf,
} from '@commitlog/kafka';
import type { Clock, Timer } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { readErrorOf } from './errors.js';
import { PartitionReader, type ReadAhead } from './partition-reader.js';
import { recordRulesOf } from './topic-settings.js';
import { logOf, type Topic } from './topics.js';

export interface FetchComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly clock: Clock;
  /** The memory of all connections. */
  readonly budget: MemoryBudget;
  /** Ends the connection. */
  readonly onDefect: (error: unknown) => void;
}

type PartitionRequest = RequestOf<'Fetch'>['topics'][number]['partitions'][number];
type TopicAnswer = NonNullable<ResponseOf<'Fetch'>['responses']>[number];
type PartitionAnswer = NonNullable<TopicAnswer['partitions']>[number];

/** A partition of a request. */
interface Wanted extends Pick<PartitionRequest, 'partition' | 'partitionMaxBytes'> {
  readonly log: string;
  source: PartitionReader | KafkaError;
  records?: Buffer[];
}

/** What a connection reads ahead. New records at the ends of logs may add as much again. */
const heldBytesMax = 4 * 2 ** 20;
const partitionBytes = { min: 16 * 2 ** 10, max: 2 ** 20 };
/** Number of partitions that begin a read at the same time. */
const loadingMax = 32;
const waitMsMax = 30_000;
/** How long even a Fetch without a wait gives its reads to begin. */
const loadMsMax = 1000;
/** The reader of a partition that the client no longer asks for is closed after this time. */
const unusedMs = 30_000;

/** Reads for one connection. There are no fetch sessions: each request names all its partitions. */
export function fetchHandlers(client: KafkaClient, components: FetchComponents): Handlers {
  let fetcher: Fetcher | undefined;
  return {
    Fetch(request, context) {
      if (request.sessionId !== 0) return { errorCode: errorCodes.FETCH_SESSION_ID_NOT_FOUND };
      fetcher ??= new Fetcher(client, components);
      return fetcher.fetch(request, context);
    },
  };
}

class Fetcher implements ReadAhead {
  readonly onDefect: ReadAhead['onDefect'];
  readonly #client: KafkaClient;
  readonly #with: FetchComponents;
  /** By topic id and partition, with the number of the last request that has used them. */
  readonly #readers = new Map<string, { readonly reader: PartitionReader; lastRequest: number }>();
  #requests = 0;
  #heldBytes = 0;
  /** Wakes the request that waits. */
  #wake: (() => void) | undefined;
  #sweep: Timer;

  constructor(client: KafkaClient, components: FetchComponents) {
    this.#client = client;
    this.#with = components;
    this.onDefect = components.onDefect;
    this.#sweep = this.#sweepLater();
    client.caller.signal.addEventListener('abort', () => {
      this.#sweep.cancel();
      this.#closeUnusedSince(Number.POSITIVE_INFINITY);
      this.onNews();
    });
  }

  get isFull(): boolean {
    return this.#heldBytes >= heldBytesMax || (this.#heldBytes > 0 && this.#with.budget.freeBytes === 0);
  }

  get isOverfull(): boolean {
    return this.#heldBytes >= (this.#with.budget.freeBytes === 0 ? 1 : 2 * heldBytesMax);
  }

  add(bytes: number): void {
    this.#heldBytes += bytes;
    this.#with.budget.add(bytes);
  }

  onNews(): void {
    this.#wake?.();
  }

  async fetch(request: RequestOf<'Fetch'>, context: RequestContext): Promise<ResponseOf<'Fetch'>> {
    const { topics } = this.#client;
    const hasIds = context.version >= 13;
    const names = request.topics.map(({ topic, topicId }) => (hasIds ? topicId : topic));
    const found = await topics.findEach(names, { areIds: hasIds });
    context.signal.throwIfAborted();
    this.#requests += 1;
    const count = request.topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
    const byTopic = request.topics.map(({ partitions }, at) =>
      partitions.map((each) => this.#wanted(found.get(names[at]!)!, each, count)),
    );
    // Each partition is the first in turn, so that none starves while memory or answers are full.
    const all = byTopic.flat();
    const first = this.#requests % Math.max(count, 1);
    const inTurn = [...all.slice(first), ...all.slice(0, first)];
    await this.#untilReady(inTurn, request);
    this.#fill(inTurn, Math.min(request.maxBytes, context.answerBytesMax()));
    const responses = request.topics.map(({ topic, topicId }, at) => ({
      ...{ topic, topicId },
      partitions: byTopic[at]!.map(answerOf),
    }));
    return { responses };
  }

  /** @param count number of partitions that share the memory */
  #wanted(topic: Topic | KafkaError, request: PartitionRequest, count: number): Wanted {
    const { partition, partitionMaxBytes, fetchOffset: offset } = request;
    try {
      if (topic instanceof KafkaError) throw topic;
      const log = logOf(topic, partition);
      this.#client.session.require('consume', log);
      if (!Number.isSafeInteger(offset) || offset < 0) {
        throw new KafkaError('OFFSET_OUT_OF_RANGE', `expected an offset from 0 to 2^53 − 1, found ${offset}`);
      }
      const { usesLogAppendTime } = recordRulesOf(topic.settings);
      const key = `${topic.id}/${partition}/${usesLogAppendTime}`;
      let known = this.#readers.get(key);
      if (known?.lastRequest === this.#requests) throw new KafkaError('INVALID_REQUEST', `"${log}" is named twice`);
      if (known?.reader.offset !== offset) {
        known?.reader.close();
        const bytesMax = Math.min(Math.max(partitionMaxBytes, 1), partitionBytes.max);
        const sliceBytes = Math.min(bytesMax, Math.max(Math.floor(heldBytesMax / count), partitionBytes.min));
        const settings = { log, offset, heldBytesMax: bytesMax, sliceBytes, usesLogAppendTime };
        const { broker } = this.#with;
        const reader = new PartitionReader(settings, { broker, caller: this.#client.caller, readAhead: this });
        known = { reader, lastRequest: 0 };
        this.#readers.set(key, known);
      }
      known.lastRequest = this.#requests;
      return { partition, partitionMaxBytes, log, source: known.reader };
    } catch (error) {
      return { partition, partitionMaxBytes, log: '', source: readErrorOf(error) };
    }
  }

  /** Waits for enough records, an error, or the end of the request's time. */
  async #untilReady(wanted: readonly Wanted[], { minBytes, maxWaitMs }: RequestOf<'Fetch'>): Promise<void> {
    const { clock } = this.#with;
    const readers = wanted.flatMap(({ source }) => (source instanceof KafkaError ? [] : source));
    const waitMs = readers.length < wanted.length || minBytes <= 0 ? 0 : Math.min(maxWaitMs, waitMsMax);
    const beganMs = clock.monotonicMs();
    while (!this.#client.caller.signal.aborted) {
      const bytes = readers.reduce((sum, { heldBytes }) => sum + heldBytes, 0);
      // Partitions that the client has paused must not keep the memory.
      if (this.isFull && bytes === 0) this.#closeUnusedSince(this.#requests);
      const isLoading = this.#start(readers);
      if (bytes > 0 && (bytes >= minBytes || this.isFull)) return;
      if (readers.some(({ isFull }) => isFull)) return;
      const leftMs = beganMs + (isLoading ? Math.max(waitMs, loadMsMax) : waitMs) - clock.monotonicMs();
      if (leftMs <= 0) return;
      await new Promise<void>((resolve) => {
        const timer = clock.after(leftMs, () => this.onNews());
        this.#wake = () => {
          this.#wake = undefined;
          timer.cancel();
          resolve();
        };
      });
    }
  }

  /** Starts as many readers as the limits allow. @returns whether a reader is loading */
  #start(readers: readonly PartitionReader[]): boolean {
    let loading = readers.filter(({ state }) => state === 'loading').length;
    for (const reader of readers) {
      if (loading >= loadingMax || this.isFull) break;
      if (reader.state !== 'stopped' || reader.isFull) continue;
      reader.start();
      loading += 1;
    }
    return loading > 0;
  }

  /** The first batches of an answer may exceed the limits, or the client would never get them. */
  #fill(wanted: readonly Wanted[], bytesMax: number): void {
    let bytes = 0;
    for (const each of wanted) {
      const { source: reader, log, partitionMaxBytes } = each;
      if (reader instanceof KafkaError) continue;
      // The policy may have changed during the wait.
      const isDenied = reader.heldBytes > 0 && !this.#client.caller.mayUse(log, ['consume'], true);
      const failure = isDenied ? new KafkaError('TOPIC_AUTHORIZATION_FAILED', log) : reader.failure;
      if (failure !== undefined) {
        each.source = failure;
        reader.close();
        continue;
      }
      const before = reader.heldBytes;
      if (before > 0) each.records = reader.take(Math.min(partitionMaxBytes, bytesMax - bytes), bytes === 0);
      bytes += before - reader.heldBytes;
    }
  }

  #closeUnusedSince(request: number): void {
    for (const [key, { reader, lastRequest }] of this.#readers) {
      if (lastRequest >= request) continue;
      reader.close();
      this.#readers.delete(key);
    }
  }

  #sweepLater(): Timer {
    // A request that still waits keeps its readers.
    const since = this.#requests;
    return this.#with.clock.after(unusedMs, () => {
      this.#closeUnusedSince(this.#wake === undefined ? since + 1 : Math.min(since + 1, this.#requests));
      this.#sweep = this.#sweepLater();
    });
  }
}

function answerOf({ partition: partitionIndex, source, records = [] }: Wanted): PartitionAnswer {
  if (source instanceof KafkaError) return { partitionIndex, errorCode: errorCodes[source.code], records };
  const { startOffset: logStartOffset, endOffset } = source;
  // There are no open transactions. With another last stable offset, `read_committed` would wait.
  return { partitionIndex, logStartOffset, highWatermark: endOffset, lastStableOffset: endOffset, records };
}
