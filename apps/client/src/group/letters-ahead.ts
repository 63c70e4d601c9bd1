import type { groupsV1 } from '@commitlog/api/client';
import { letterChecksumOf, type RecordView } from '@commitlog/record';

/** The records after the cursor that former owners of a log have made dead letters. */
export class LettersAhead {
  /** By offset. `undefined` until the cluster has named them. */
  #checksums: ReadonlyMap<number, number> | undefined;
  /** The highest cursor from which the program has sought another offset. */
  #passedOffset = 0;

  constructor({ hasLettersAhead }: groupsV1.AssignedLog) {
    if (!hasLettersAhead) this.#checksums = new Map();
  }

  /** No handler may start before. */
  get isKnown(): boolean {
    return this.#checksums !== undefined;
  }

  found(records: readonly groupsV1.GivenUpRecord[]): void {
    this.#checksums = new Map(records.map(({ offset, checksum }) => [Number(offset), checksum]));
  }

  /** Whether a record must be skipped. Only a replay gives it to a handler again. */
  has(view: RecordView): boolean {
    const checksum = this.#checksums?.get(view.offset);
    return checksum !== undefined && !this.isRepeated(view.offset) && checksum === letterChecksumOf(view);
  }

  soughtFrom(cursor: number): void {
    this.#passedOffset = Math.max(this.#passedOffset, cursor);
  }

  /** Whether the program has asked for this record again. It may then get another letter. */
  isRepeated(offset: number): boolean {
    return offset < this.#passedOffset;
  }
}
