/**
 * Kafka's Fetch, which is a long poll. A request finds a reader for each of its partitions, waits
 * until they hold enough records, and fills the answer from them. `ConnectionReaders` keeps the
 * readers between requests, and `ReadAhead` decides which of them load records.
 */
import type { Broker } from '@commitlog/broker';
import {
  errorCodes,
  type Handlers,
  KafkaError,
  type RequestContext,
  type RequestOf,
  type ResponseOf,
} from '@commitlog/kafka';
import type { Clock, Timer } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { ConnectionReaders, type KeptReader, type PartitionRequest } from './connection-readers.js';
import type { EndWatches } from './end-watches.js';
import { readErrorOf } from './errors.js';
import { type KafkaUncommitted, uncommittedOf } from './isolation.js';
import type { PartitionReader } from './partition-reader.js';
import { ReadAhead } from './read-ahead.js';
import type { ReadMemory } from './read-memory.js';
import type { ReadReplicas } from './read-replicas.js';
import { logOf, type Topic } from './topics.js';
import { TrimCheck } from './trim-check.js';
import type { ZoneReader, ZoneReaders } from './zone-readers.js';

export interface FetchComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly clock: Clock;
  /** All connections share these three. */
  readonly memory: ReadMemory;
  readonly watches: EndWatches;
  readonly zoneReaders: ZoneReaders;
  readonly replicas: Pick<ReadReplicas, 'isZone' | 'forWanted' | 'forFailed'>;
  /** Ends the connection. */
  readonly onDefect: (error: unknown) => void;
  /** @throws KafkaError if a partition has another leader epoch than the client has sent */
  readonly requireEpoch?: (sent: number) => void;
}

type TopicAnswer = NonNullable<ResponseOf<'Fetch'>['responses']>[number];
type PartitionAnswer = NonNullable<TopicAnswer['partitions']>[number];

/** A partition of a request. */
interface FetchedPartition extends Pick<PartitionRequest, 'partition' | 'partitionMaxBytes'> {
  readonly log: string;
  source: KeptReader | KafkaError;
  records?: Buffer[];
  /** The broker that the client should ask instead. */
  preferredReadReplica?: number | undefined;
}

/** An answer may have this size even when the memory for answers is used up. */
const answerBytesMin = 64 * 2 ** 10;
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

class Fetcher implements ZoneReader {
  readonly #client: KafkaClient;
  readonly #with: FetchComponents;
  readonly #readAhead: ReadAhead;
  readonly #trims: TrimCheck;
  readonly #readers: ConnectionReaders;
  /** Wakes the request that waits. */
  #wake: (() => void) | undefined;
  #isInterrupted = false;
  #sweep: Timer;

  constructor(client: KafkaClient, components: FetchComponents) {
    const { broker, memory, watches, clock, onDefect } = components;
    this.#client = client;
    this.#with = components;
    this.#readAhead = new ReadAhead({ memory, clock, onDefect, wake: () => this.#wake?.() });
    this.#readers = new ConnectionReaders({ broker, caller: client.caller, memory, watches, owner: this.#readAhead });
    this.#trims = new TrimCheck({ broker, caller: client.caller, clock });
    this.#sweep = this.#sweepLater();
    client.caller.signal.addEventListener('abort', () => {
      this.#sweep.cancel();
      components.zoneReaders.delete(this);
      this.#readers.closeUnusedSince(Number.POSITIVE_INFINITY);
      this.#wake?.();
    });
  }

  interrupt(): void {
    this.#isInterrupted = true;
    this.#wake?.();
  }

