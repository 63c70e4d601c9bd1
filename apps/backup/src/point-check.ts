import { type BackedUpLog, type BackupContents, directoriesOf } from './backup-contents.js';
import { type BackupPlace, copyNamed } from './backup-place.js';
import type { OffsetRange } from './history-parts.js';
import { isDamage } from './log-copy.js';

/** Compares earlier restore points with the ranges of their copies. It opens each copy once. */
export class PointCheck {
  readonly #place: BackupPlace;
  readonly #ranges: Map<string, OffsetRange | undefined> = new Map();

  constructor(place: BackupPlace) {
    this.#place = place;
  }

  /** The logs of a point whose copy is missing, or does not reach from their start to their end. */
  async lackingLogs({ logs }: BackupContents): Promise<readonly BackedUpLog[]> {
    const lacking: BackedUpLog[] = [];
    for (const log of logs) if (await this.#isLacking(log)) lacking.push(log);
    return lacking;
  }

  async #isLacking(log: BackedUpLog): Promise<boolean> {
    const { firstOffset, nextOffset, compaction, unreadable } = log;
    for (const copy of directoriesOf(log).map(copyNamed)) {
      if (!this.#ranges.has(copy)) this.#ranges.set(copy, await this.#rangeOf(copy));
      const range = this.#ranges.get(copy);
      if (range === undefined) return true;
      const isComparable =
        (compaction ?? unreadable) === undefined && firstOffset !== undefined && firstOffset < nextOffset;
      if (isComparable && (range.firstOffset > firstOffset || range.nextOffset < nextOffset)) return true;
    }
    return false;
  }

  async #rangeOf(copy: string): Promise<OffsetRange | undefined> {
    const stored = await this.#place.read(copy).catch((error: unknown): undefined => {
      if (!isDamage(error)) throw error;
    });
    return stored && { firstOffset: stored.start.nextOffset, nextOffset: stored.end.nextOffset };
  }
}
