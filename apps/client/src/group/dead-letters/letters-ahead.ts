import type { groupsV1 } from '@commitlog/api/client';
import { letterChecksumOf, type RecordView } from '@commitlog/record';
import type { FoundLetters } from './letter-search.js';

/**
 * The dead letters of records after the cursor. If a former owner has left one there, the record is
 * skipped. After a reset or a seek, the record is handled again, which supersedes its letter.
 */
export class LettersAhead {
  /** The first record whose pending letters are wanted, until the cluster has named them. */
  repeatedFrom: number | undefined;
  /** Called when {@link isKnown} has become false. */
  onUnknown: (() => void) | undefined;
  readonly #isReplay: boolean;
  /** By the offsets of their records, as the next two. `undefined` until they are named. */
  #skipped: ReadonlyMap<number, groupsV1.GivenUpRecord> | undefined;
  readonly #repeated = new Map<number, readonly groupsV1.GivenUpRecord[]>();
  /** Their records are in process. They are superseded when these are finished. */
  readonly #begun = new Map<number, readonly groupsV1.GivenUpRecord[]>();
  /** What the cluster has not saved yet. */
  #superseded: groupsV1.SupersededLetters = { lettersId: '', recovery: '', ranges: [] };
  #reportedRanges = 0;
  /** The highest cursor from which the program has sought another offset. */
  #passedOffset = 0;
  /** The letters of repeated records from this offset on need another search. */
  #searchedUntil = Number.POSITIVE_INFINITY;
  /** Records before this offset may have got letters since they were searched for. */
  #writtenUntil = 0;

  constructor({ hasLettersAhead, isRepeating, cursor, replay }: groupsV1.AssignedLog) {
    if (!hasLettersAhead) this.#skipped = new Map();
    this.#isReplay = replay !== undefined;
    if (isRepeating && !this.#isReplay) this.repeatedFrom = Number(cursor);
  }

  /** No further batch may start before. */
  get isKnown(): boolean {
    return this.knowsSkipped && this.repeatedFrom === undefined;
  }

  get knowsSkipped(): boolean {
    return this.#skipped !== undefined;
  }

  /** @param repeatedFrom as in the request */
  found({ records, repeated, untilOffset }: FoundLetters, repeatedFrom: number | undefined): void {
    this.#skipped ??= new Map(records.map((letter) => [Number(letter.offset), letter]));
    if (repeatedFrom !== this.repeatedFrom) return;
    this.repeatedFrom = undefined;
    this.#searchedUntil = untilOffset ?? Number.POSITIVE_INFINITY;
    if (repeated === undefined) return;
    const { lettersId, recovery } = repeated;
    if (lettersId !== this.#superseded.lettersId || recovery !== this.#superseded.recovery) {
      this.#superseded = { lettersId, recovery, ranges: [] };
      this.#reportedRanges = 0;
      this.#repeated.clear();
      this.#begun.clear();
    }
    for (const letter of repeated.records) {
      const offset = Number(letter.offset);
      this.#repeated.set(offset, [...(this.#repeated.get(offset) ?? []), letter]);
    }
  }

  /** Whether the letters of the records before `nextOffset` are known. If not, asks for them. */
  prepare(cursor: number, nextOffset: number): boolean {
    if (this.isKnown && nextOffset > this.#searchedUntil) {
      for (const offset of this.#repeated.keys()) if (offset < cursor) this.#repeated.delete(offset);
      this.#searchFrom(Math.max(cursor, this.#searchedUntil));
    }
    return this.isKnown;
  }

  /** Whether a record must be skipped. Call this before each record is handled. */
  has(view: RecordView): boolean {
    const { offset } = view;
    const repeated = this.#repeated.get(offset);
    const skipped = this.isRepeated(offset) ? undefined : this.#skipped?.get(offset);
    if (repeated === undefined && skipped === undefined) return false;
    const checksum = letterChecksumOf(view);
    const own = repeated?.filter((letter) => letter.checksum === checksum);
    if (own !== undefined) this.#begun.set(offset, own);
    if (skipped?.checksum !== checksum) return false;
    this.written(offset, skipped.letterOffset);
    return true;
  }

  /** A record has this letter now, which supersedes only older ones. */
  written(offset: number, letterOffset: bigint): void {
    this.#writtenUntil = Math.max(this.#writtenUntil, offset + 1);
    const older = this.#begun.get(offset)?.filter((letter) => letter.letterOffset < letterOffset);
    if (older !== undefined) this.#begun.set(offset, older);
  }

  /** Call this when no handler is running. */
  sought(cursor: number, offset: number): void {
    this.#passedOffset = Math.max(this.#passedOffset, cursor);
    this.#passed(cursor);
    this.#begun.clear();
    // Concurrent handlers write letters ahead of the cursor.
    if (offset >= Math.max(cursor, this.#writtenUntil) || this.#isReplay) return;
    this.#writtenUntil = 0;
    this.#repeated.clear();
    this.#searchFrom(offset);
  }

  #searchFrom(offset: number): void {
    const { isKnown } = this;
    this.repeatedFrom = offset;
    if (isKnown) this.onUnknown?.();
  }

  /** Whether the program has asked for this record again. */
  isRepeated(offset: number): boolean {
    return offset < this.#passedOffset;
  }

  /** The superseded letters for the next call to the cluster. */
  report(cursor: number): Pick<groupsV1.HeldLog, 'superseded'> {
    this.#passed(cursor);
    const { ranges } = this.#superseded;
    this.#reportedRanges = ranges.length;
    return ranges.length === 0 ? {} : { superseded: { ...this.#superseded, ranges: [...ranges] } };
  }

  /** The cluster has the last report. */
  saved(): void {
    this.#superseded.ranges.splice(0, this.#reportedRanges);
    this.#reportedRanges = 0;
  }

  /** A record is finished. The cursor may not pass it before another owner has the log. */
  finished(offset: number): void {
    const letters = this.#begun.get(offset);
    if (letters === undefined) return;
    this.#begun.delete(offset);
    this.#repeated.delete(offset);
    for (const { letterOffset, othersBefore } of letters) {
      this.#superseded.ranges.push({ firstOffset: letterOffset - othersBefore, nextOffset: letterOffset + 1n });
    }
  }

  /** A record waits for another attempt. If a trim removes it first, its letters stay pending. */
  unfinished(offset: number): void {
    this.#begun.delete(offset);
  }

  #passed(cursor: number): void {
    for (const offset of this.#begun.keys()) if (offset < cursor) this.finished(offset);
  }
}