  async fetch(request: RequestOf<'Fetch'>, context: RequestContext): Promise<ResponseOf<'Fetch'>> {
    const { topics } = this.#client;
    const { replicas, zoneReaders } = this.#with;
    const hasIds = context.version >= 13;
    const names = request.topics.map(({ topic, topicId }) => (hasIds ? topicId : topic));
    const found = await topics.findEach(names, { areIds: hasIds });
    context.signal.throwIfAborted();
    this.#readers.beginRequest();
    const uncommitted = uncommittedOf(request);
    const byTopic = request.topics.map(({ partitions }, at) =>
      partitions.map((each) => this.#openPartition(found.get(names[at]!)!, each, uncommitted)),
    );
    const all = byTopic.length === 1 ? byTopic[0]! : byTopic.flat();

    // A consumer that names its zone may be sent to a replica there (KIP-392).
    const hasZone = replicas.isZone(request.rackId);
    const { isLeaving } = zoneReaders;
    this.#isInterrupted = false;
    if (hasZone) zoneReaders.add(this);
    if (hasZone) await this.#redirect(all.filter(isReadable), request.rackId, 'forWanted');

    const readers = all.filter(isReadable).map(({ source }) => source.reader);
    const remote = this.#trims.checkLocal(readers);
    if (remote.length > 0) await this.#trims.checkRemote(remote);
    const partitionBytes = all.reduce((most, { partitionMaxBytes }) => Math.max(most, partitionMaxBytes), 0);
    this.#readAhead.askedBytes = Math.min(partitionBytes, request.maxBytes);
    this.#readAhead.isAwaited = true;
    await this.#untilReady(readers, readers.length < all.length, request);

    // A log may have been trimmed during the wait.
    this.#trims.checkLocal(readers);
    this.#fillAnswer(all, Math.min(request.maxBytes, Math.max(context.answerBytesMax(), answerBytesMin)));
    this.#readAhead.isAwaited = false;
    this.#readAhead.refill();

    if (hasZone) await this.#redirect(all.filter(hasFailedHere), request.rackId, 'forFailed');
    if (isLeaving) zoneReaders.delete(this);
    const responses = request.topics.map(({ topic, topicId }, at) => ({
      ...{ topic, topicId },
      partitions: byTopic[at]!.map(answerOf),
    }));
    return { responses };
  }

  /** Checks one partition of a request. An error becomes the answer for that partition alone. */
  #openPartition(
    topic: Topic | KafkaError,
    request: PartitionRequest,
    uncommitted: KafkaUncommitted,
  ): FetchedPartition {
    const { partition, partitionMaxBytes, fetchOffset: offset } = request;
    try {
      if (topic instanceof KafkaError) throw topic;
      const log = logOf(topic, partition);
      this.#client.session.require('consume', log);
      this.#with.requireEpoch?.(request.currentLeaderEpoch);
      if (!Number.isSafeInteger(offset) || offset < 0) {
        throw new KafkaError('OFFSET_OUT_OF_RANGE', `expected an offset from 0 to 2^53 − 1, found ${offset}`);
      }
      return { partition, partitionMaxBytes, log, source: this.#readers.open(log, topic, request, uncommitted) };
    } catch (error) {
      return { partition, partitionMaxBytes, log: '', source: readErrorOf(error) };
    }
  }

  /** Names another broker for the partitions that the consumer should read there. */
  async #redirect(
    partitions: readonly FetchedPartition[],
    zone: string,
    why: 'forWanted' | 'forFailed',
  ): Promise<void> {
    const logs = partitions.map(({ log }) => log);
    const redirects = await this.#with.replicas[why](logs, zone);
    for (const each of partitions) {
      each.preferredReadReplica = redirects.get(each.log);
      if (redirects.has(each.log)) this.#readers.close(each.log);
    }
  }

