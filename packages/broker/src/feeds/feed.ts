import { setMaxListeners } from 'node:events';
import {
  ApiError,
  awaitedAncestors,
  laterPlacesOf,
  type Partitioning,
  type PartitionLayout,
  type PartitionProgress,
  type RecordPlace,
} from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { type Clock, hasErrorCode, TaskLimit } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import type { FeedOptions, FeedPage, FeedPages } from '../calls/feed-types.js';
import type { Permissions } from '../calls/permissions.js';
import type { LogBounds } from '../calls/read-types.js';
import type { LogReader } from '../reads/log-reader.js';
import type { StreamUses } from '../requests/stream-uses.js';
import { missingLog } from '../routing/missing-log.js';
import type { Freshness, NameResolver } from '../routing/name-resolver.js';
import type { Logs } from '../routing/routes.js';
import { requireOnTarget } from '../routing/schedule-targets.js';
import { formatPosition, type Place, parsePosition, placeAt } from './feed-position.js';
import { PageBuffer } from './page-buffer.js';
import { PartitionFeed } from './partition-feed.js';

export interface FeedComponents {
  readonly caller: Caller;
  readonly permissions: Permissions;
  readonly names: NameResolver;
  readonly logs: Pick<Logs, 'catalog'>;
  readonly reader: Pick<LogReader, 'read' | 'bounds'>;
  readonly uses: Pick<StreamUses, 'hold'>;
  readonly clock: Clock;
  /** Of all feeds of the node. */
  readonly followed: { partitions: number };
}

/** Each followed partition has an open read. */
const followedMax = 20_000;
/** Number of partitions of a feed that catch up at a time. */
const turnsMax = 8;
/** Memory for the last slices of all partitions of a feed. */
const idleBytesMax = 8 * 1024 * 1024;
/** Interval at which a feed looks for new partitions and lost permissions. */
const checkMs = 1000;

/** See `Session.follow`. */
export async function* follow(name: string, options: FeedOptions, components: FeedComponents): FeedPages {
  let reset: string | undefined;
  for (let { after } = options; ; after = undefined) {
    try {
      return yield* new Feed(name, components).pages({ ...options, after }, reset);
    } catch (error) {
      if (!hasErrorCode(error, 'OFFSET_OUT_OF_RANGE')) throw error;
      reset = (error as ApiError).message;
    }
  }
}

/** The records of all partitions of a log in one sequence, until the reader must start over. */
class Feed {
  readonly #name: string;
  readonly #with: FeedComponents;
  readonly #ended = new AbortController();
  /** With the signal of `#ended`. */
  readonly #caller: Caller;
  readonly #buffer: PageBuffer;
  readonly #turns = new TaskLimit(turnsMax);
  readonly #started = new Map<number, PartitionFeed>();
  /** That of `#logs`, whose own entries may already have the count of a later growth. */
  #partitioning: Partitioning | undefined;
  /** These two have one entry for each partition. */
  #logs: readonly CatalogLog[] = [];
  #places: Place[] = [];
  /** By partition, at the start of the feed. Empty if it reads nothing from before a growth. */
  #bounds: readonly LogBounds[] = [];
  /** The reason of a wait that the reader has not heard of. */
  #waiting: string | undefined;

