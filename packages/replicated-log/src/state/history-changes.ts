/** How committed entries change the start, the history, the copies and the archive of a log. */
import type { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import { indexOf, keptHeaderOf } from '@commitlog/record';
import { archiveFrom, withObjects } from '../archive/archive-changes.js';
import type { Archiving } from '../archive/archive-types.js';
import type { SwitchFields } from '../entries/switch-batch.js';
import { bytesOf, type Copies, fieldsOf, type History, hasCompaction, type Switched } from './history.js';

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
  const others = earlier.filter((part) => fieldsOf(part).index > boundary.index);
  const hasOthers = others.length === (step?.otherParts ?? 0);
  const isLast = step?.unfinishedSince === undefined;
  const isAwaited = history?.generation === 0 && start.index === boundary.index && isLast;
  const isCurrent = start.index < boundary.index && (step ? generation === step.after : generation <= boundary.index);
  const all = [...others, ...parts].sort((one, other) => fieldsOf(one).nextOffset - fieldsOf(other).nextOffset);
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
 * Applies a trim entry. One that was decided before a switch or an archiving may have an index
 * before Raft's start, and removes its records too.
 */
export function afterTrim({ start, history, copies, archive }: Switched, trim: LogPosition): Switched {
  const isMoved = trim.index > start.index;
  return {
    start: isMoved ? trim : start,
    history: history && {
      ...history,
      firstOffset: Math.max(history.firstOffset, trim.nextOffset),
      parts: isMoved ? [] : history.parts,
    },
    copies: copies && trim.index >= copies.lastIndex ? { ...copies, bytes: 0 } : copies,
    archive: archive && archiveFrom(trim.nextOffset, archive),
  };
}

/**
 * Applies a trim entry whose records are in the bucket. If the start has moved since their upload
 * began, they do not continue the archive, and the entry is ignored.
 */
export function afterArchiving(before: Switched, start: LogPosition, archiving: Archiving): Switched {
  if (before.start.index !== archiving.fromIndex || hasCompaction(before)) return before;
  const { firstOffset = before.start.nextOffset, objects = [] } = before.archive ?? {};
  return { start, archive: { firstOffset, objects: withObjects(objects, archiving.objects) } };
}

/** A history that serves no record before an offset, which is not after Raft's start. */
export function withCut(history: History, offset: number): History {
  return offset > history.firstOffset ? { ...history, firstOffset: offset } : history;
}
