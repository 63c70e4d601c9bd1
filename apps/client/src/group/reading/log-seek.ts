import type { LettersAhead } from '../dead-letters/letters-ahead.js';
import type { LogCursor } from './log-cursor.js';

/** What is left of a seek. */
export interface UnfinishedSeek {
  /** Where it continues. */
  readonly offset: number;
  /** Whether it has repeated some records. */
  readonly hasBegun: boolean;
}

/**
 * The last seek of a program in one log. It takes three steps, and the worker may have to give up
 * the log after each of them:
 *
 * 1. It is requested, and waits until no handler is running.
 * 2. It has begun: the worker reads from the new offset, but the cursor has not moved yet.
 * 3. It is reached: the cursor has moved. After a seek backwards, the worker repeats records.
 */
export class LogSeek {
  readonly #position: LogCursor;
  readonly #letters: LettersAhead;
  #requestedOffset: number | undefined;
  #unreachedOffset: number | undefined;
  /** The offsets that seeks repeat. The saved cursor may be at their end, and never moves back. */
  #repeated = { start: 0, end: 0 };

  constructor({ position, letters }: { readonly position: LogCursor; readonly letters: LettersAhead }) {
    this.#position = position;
    this.#letters = letters;
  }

  /** Whether a seek waits for the running handlers. */
  get isRequested(): boolean {
    return this.#requestedOffset !== undefined;
  }

  /** The part of the seek that a next owner would not do. */
  get unfinished(): UnfinishedSeek | undefined {
    const unreached = this.#requestedOffset ?? this.#unreachedOffset;
    if (unreached !== undefined) return { offset: unreached, hasBegun: false };
    const { start, end } = this.#repeated;
    const cursor = this.#position.offset;
    return cursor < end ? { offset: cursor, hasBegun: cursor > start } : undefined;
  }

  request(offset: number): void {
    this.#requestedOffset = offset;
  }

  /**
   * Call this when no handler is running.
   *
   * @returns the offset from which to read; `undefined` if no seek was requested
   */
  begin(): number | undefined {
    const offset = this.#requestedOffset;
    this.#requestedOffset = undefined;
    this.#unreachedOffset = offset ?? this.#unreachedOffset;
    return offset;
  }

  /**
   * Moves the cursor once the log is known to be long enough. An offset after the end must not
   * become the cursor: the group would skip the next records.
   */
  reach(endOffset: number | undefined): void {
    const offset = this.#unreachedOffset;
    const cursor = this.#position.offset;
    if (offset === undefined || offset > Math.max(cursor, endOffset ?? 0)) return;
    this.#letters.sought(cursor, offset);
    this.#repeated = { start: offset, end: Math.max(this.#repeated.end, cursor) };
    this.#position.offset = offset;
    this.#unreachedOffset = undefined;
  }
}
