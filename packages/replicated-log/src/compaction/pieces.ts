import type { Log, LogPosition } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { fieldsOf, servedParts } from '../state/history.js';
import type { LogState } from '../state/log-state.js';

/*
 * A run scans records in the order of their offsets. But it frees segments, in which the kept
 * entries of earlier runs lie between later records. A piece is a range in both orders.
 */

/** A kept entry of the history, or the data batches of one segment. `index` is its last entry. */
export type Piece =
  | { readonly kind: 'kept'; readonly index: Index }
  | { readonly kind: 'data'; readonly index: Index; readonly after: LogPosition; readonly end: LogPosition };

/** A switch to `end`, and about how much must be copied before it. */
export interface Step {
  readonly end: LogPosition;
  readonly bytes: number;
}

/** The pieces of a log up to a boundary, in the order of their offsets. */
export function piecesOf({ history, start }: LogState, log: Pick<Log, 'segments'>, boundary: LogPosition): Piece[] {
  const inner = log.segments.filter(({ base }) => base.index > start.index && base.index < boundary.index);
  const ends = [...inner.map(({ base }) => base), boundary];
  return [
    ...(history === undefined ? [] : servedParts(history).map(fieldsOf)).map(
      ({ index }): Piece => ({ kind: 'kept', index }),
    ),
    ...ends.map((end, at): Piece => ({ kind: 'data', index: end.index, after: ends[at - 1] ?? start, end })),
  ];
}

/**
 * The steps that are possible from a start: one to the end of each later segment.
 *
 * @param bytesOf the size of the copy of the piece at a position
 */
export function stepsFrom(start: Index, pieces: readonly Piece[], bytesOf: (at: number) => number): Step[] {
  const left = [...pieces.entries()].filter(([, { index }]) => index > start);
  const steps: Step[] = [];
  let bytes = 0;
  // The sort is stable, so a kept entry comes before the end of its segment.
  for (const [at, piece] of left.sort(([, one], [, other]) => one.index - other.index)) {
    bytes += bytesOf(at);
    if (piece.kind === 'data') steps.push({ end: piece.end, bytes });
  }
  return steps;
}
