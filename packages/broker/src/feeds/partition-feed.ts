import { ApiError } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import {
  appendTimeOf,
  batchBytesMaxLargest,
  batches,
  isLocalTombstone,
  isTombstone,
  mayHaveMissedDeletion,
  recordsFrom,
} from '@commitlog/record';
import { type Clock, sleep, type TaskLimit } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import type { Slice } from '../calls/read-types.js';
import type { LogReader } from '../reads/log-reader.js';
import { isBlocked } from '../reads/stable-end.js';
import type { Place } from './feed-position.js';
import type { PageBuffer } from './page-buffer.js';

export interface PartitionFeedSettings {
  readonly log: CatalogLog;
  readonly partition: number;
  /** Advances with each record that enters the buffer. */
  readonly place: Place;
  /** A read that waits still refers to its last slice. After a larger one, it is opened again. */
  readonly idleBytesMax: number;
  /** Where the feed has caught up. Default: the end at the first read. */
  readonly firstEnd?: number | undefined;
}

export interface PartitionFeedComponents {
  readonly reader: Pick<LogReader, 'read'>;
  readonly caller: Caller;
  readonly buffer: PageBuffer;
  readonly turns: TaskLimit;
  readonly clock: Clock;
  /** The archive cannot be read. Called again only after further records, or for another cause. */
  readonly onWaiting: (reason: string) => void;
}

/** A turn ends after this size, so that a busy partition does not stop the others. */
const turnBytes = 4 * 1024 * 1024;
const retryMs = 500;
const readOptions = {
  follow: true,
  acceptsGaps: true,
  failover: 'node',
  stallTimeoutMs: 2000,
  maxBytes: 64 * 1024,
} as const;

/**
 * Reads one partition into the buffer of its feed. A read begins with a turn, and gives it back at
 * the end of the log. Only a read with a turn waits for a full buffer: any other ends, and asks for
 * a new turn. So a slow reader keeps a few slices in memory, and not one for each partition.
 */
export class PartitionFeed {
  /** Whether it has reached the end that the log had at the first read. */
  hasCaughtUp = false;
  readonly #settings: PartitionFeedSettings;
  readonly #with: PartitionFeedComponents;
  #firstEnd: number | undefined;
  /** The archive's problem that was last reported, since the last records. */
  #toldProblem: string | undefined;

  constructor(settings: PartitionFeedSettings, components: PartitionFeedComponents) {
    this.#settings = settings;
    this.#with = components;
    this.#firstEnd = settings.firstEnd;
  }

  /**
   * Runs until the caller's signal ends it, also while the partition has no replica.
   *
   * @throws ApiError `OFFSET_OUT_OF_RANGE` if the reader must start over
   */
  async run(): Promise<void> {
    const { caller, turns, clock } = this.#with;
    while (!caller.signal.aborted) {
      const endTurn = await new Promise<() => void>((begin) => void turns.run(() => new Promise<void>(begin)));
      try {
        await this.#read(endTurn).finally(endTurn);
      } catch (error) {
        if (!(error instanceof ApiError) || error.retry === 'no') throw error;
        this.#tellWait(error);
        await sleep(retryMs, clock, caller.signal);
      }
    }
  }

  async #read(endTurn: () => void): Promise<void> {
    const { reader, caller, buffer } = this.#with;
    const { log, place, idleBytesMax } = this.#settings;
    const { offset, lineage } = place;
    caller.signal.throwIfAborted();
    const start =
      offset === undefined ? ({ from: 'start', linearizable: true } as const) : { from: { offset, lineage } };
    let [hasTurn, readBytes] = [true, 0];
    for await (const slice of reader.read({ log: log.name, logId: log.id }, { ...readOptions, ...start }, caller)) {
      this.#noteRemovals(slice);
      if (!(await this.#add(slice, hasTurn))) return;
      this.#firstEnd ??= slice.endOffset;
      this.hasCaughtUp ||= slice.nextOffset >= Math.max(this.#firstEnd, slice.compaction?.historyEnd ?? 0);
      buffer.filled.ring();
      readBytes += slice.bytes.length;
      if (slice.bytes.length > 0) this.#toldProblem = undefined;
      if (hasTurn && readBytes >= turnBytes) return;
      // A read that waits for a transaction must not keep the other partitions from their turns.
      if (slice.nextOffset < slice.endOffset && !isBlocked(slice)) continue;
      if (slice.bytes.length > idleBytesMax) return;
      hasTurn = false;
      endTurn();
    }
  }

  #tellWait({ message, metadata: { archive: problem } }: ApiError): void {
    if (problem === undefined || problem === this.#toldProblem) return;
    this.#toldProblem = problem;
    this.#with.onWaiting(message);
  }

  /** @throws ApiError if the reader may have a key that a compacted log has lost */
  #noteRemovals({ compaction, trimmedOffset = 0 }: Slice): void {
    if (compaction === undefined) return;
    const { log, place } = this.#settings;
    const { offset = 0, purgedOffset } = place;
    const mayHaveKeys = offset > place.trimmedOffset;
    if (mayHaveKeys && trimmedOffset > place.trimmedOffset) {
      throw new ApiError('OFFSET_OUT_OF_RANGE', `a trim or retention has removed keys from "${log.name}"`);
    }
    if (mayHaveKeys && mayHaveMissedDeletion({ ...compaction, purgedOffset }, compaction, offset)) {
      throw new ApiError('OFFSET_OUT_OF_RANGE', `tombstones of "${log.name}" have expired before they were read`);
    }
    place.purgedOffset = compaction.purgedOffset;
    place.trimmedOffset = trimmedOffset;
  }

  /** @returns whether the buffer has taken all records */
  async #add({ bytes, nextOffset, lineage }: Slice, hasTurn: boolean): Promise<boolean> {
    const { buffer, caller } = this.#with;
    const { place, partition } = this.#settings;
    const firstOffset = Math.max(place.offset ?? 0, place.trimmedOffset);
    for (const batch of batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
      for (const record of recordsFrom(batch, firstOffset)) {
        while (buffer.isFull) {
          if (!hasTurn || caller.signal.aborted) return false;
          await buffer.emptied.next(retryMs, caller.signal);
        }
        const value = isTombstone(record) ? undefined : record.value;
        const isLocal = isLocalTombstone(record);
        buffer.add({ partition, offset: record.offset, timeMs: appendTimeOf(batch), key: record.key, value, isLocal });
        [place.offset, place.lineage] = [record.offset + 1, lineage];
      }
    }
    [place.offset, place.lineage] = [Math.max(firstOffset, nextOffset), lineage];
    return true;
  }
}
