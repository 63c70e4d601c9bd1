import type { CutEnd, LogDescription } from '@commitlog/client';
import type { BackedUpLog, BatchRange } from '../backup-contents.js';
import { settingsOf, type UpdatedLog } from './log-update.js';
import type { ReadBatch } from './read-batch.js';

/** Makes the entry of a log describe it at the instant of a cut, although writers have gone on. */
export class LogAtCut {
  readonly end: CutEnd;
  /** The ends of the undecided batches, by their first offsets. A run may read a batch twice. */
  readonly #undecided: Map<number, number> = new Map();
  /** The first offsets of the undecided transactions whose first batch is still to come. */
  readonly #unseen: Set<number>;

  constructor(end: CutEnd) {
    this.end = end;
    this.#unseen = new Set(end.undecided.map(({ firstOffset }) => firstOffset));
  }

  /** The run waits until these transactions end, so those that have aborted are blanks. */
  note({ firstOffset, nextOffset, producerId, bytes }: ReadBatch): void {
    if (firstOffset >= this.end.endOffset) return;
    for (const open of this.end.undecided) {
      if (nextOffset <= open.firstOffset || (bytes !== undefined && producerId !== open.producerId)) continue;
      if (firstOffset <= open.firstOffset) this.#unseen.delete(open.firstOffset);
      if (bytes !== undefined) this.#undecided.set(firstOffset, nextOffset);
    }
  }

  /** @returns `undefined` if the log has lost records of the cut before they were copied */
  entryOf(updated: UpdatedLog): UpdatedLog | undefined {
    const { startOffset, endOffset, stableEndOffset, isClosed, version } = this.end;
    const { entry, logStart, historyEnd = 0, records, damage } = updated;
    const isTrimmed = startOffset < Math.min(logStart, updated.firstOffset, endOffset);
    if (isTrimmed || historyEnd > stableEndOffset || entry.nextOffset < endOffset || this.#unseen.size > 0) return;
    const { isClosed: _, ...open } = entry;
    const firstOffset = Math.min(updated.firstOffset, endOffset);
    const undecided: BatchRange[] = [...this.#undecided].sort(([one], [other]) => one - other);
    const isSound = damage.length === 0 && entry.unreadable === undefined;
    return {
      ...updated,
      firstOffset,
      entry: {
        ...open,
        // A trim after the cut does not count.
        firstOffset: Math.min(entry.firstOffset ?? 0, Math.max(startOffset, firstOffset)),
        nextOffset: endOffset,
        ...(isClosed && { isClosed }),
        ...(undecided.length > 0 && { undecided }),
        ...(isSound && { copied: { version, records } }),
      },
    };
  }

  /** The result for a log that an earlier entry has copied in this version, if it has. */
  unchanged(log: LogDescription, old: BackedUpLog): UpdatedLog | undefined {
    if (old.id !== log.id || old.copied?.version !== this.end.version || old.nextOffset !== this.end.endOffset) return;
    // The format of the copy changes with this setting.
    if ((old.compaction === undefined) !== (log.compaction === undefined)) return;
    const entry = { ...settingsOf(log), ...recordsOf(old), copied: old.copied };
    const {
      firstOffset = 0,
      copied: { records },
    } = old;
    return { entry, added: 0, repaired: 0, damage: [], records, firstOffset, logStart: firstOffset };
  }
}

/** The part of an entry that describes its records. */
export function recordsOf(entry: BackedUpLog): Pick<BackedUpLog, 'nextOffset' | 'term'> & Partial<BackedUpLog> {
  const { directory, unreadable, firstOffset, nextOffset, term, isClosed, hasBlanks, hasTransactions } = entry;
  const { series, generation, undecided, boundTo } = entry;
  return {
    ...(directory !== undefined && { directory, series, generation, firstOffset, unreadable }),
    nextOffset,
    term,
    ...(isClosed && { isClosed }),
    ...(hasBlanks && { hasBlanks }),
    ...(hasTransactions && { hasTransactions }),
    ...(undecided && { undecided }),
    ...(boundTo !== undefined && { boundTo }),
  };
}