  /** Waits for enough records, an error, or the end of the request's time. */
  async #untilReady(
    readers: readonly PartitionReader[],
    hasError: boolean,
    { minBytes, maxWaitMs }: RequestOf<'Fetch'>,
  ): Promise<void> {
    const { clock } = this.#with;
    const waitMs = hasError || minBytes <= 0 ? 0 : Math.min(maxWaitMs, waitMsMax);
    const beganMs = clock.monotonicMs();
    this.#readAhead.want(readers);
    while (!this.#client.caller.signal.aborted && !this.#isInterrupted) {
      const { isFull, isLoading } = this.#readAhead;
      const bytes = readers.reduce((sum, { heldBytes }) => sum + heldBytes, 0);
      if (bytes > 0 && (bytes >= minBytes || isFull)) return;
      if (readers.some((reader) => reader.isFull)) return;
      const leftMs = beganMs + (isLoading ? Math.max(waitMs, loadMsMax) : waitMs) - clock.monotonicMs();
      if (leftMs <= 0) return;
      await new Promise<void>((resolve) => {
        const timer = clock.after(leftMs, () => this.#wake?.());
        this.#wake = () => {
          this.#wake = undefined;
          timer.cancel();
          resolve();
        };
      });
    }
  }

  /**
   * The first batch of an answer may exceed the limits, or the client would never get it. Each
   * partition is the first in turn. The order of the request cannot decide: clients rotate it, too.
   */
  #fillAnswer(partitions: readonly FetchedPartition[], bytesMax: number): void {
    const ready: { readonly each: FetchedPartition; readonly kept: KeptReader }[] = [];
    for (const each of partitions) {
      const { source: kept, log } = each;
      if (kept instanceof KafkaError) continue;
      const { reader } = kept;
      const failure = this.#denialOf(log, reader) ?? reader.failure;
      if (failure !== undefined) {
        each.source = failure;
        reader.close();
      } else if (reader.heldBytes > 0) ready.push({ each, kept });
    }
    ready.sort((one, other) => one.kept.lastFirst - other.kept.lastFirst);
    let bytes = 0;
    for (const { each, kept } of ready) {
      if (bytes === 0) kept.lastFirst = this.#readers.requestNumber;
      each.records = kept.reader.take(Math.min(each.partitionMaxBytes, bytesMax - bytes), bytes === 0);
      for (const { length } of each.records) bytes += length;
    }
  }

  /** The policy may have changed since the records were read. */
  #denialOf(log: string, { heldBytes, deadLetterSource }: PartitionReader): KafkaError | undefined {
    try {
      if (heldBytes > 0) this.#client.session.permissions.requireReadable(log, deadLetterSource);
      return undefined;
    } catch (error) {
      return readErrorOf(error);
    }
  }

  #sweepLater(): Timer {
    const since = this.#readers.requestNumber;
    return this.#with.clock.after(unusedMs, () => {
      // A request that still waits keeps its readers.
      const firstKept = this.#wake === undefined ? since + 1 : Math.min(since + 1, this.#readers.requestNumber);
      this.#readers.closeUnusedSince(firstKept);
      this.#readers.closeQuietReads();
      this.#sweep = this.#sweepLater();
    });
  }
}

function isReadable(partition: FetchedPartition): partition is FetchedPartition & { readonly source: KeptReader } {
  return !(partition.source instanceof KafkaError) && partition.preferredReadReplica === undefined;
}

/** Whether another node may be able to read the partition. */
function hasFailedHere({ log, source }: FetchedPartition): boolean {
  return log !== '' && source instanceof KafkaError && source.code === 'NOT_LEADER_OR_FOLLOWER';
}

function answerOf({
  partition: partitionIndex,
  source,
  records = [],
  preferredReadReplica,
}: FetchedPartition): PartitionAnswer {
  if (preferredReadReplica !== undefined) return { partitionIndex, preferredReadReplica, records };
  if (source instanceof KafkaError) return { partitionIndex, errorCode: errorCodes[source.code], records };
  const { startOffset: logStartOffset, stableEndOffset: lastStableOffset, endOffset: highWatermark } = source.reader;
  // No aborted transactions are listed: `read_committed` gets gap markers for their batches.
  return { partitionIndex, logStartOffset, highWatermark, lastStableOffset, records };
}
