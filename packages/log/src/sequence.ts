import { appendTimeOf, baseOffsetOf, countOf, indexOf, termOf } from '@commitlog/record';
import type { LogPosition } from './position.js';

/** The point after the batch at `at`. */
export function positionAfter(bytes: Buffer, at = 0): LogPosition {
  return {
    index: indexOf(bytes, at),
    term: termOf(bytes, at),
    nextOffset: baseOffsetOf(bytes, at) + countOf(bytes, at),
    appendTime: appendTimeOf(bytes, at),
  };
}

/**
 * Says why the batch at `at` cannot follow `previous`: indexes and offsets have no gaps, and terms
 * and append times never go back.
 *
 * @returns `undefined` if it can
 */
export function sequenceProblem(previous: LogPosition, bytes: Buffer, at: number): string | undefined {
  const index = indexOf(bytes, at);
  if (index !== previous.index + 1) return `expected index ${previous.index + 1}, found ${index}`;
  const term = termOf(bytes, at);
  if (term < previous.term) return `expected a term of at least ${previous.term} at index ${index}, found ${term}`;
  const offset = baseOffsetOf(bytes, at);
  if (offset !== previous.nextOffset)
    return `expected base offset ${previous.nextOffset} at index ${index}, found ${offset}`;
  const time = appendTimeOf(bytes, at);
  if (time < previous.appendTime)
    return `expected an append time of at least ${previous.appendTime} at index ${index}, found ${time}`;
  return undefined;
}