  constructor(name: string, components: FeedComponents) {
    this.#name = name;
    this.#with = components;
    this.#caller = { ...components.caller, signal: this.#ended.signal };
    this.#buffer = new PageBuffer(components);
    setMaxListeners(0, this.#ended.signal);
  }

  async *pages(options: FeedOptions, reset: string | undefined): FeedPages {
    const { caller, uses, followed } = this.#with;
    const end = (): void => this.#ended.abort(caller.signal.reason);
    caller.signal.throwIfAborted();
    caller.signal.addEventListener('abort', end);
    let release: (() => void) | undefined;
    try {
      await this.#findLogs('current');
      // Only a log without partitions has a time to live.
      release = uses.hold(this.#logs[0]!);
      this.#places = await this.#firstPlaces(options);
      yield { ...this.#pageOf([], false), reset };
      await this.#findTrims();
      yield* this.#laterPages();
    } finally {
      caller.signal.removeEventListener('abort', end);
      end();
      release?.();
      followed.partitions -= this.#logs.length;
    }
  }

  async *#laterPages(): FeedPages {
    const { clock, permissions } = this.#with;
    const { signal } = this.#ended;
    let [checkedMs, wasReady] = [clock.monotonicMs(), false];
    for (;;) {
      if (clock.monotonicMs() - checkedMs >= checkMs) {
        await this.#findLogs('known');
        checkedMs = clock.monotonicMs();
      }
      signal.throwIfAborted();
      this.#startPartitions();
      const taken = this.#buffer.take();
      const records = this.#withoutOutdated(taken);
      for (const at of new Set(records.map(({ partition }) => partition)))
        permissions.require('consume', this.#logs[at]!.name);
      const isReady: boolean = !wasReady && this.#logs.every((_, at) => this.#started.get(at)?.hasCaughtUp);
      wasReady ||= isReady;
      // A page without records still moves the reader's position.
      if (taken.length > 0 || isReady) yield this.#pageOf(records, isReady);
      else if (this.#waiting !== undefined) yield this.#waitingPage();
      else await this.#buffer.filled.next(checkMs, signal);
    }
  }

  #waitingPage(): FeedPage {
    const waiting = this.#waiting;
    this.#waiting = undefined;
    return { ...this.#pageOf([], false), waiting };
  }

  /** The places match only while the buffer is empty. */
  #pageOf(records: FeedPage['records'], isReady: boolean): FeedPage {
    return { records, position: formatPosition(this.#places, idsOf(this.#logs)), isReady };
  }

  /** `undefined` for a partition that is followed by its own name. */
  #layout(): PartitionLayout | undefined {
    const partitioning = this.#partitioning;
    if (partitioning === undefined) return undefined;
    return { partitioning, generationEnds: this.#logs.map(({ partition }) => partition?.generationEnds ?? []) };
  }

  /** A record from before a growth counts only if no later partition of its key was trimmed. */
  async #findTrims(): Promise<void> {
    const layout = this.#layout();
    const growths = layout?.partitioning.earlierCounts?.length;
    if (layout === undefined || growths === undefined) return;
    const lastEndOf = (at: number): number => layout.generationEnds[at]![growths - 1] ?? Number.POSITIVE_INFINITY;
    if (this.#places.every(({ offset = 0 }, at) => offset >= lastEndOf(at))) return;
    this.#bounds = await Promise.all(
      this.#logs.map(({ name, id: logId }) =>
        this.#turns.run(() => this.#with.reader.bounds(name, this.#caller, { logId })),
      ),
    );
    for (const [at, { startOffset }] of this.#bounds.entries()) {
      // A trim that would hide further records now makes the reader start over.
      if (startOffset <= lastEndOf(at)) this.#places[at]!.offset ??= startOffset;
    }
  }

  #withoutOutdated(records: FeedPage['records']): FeedPage['records'] {
    const layout = records.length > 0 && this.#bounds.length > 0 ? this.#layout() : undefined;
    if (layout === undefined) return records;
    const isTrimmed = ({ partition, offset }: RecordPlace): boolean =>
      (this.#bounds[partition]?.startOffset ?? 0) > offset;
    return records.filter(
      (record) => record.key === undefined || !laterPlacesOf(record.key, record, layout).some(isTrimmed),
    );
  }

  /** Also checks the permissions. */
  async #findLogs(freshness: Freshness): Promise<void> {
    const { names, permissions, followed, caller } = this.#with;
    const { catalog } = this.#with.logs;
    const named = await names.find(this.#name, freshness);
    permissions.requireAll('consume', named ?? { name: this.#name });
    await requireOnTarget('consume', this.#name, permissions, catalog);
    const logs: CatalogLog[] = [];
    for (const name of named?.logs ?? [this.#name]) {
      const entry = named && (await names.entryOf(name, named.partitioned));
      if (entry === undefined) throw await missingLog(name, caller, catalog);
      logs.push(entry.log);
    }
    await permissions.requireSourceOf(logs[0]!, catalog);
    if (this.#logs.some(({ id }, at) => id !== logs[at]?.id)) throw createdAgain(this.#name);
    const added = logs.length - this.#logs.length;
    if (followed.partitions + added > followedMax) {
      const message = `the readers of this node follow ${followed.partitions} of at most ${followedMax} partitions: try again later, or on another node`;
      throw new ApiError('OVERLOADED', message, { retryAfterMs: 5000 });
    }
    followed.partitions += added;
    this.#logs = logs;
    this.#partitioning = named?.partitioned;
    this.#places = this.#withNewPartitions(this.#places);
  }

  /** A reader needs all records of a partition that was added after its start. */
  #withNewPartitions(places: readonly Place[]): Place[] {
    return this.#logs.map((_, at) => places[at] ?? placeAt(0));
  }

  async #firstPlaces({ from, after }: FeedOptions): Promise<Place[]> {
    if (after !== undefined) {
      const places = parsePosition(after, idsOf(this.#logs));
      if (places === undefined) throw createdAgain(this.#name);
      return this.#withNewPartitions(places);
    }
    if (from === 'start') return this.#logs.map(() => placeAt(undefined));
    return await Promise.all(this.#logs.map((log) => this.#turns.run(() => this.#endOf(log))));
  }

  async #endOf({ name: log, id: logId }: CatalogLog): Promise<Place> {
    const options = { from: 'end', linearizable: true, acceptsGaps: true, failover: 'node' } as const;
    for await (const slice of this.#with.reader.read({ log, logId }, options, this.#caller)) {
      const { nextOffset, lineage, compaction, trimmedOffset = 0 } = slice;
      return { ...placeAt(nextOffset, lineage), ...(compaction && { trimmedOffset }) };
    }
    throw new ApiError('UNAVAILABLE', `the read of log "${log}" has ended early: try again`);
  }

  /** After a growth, the earlier records of a partition's keys are in its ancestors. */
  #mayBegin({ partition }: CatalogLog): boolean {
    // A partition that is followed by its own name has nothing to wait for.
    if (partition === undefined || this.#logs.length === 1) return true;
    const progressIn = (index: number): PartitionProgress => ({
      offset: this.#places[index]!.offset ?? 0,
      generationEnds: this.#logs[index]!.partition?.generationEnds,
    });
    return awaitedAncestors(partition.index, partition, progressIn).length === 0;
  }

  #startPartitions(): void {
    if (this.#started.size === this.#logs.length) return;
    const { reader, clock } = this.#with;
    const onWaiting = (reason: string): void => {
      this.#waiting = reason;
      this.#buffer.filled.ring();
    };
    const components = { reader, clock, onWaiting, caller: this.#caller, buffer: this.#buffer, turns: this.#turns };
    for (const [partition, log] of this.#logs.entries()) {
      if (this.#started.has(partition) || !this.#mayBegin(log)) continue;
      const settings = {
        log,
        partition,
        place: this.#places[partition]!,
        idleBytesMax: idleBytesMax / this.#logs.length,
        firstEnd: this.#bounds[partition]?.endOffset,
      };
      const feed = new PartitionFeed(settings, components);
      this.#started.set(partition, feed);
      feed.run().catch((error: unknown) => this.#ended.abort(error));
    }
  }
}

function idsOf(logs: readonly CatalogLog[]): readonly string[] {
  return logs.map(({ id }) => id);
}

function createdAgain(name: string): ApiError {
  return new ApiError('OFFSET_OUT_OF_RANGE', `the log "${name}" was created again, or restored`);
}
