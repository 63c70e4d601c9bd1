import type { LogPosition } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import type { Archive } from '../archive/archive-types.js';
import type { CompactionRun, Mark } from '../entries/switch-batch.js';

/*
 * The derived state of a log that is compacted by key. The leader copies the surviving records to
 * the end of Raft's log, in kept entries. A switch entry then makes them the log's history, and
 * moves Raft's start past the originals. See docs/internals/compaction.md.
 */

/** A kept entry, in the short form that snapshots store. Read it with {@link fieldsOf}. */
export type Part = readonly [index: Index, nextOffset: number, appendTime: number, records: number, bytes: number];

export interface PartFields {
  readonly index: Index;
  /** The end and the time of its last batch. */
  readonly nextOffset: number;
  readonly appendTime: number;
  readonly records: number;
  readonly bytes: number;
}

/** The records from `firstOffset` to before Raft's start. Each change creates a new object. */
export interface History {
  readonly firstOffset: number;
  /** The parts have no record before this offset. It is below `firstOffset` after a trim. */
  readonly copiedFrom: number;
  /** In the order of their offsets. */
  readonly parts: readonly Part[];
  /** The index of its switch; 0 while that is still to come. */
  readonly generation: Index;
  /** One above the highest offset of a tombstone that has expired. */
  readonly purgedOffset: number;
  /** Oldest first. */
  readonly marks: readonly Mark[];
  readonly last?: CompactionRun | undefined;
  /** Records before this offset may have displaced earlier ones. Default: Raft's start. */
  readonly endOffset?: number | undefined;
  /** While a run has done only some of its steps: Raft's start before them. */
  readonly unfinishedSince?: Index | undefined;
}

/** The kept entries after Raft's start, also those of runs that have failed. */
export interface Copies {
  /** Their size, with their switch. An upper bound after a trim that has removed some of them. */
  readonly bytes: number;
  /** The index of the last one. */
  readonly lastIndex: Index;
  /** The run that waits for its switch. Its list grows in place. */
  readonly pending?: { readonly run: number; readonly parts: Part[] } | undefined;
}

/** Raft's start, and where the records before it are: in a history or an archive, never both. */
export interface Switched {
  readonly start: LogPosition;
  readonly history?: History | undefined;
  readonly copies?: Copies | undefined;
  readonly archive?: Archive | undefined;
}

/** Upper bound for the JSON of a part or a mark, and for that of all other fields together. */
const itemBytesMax = 80;
const fixedBytesMax = 848;

export function fieldsOf([index, nextOffset, appendTime, records, bytes]: Part): PartFields {
  return { index, nextOffset, appendTime, records, bytes };
}

/** The history of a log whose kept entries and switch follow its start, as in a restored log. */
export function awaitedHistory(firstOffset: number): History {
  return { firstOffset, copiedFrom: firstOffset, parts: [], generation: 0, purgedOffset: 0, marks: [] };
}

/** The position of a trim that removes a history's or an archive's records before an offset. */
export function withinHistory(nextOffset: number): LogPosition {
  return { index: 0, term: 0, nextOffset, appendTime: 0 };
}

/** The parts that have records from the first offset on. */
export function servedParts({ parts, firstOffset }: History): readonly Part[] {
  return parts.filter((part) => fieldsOf(part).nextOffset > firstOffset);
}

export function servedBytes(history: History | undefined): number {
  return history === undefined ? 0 : bytesOf(servedParts(history));
}

export function bytesOf(parts: readonly Part[]): number {
  return parts.reduce((sum, part) => sum + fieldsOf(part).bytes, 0);
}

/** Whether a compaction has ever begun in the log. Start and history then belong together. */
export function hasCompaction({ history, copies }: Omit<Switched, 'start'>): boolean {
  return history !== undefined || copies !== undefined;
}

/** Whether another start, without the rest of its state, would make records look trimmed. */
export function isBoundToStart(state: Omit<Switched, 'start'>): boolean {
  return hasCompaction(state) || state.archive !== undefined;
}

/** Upper bound for the size that a history and its copies add to an encoded state. */
export function historyBytesMax(state: Omit<Switched, 'start'>): number {
  if (!hasCompaction(state)) return 0;
  const lists = [state.history?.parts, state.history?.marks, state.copies?.pending?.parts];
  return lists.reduce((sum, list) => sum + itemBytesMax * (list?.length ?? 0), fixedBytesMax);
}
