/*
 * After a reset or a seek, a group handles records again that have pending dead letters. Such a
 * letter is superseded once its record is processed, or has a newer letter. Only the member knows
 * that: a cursor also passes records that a seek, a reset, a trim or compaction has skipped.
 */

/** Offsets of a dead-letter log, from `first` to before `next`. */
export type LetterRange = readonly [first: number, next: number];

/** A dead-letter log. After a recovery, it may have other letters at the same offsets. */
interface LetterLog {
  readonly id: string;
  readonly recovery?: string | undefined;
}

export interface SupersededLetters extends LetterLog {
  readonly ranges: readonly LetterRange[];
  /** Superseded letters before this offset were dropped from `ranges`, and are pending again. */
  readonly droppedUntil?: number | undefined;
}

/**
 * Beyond this number, the oldest ranges are dropped. Up to 1,000 concurrent handlers write their
 * letters in any order, so a group that repeats their records needs as many ranges for a while.
 */
const rangesMax = 2000;

function storedFor(log: LetterLog, superseded: SupersededLetters | undefined): SupersededLetters | undefined {
  return superseded?.id === log.id && superseded.recovery === log.recovery ? superseded : undefined;
}

/** The ranges that apply to a log. Stored ones are in order, and do not touch. */
export function supersededIn(log: LetterLog, superseded: SupersededLetters | undefined): readonly LetterRange[] {
  return storedFor(log, superseded)?.ranges ?? [];
}

/** The offset of a log before which superseded letters may be pending again; usually 0. */
export function droppedUntilIn(log: LetterLog, superseded: SupersededLetters | undefined): number {
  return storedFor(log, superseded)?.droppedUntil ?? 0;
}

export function isWithin(ranges: readonly LetterRange[], offset: number): boolean {
  return ranges.some(([first, next]) => first <= offset && offset < next);
}

export function withSuperseded(stored: SupersededLetters | undefined, added: SupersededLetters): SupersededLetters {
  const ranges: [first: number, next: number][] = [];
  for (const [first, next] of [...supersededIn(added, stored), ...added.ranges].sort(([a], [b]) => a - b)) {
    const last = ranges.at(-1);
    if (last !== undefined && first <= last[1]) last[1] = Math.max(last[1], next);
    else if (first < next) ranges.push([first, next]);
  }
  const droppedUntil = Math.max(droppedUntilIn(added, stored), ranges.at(-rangesMax - 1)?.[1] ?? 0);
  return { ...added, ranges: ranges.slice(-rangesMax), droppedUntil: droppedUntil || undefined };
}

/** Makes the letters from an offset on pending again. */
export function supersededBefore(stored: SupersededLetters, offset: number): SupersededLetters {
  const before = stored.ranges.filter(([first]) => first < offset);
  return { ...stored, ranges: before.map(([first, next]) => [first, Math.min(next, offset)]) };
}

/** The parts of a range that are not superseded. */
export function remainingOf([first, end]: LetterRange, superseded: readonly LetterRange[]): readonly LetterRange[] {
  const starts = [first, ...superseded.map(([, next]) => Math.max(first, next))];
  return starts
    .map((start, at): LetterRange => [start, Math.min(end, superseded[at]?.[0] ?? end)])
    .filter(([start, next]) => start < next);
}
