import type { Mark } from '../entries/switch-batch.js';

/*
 * A tombstone's time begins with the switch after which no earlier value of its key is left. If it
 * began with its append, a value that the minimum age has held back could leave together with its
 * tombstone, just after a reader has seen the value.
 */

const marksMax = 64;

/** The offset before which all tombstones were alone at `timeMs` or earlier; 0 if there is none. */
export function markedBefore(marks: readonly Mark[], timeMs: number): number {
  return marks.findLast((mark) => mark.timeMs <= timeMs)?.offset ?? 0;
}

/**
 * The marks that later runs need. Without a mark, its tombstones have the time of the next one, so
 * they only stay longer.
 *
 * @param expiredMs the marks up to this time have expired
 */
export function neededMarks(marks: readonly Mark[], expiredMs: number): readonly Mark[] {
  const lastExpired = marks.findLastIndex(({ timeMs }) => timeMs <= expiredMs);
  const needed = marks.slice(Math.max(0, lastExpired));
  if (needed.length < marksMax) return needed;
  // Drop the mark whose neighbours are closest in time, so that the marks stay evenly spread.
  const gaps = needed.slice(2).map(({ timeMs }, at) => timeMs - needed[at]!.timeMs);
  return needed.toSpliced(gaps.indexOf(Math.min(...gaps)) + 1, 1);
}
