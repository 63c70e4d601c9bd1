import type { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { indexOf, keptHeaderOf } from '@commitlog/record';
import type { CompactionRun, Mark, SwitchFields } from '../entries/switch-batch.js';

/*
 * The derived state of a log that is compacted by key. The leader copies the surviving records to
 * the end of Raft's log, in kept entries. A switch entry then makes them the log's history, and
 * moves Raft's start past the originals. See docs/internals/compaction.md.
 */

/** A kept entry: its index, the end and time of its last batch, its records and its size. */
export type Part = readonly [index: Index, nextOffset: number, appendTime: number, records: number, bytes: number];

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

/** What a switch changes. */
export interface Switched {
  readonly start: LogPosition;
  readonly history?: History | undefined;
  readonly copies?: Copies | undefined;
}

/** Upper bound for the JSON of a part or a mark, and for that of all other fields together. */
const itemBytesMax = 80;
const fixedBytesMax = 848;

/** The history of a log whose kept entries and switch follow its start, as in a restored log. */
export function awaitedHistory(firstOffset: number): History {
  return { firstOffset, copiedFrom: firstOffset, parts: [], generation: 0, purgedOffset: 0, marks: [] };
}

/** Applies a kept entry. One that does not continue the pending run ends it. */
export function afterKept(copies: Copies | undefined, entry: Buffer): Copies {
  const { run, ordinal, nextOffset, appendTime, records } = keptHeaderOf(entry);
  const begun = ordinal === 0 ? { run, parts: [] } : copies?.pending;
  const pending = begun?.run === run && begun.parts.length === ordinal ? begun : undefined;
  pending?.parts.push([indexOf(entry), nextOffset, appendTime, records, entry.length]);
  return { bytes: (copies?.bytes ?? 0) + entry.length, lastIndex: indexOf(entry), pending };
}

/**
 * Applies a switch entry. It is ignored unless all kept entries of its run are there, and the log
 * still has the history and the records from which they were copied.
 *
 * @param entry its position and size
 */
export function afterSwitch(
  { start, history, copies }: Switched,
  fields: SwitchFields,
  entry: Pick<LogPosition, 'index' | 'appendTime'> & { readonly bytes: number },
): Switched {
  const { boundary, marks, markOffset, stats, step } = fields;
  const parts = copies?.pending?.run === boundary.index ? copies.pending.parts : [];
  const isWhole = parts.length === fields.parts;
  const { generation = 0, parts: earlier = [] } = history ?? {};
  const others = earlier.filter(([index]) => index > boundary.index);
  const hasOthers = others.length === (step?.otherParts ?? 0);
  const isLast = step?.unfinishedSince === undefined;
  const isAwaited = history?.generation === 0 && start.index === boundary.index && isLast;
  const isCurrent = start.index < boundary.index && (step ? generation === step.after : generation <= boundary.index);
  const all = [...others, ...parts].sort(([, one], [, other]) => one - other);
  if (!isWhole || !hasOthers || !(isAwaited || isCurrent)) {
    // An awaited history collects the earlier steps of its run.
    const isCollected = history?.generation === 0 && isWhole && !isLast;
    const collected = isCollected ? { ...history, parts: all } : history;
    return { start, history: collected, copies: copies && { ...copies, pending: undefined } };
  }
  // Until the last step, the copies of failed runs may follow the boundary.
  const leftoverBytes = isLast ? 0 : Math.max(0, (copies?.bytes ?? 0) - bytesOf(earlier) - bytesOf(parts));
  const firstOffset = Math.max(history?.firstOffset ?? start.nextOffset, fields.copiedFrom);
  const isMarked = markOffset > (marks.at(-1)?.offset ?? 0);
  return {
    start: boundary,
    history: {
      firstOffset,
      copiedFrom: fields.copiedFrom,
      parts: all,
      generation: entry.index,
      purgedOffset: fields.purgedOffset,
      marks: isMarked ? [...marks, { offset: markOffset, timeMs: entry.appendTime }] : marks,
      last: stats ? { timeMs: entry.appendTime, ...stats } : history?.last,
      endOffset: fields.endOffset,
      unfinishedSince: step?.unfinishedSince,
    },
    copies: { bytes: bytesOf(all) + leftoverBytes + entry.bytes, lastIndex: entry.index },
  };
}

/**
 * Applies a trim entry. One that was decided before a switch has an index before Raft's start, and
 * removes its records too.
 */
export function afterTrim({ start, history, copies }: Switched, trim: LogPosition): Switched {
  const isMoved = trim.index > start.index;
  return {
    start: isMoved ? trim : start,
    history: history && {
      ...history,
      firstOffset: Math.max(history.firstOffset, trim.nextOffset),
      parts: isMoved ? [] : history.parts,
    },
    copies: copies && trim.index >= copies.lastIndex ? { ...copies, bytes: 0 } : copies,
  };
}

/** The position of a trim that removes the history's records before an offset. */
export function withinHistory(nextOffset: number): LogPosition {
  return { index: 0, term: 0, nextOffset, appendTime: 0 };
}

/** The parts that have records from the first offset on. */
export function servedParts({ parts, firstOffset }: History): readonly Part[] {
  return parts.filter(([, nextOffset]) => nextOffset > firstOffset);
}

export function servedBytes(history: History | undefined): number {
  return history === undefined ? 0 : bytesOf(servedParts(history));
}

export function bytesOf(parts: readonly Part[]): number {
  return parts.reduce((sum, [, , , , bytes]) => sum + bytes, 0);
}

/** Whether a compaction has ever begun in the log. Start and history then belong together. */
export function hasCompaction({ history, copies }: Omit<Switched, 'start'>): boolean {
  return history !== undefined || copies !== undefined;
}

/** Upper bound for the size that a history and its copies add to an encoded state. */
export function historyBytesMax(state: Omit<Switched, 'start'>): number {
  if (!hasCompaction(state)) return 0;
  const lists = [state.history?.parts, state.history?.marks, state.copies?.pending?.parts];
  return lists.reduce((sum, list) => sum + itemBytesMax * (list?.length ?? 0), fixedBytesMax);
}
