import type { Buffer } from 'node:buffer';
import { LogError } from '@commitlog/log';
import {
  baseOffsetOf,
  batchBytesMaxLargest,
  batches,
  type CompactionView,
  isStub,
  keptBatchesOf,
  nextOffsetOf,
  recordCountOf,
} from '@commitlog/record';
import type { ReadableLog } from '../carried/carried-batches.js';
import { ReplicatedLogError } from '../errors.js';
import { fieldsOf, type History, type Part, type PartFields } from '../state/history.js';
import type { LogState } from '../state/log-state.js';
import { type DataSlice, dataSlices, type Unwanted } from './data-slices.js';

export interface HistoryReaderComponents {
  readonly log: Pick<ReadableLog, 'read'>;
  readonly state: Pick<LogState, 'start' | 'applied' | 'history'>;
}

/** What one kept entry has for a reader. */
export interface HistoryStep {
  readonly slices: Iterable<DataSlice>;
  /** Where the reader continues after them. */
  readonly nextOffset: number;
}

const maxBytesDefault = 1024 * 1024;

/**
 * Reads the records that compaction has kept. A method that gets a history returns `undefined` if
 * the log has another one meanwhile: call it again with that.
 *
 * Reads throw LogError for damage, and ReplicatedLogError `unconfirmed` while this member does not
 * have the whole history. That must never look like a trim, after which consumers skip records.
 */
export class HistoryReader {
  readonly #with: HistoryReaderComponents;

  constructor(components: HistoryReaderComponents) {
    this.#with = components;
  }

  /** Reads the first kept entry with batches that are not unwanted. */
  async step(
    history: History,
    unwanted: Unwanted,
    maxBytes: number = maxBytesDefault,
  ): Promise<HistoryStep | undefined> {
    const { nextOffset: end } = this.#with.state.start;
    const { beforeOffset, beforeTime } = unwanted;
    if (beforeOffset >= end) return { slices: [], nextOffset: end };
    this.#requireWhole(history);
    const at = firstPartWhere(history, (part) => part.nextOffset > beforeOffset && part.appendTime >= beforeTime);
    const part = history.parts[at];
    if (part === undefined) return { slices: [], nextOffset: end };
    const bytes = await this.#read(history, part);
    return bytes && { slices: dataSlices(bytes, unwanted, maxBytes), nextOffset: fieldsOf(part).nextOffset };
  }

  /** The offset from which on a history has `count` records, or its first one if it has fewer. */
  async offsetOfLast(history: History, count: number): Promise<number | undefined> {
    this.#requireWhole(history);
    let missing = count;
    for (const part of history.parts.toReversed()) {
      const { nextOffset, records } = fieldsOf(part);
      if (nextOffset <= history.firstOffset) break;
      if (records >= missing) {
        const found = await this.batchesOf(history, part);
        return found && Math.max(history.firstOffset, offsetOfLastIn(found, missing));
      }
      missing -= records;
    }
    return history.firstOffset;
  }

  /** The base offset of the batch with a record; the offset itself if the record was removed. */
  async batchStartOf(history: History, offset: number): Promise<number | undefined> {
    this.#requireWhole(history);
    const part = history.parts[firstPartWhere(history, ({ nextOffset }) => nextOffset > offset)];
    if (part === undefined) return offset;
    const found = await this.batchesOf(history, part);
    return found && Math.min(offset, baseOffsetOf(found.find((batch) => nextOffsetOf(batch) > offset)!));
  }

  /** The batches of a part, with stubs. */
  async batchesOf(history: History, part: Part): Promise<readonly Buffer[] | undefined> {
    const bytes = await this.#read(history, part);
    return bytes && [...batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })];
  }

  async #read(history: History, part: Part): Promise<Buffer | undefined> {
    const { index } = fieldsOf(part);
    const { log, state } = this.#with;
    try {
      const { bytes } = await log.read({ from: { index }, maxBytes: 1, throughIndex: index });
      if (state.history !== history) return undefined;
      if (bytes.length === 0) throw incomplete();
      return keptBatchesOf(bytes);
    } catch (error) {
      if (state.history !== history) return undefined;
      // A snapshot replaces the log a moment before its content is known here.
      throw error instanceof LogError && error.code === 'out-of-range' ? incomplete(error) : error;
    }
  }

  /** A snapshot names the kept entries before they have arrived. */
  #requireWhole({ generation }: History): void {
    if (generation === 0 || generation > this.#with.state.applied.index) throw incomplete();
  }
}

/** The state of a compacted log, for its readers. */
export function viewOf({ history, start, firstOffset }: LogState): CompactionView {
  if (history === undefined) return { generation: 0, firstOffset, historyEnd: 0, purgedOffset: 0 };
  const { generation, purgedOffset, endOffset = 0 } = history;
  return { generation, firstOffset, historyEnd: Math.max(start.nextOffset, endOffset), purgedOffset };
}

/** An offset before which a history has only older records than a time. */
export function offsetBeforeTime(history: History, time: number): number {
  const lastOlder = history.parts[firstPartWhere(history, ({ appendTime }) => appendTime >= time) - 1];
  return Math.max(history.firstOffset, lastOlder === undefined ? 0 : fieldsOf(lastOlder).nextOffset);
}

/** The position of the first part from which on a condition holds; the end if there is none. */
function firstPartWhere({ parts }: History, holds: (part: PartFields) => boolean): number {
  let [low, high] = [0, parts.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(fieldsOf(parts[middle]!))) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** @param count at most the number of records in the batches */
function offsetOfLastIn(found: readonly Buffer[], count: number): number {
  let missing = count;
  for (const batch of found.toReversed()) {
    const records = isStub(batch) ? 0 : recordCountOf(batch);
    if (records >= missing) return nextOffsetOf(batch) - missing;
    missing -= records;
  }
  return baseOffsetOf(found[0]!);
}

function incomplete(cause?: unknown): ReplicatedLogError {
  const message = 'this member is still receiving the compacted records: try again, or read from another member';
  return new ReplicatedLogError('unconfirmed', message, { cause });
}
