import type { Buffer } from 'node:buffer';
import {
  appendTimeOf,
  baseOffsetOf,
  compressBatch,
  countOf,
  isBlank,
  isCompressed,
  isStub,
  isTombstone,
  nextOffsetOf,
} from '@commitlog/record';
import {
  batchWithin,
  none,
  plainOf,
  type RecordPlace,
  RecordView,
  RecordWalk,
  stretchOf,
  stubOf,
} from '@commitlog/record/format';
import type { KeyTable } from './key-table.js';
import { batchOverheadBytes, emptyTally, type Tally } from './tally.js';

/** What decides on the records of one run, besides their keys. */
export interface SurvivalRules {
  /** Records before this offset were trimmed. */
  readonly firstOffset: number;
  /** The offset after the last record. */
  readonly endOffset: number;
  /** Records that were appended after this time stay. */
  readonly youngAfterMs: number;
  /** Tombstones before this offset have expired. */
  readonly expiredBefore: number;
  /** The offsets of those that stay nevertheless. */
  readonly needed?: ReadonlySet<number>;
  /** Tombstones before this offset have a mark. */
  readonly markedBefore: number;
  /** The last offset of each producer. A consumer group needs the source header there. */
  readonly pins: ReadonlySet<number>;
}

const recordsMax = 2 ** 32;

/**
 * Decides which records of a log survive a compaction. It sees all data batches in their order, in
 * one or more passes of `scan`. Records are numbered in that order. Then `copy` sees each piece
 * once, in any order. A blank has no numbers, and survives only as the last batch, which shows
 * readers the end of the log.
 */
export class Survivors {
  /** Results of the scan. Stubs do not count as records. */
  recordsBefore = 0;
  heldBack = 0;
  /** Whether a copy would remove a record, or give a tombstone its mark. */
  isWorthCopying = false;
  /** The first offset of the young records; the end if there are none. */
  youngOffset: number;

  /** Results of the copy. */
  recordsAfter = 0;
  tombstones = 0;
  /** One above the highest offset of a tombstone that has expired in this run. */
  purgedOffset = 0;

  readonly #rules: SurvivalRules;
  /** One bit for each record: whether a later one has the same key. */
  #replaced: Uint8Array = new Uint8Array(64);
  #firstYoung: number = Number.POSITIVE_INFINITY;
  #passes = 0;
  #ordinal = 0;
  /** One for each piece that has ended, and one for the next. */
  readonly #tallies: Tally[] = [emptyTally(0)];
  /** Sorted. The copy passes them in this order. */
  readonly #pins: Float64Array;
  #nextPin = 0;

  constructor(rules: SurvivalRules) {
    this.#rules = rules;
    this.youngOffset = rules.endOffset;
    this.#pins = Float64Array.from(rules.pins).sort();
  }

  /** Finds the records that those of a batch replace. */
  scan(batch: Buffer, keys: KeyTable): void {
    const isFirstPass = this.#passes === 0;
    if (isBlank(batch)) {
      if (isFirstPass) this.#countBlank(batch);
      return;
    }
    if (isFirstPass) this.#count(batch);
    const plain = plainOf(batch);
    const walk = new RecordWalk(plain);
    const tally = this.#tallies.at(-1)!;
    if (isFirstPass) {
      tally.plainBytes += plain.length;
      tally.savedBytesMax = Math.max(tally.savedBytesMax, plain.length - batch.length);
    }
    for (let at = walk.recordEnd; walk.next(); at = walk.recordEnd) {
      const ordinal = this.#ordinal;
      const bytes = batchOverheadBytes + walk.recordEnd - at;
      this.#ordinal += 1;
      if (isFirstPass) {
        tally.survivorBytes += bytes;
        if (walk.valueLength === 0) this.#noteEmpty(plain, walk, ordinal);
      }
      if (walk.keyLength === none) continue;
      const replaced = keys.replace(plain, walk.keyAt, walk.keyLength, ordinal, bytes);
      if (replaced >= 0) this.#replace(replaced, keys.replacedBytes);
    }
  }

  /**
   * Returns the batches that take the place of one: itself if all of its records survive. Iterate
   * to the end before the next call.
   */
  copy(batch: Buffer): Iterable<Buffer> {
    if (isBlank(batch)) return this.#isLast(batch) ? [batchWithin(batch, this.#rules.firstOffset)] : [];
    const first = this.#ordinal;
    this.#ordinal += countOf(batch);
    const isPinned = this.#hasPin(batch);
    if (isStub(batch)) return isPinned || nextOffsetOf(batch) === this.#rules.endOffset ? [batch] : [];
    return !isPinned && this.#areAllGone(first, this.#ordinal) ? [] : this.#sift(batch, first, isPinned);
  }

  tallyOf(piece: number): Readonly<Tally> {
    return this.#tallies[piece]!;
  }

  /** Lets the copy continue with another piece than the next one. */
  seek(piece: number): void {
    this.#ordinal = this.tallyOf(piece).firstOrdinal;
    this.#nextPin = 0;
  }

  /** @throws Error if the piece has another number of records than in the first pass */
  endPiece(piece: number): void {
    if (this.#passes === 0) this.#tallies.push(emptyTally(this.#ordinal));
    const expected = this.tallyOf(piece + 1).firstOrdinal;
    if (this.#ordinal !== expected) {
      throw new Error(`expected ${expected} records in each pass over a part of the log, found ${this.#ordinal}`);
    }
  }

  endPass(): void {
    this.#passes += 1;
    this.#ordinal = 0;
  }

  #count(batch: Buffer): void {
    const records = this.#ordinal + countOf(batch);
    if (records > recordsMax) throw new Error('a compaction takes at most 2^32 records: trim the log first');
    if (records > 8 * this.#replaced.length) {
      const replaced = new Uint8Array(Math.ceil(records / 4));
      replaced.set(this.#replaced);
      this.#replaced = replaced;
    }
    if (!isStub(batch)) this.recordsBefore += countOf(batch);
    else if (!this.#rules.pins.has(baseOffsetOf(batch))) this.isWorthCopying = true;
    // Append times never decrease, so all later records are young too.
    if (this.#ordinal < this.#firstYoung && appendTimeOf(batch) > this.#rules.youngAfterMs) {
      this.#firstYoung = this.#ordinal;
      this.youngOffset = baseOffsetOf(batch);
    }
  }

  #countBlank(blank: Buffer): void {
    const tally = this.#tallies.at(-1)!;
    tally.plainBytes += blank.length;
    if (this.#isLast(blank)) tally.survivorBytes += blank.length;
    else {
      tally.replacedBytes += blank.length;
      this.isWorthCopying = true;
    }
  }

  #isLast(batch: Buffer): boolean {
    return nextOffsetOf(batch) === this.#rules.endOffset;
  }

  #noteEmpty(plain: Buffer, walk: RecordWalk, ordinal: number): void {
    if (this.isWorthCopying || ordinal >= this.#firstYoung || !isTombstoneAt(plain, walk)) return;
    this.isWorthCopying = walk.offset >= this.#rules.markedBefore || this.#isExpired(walk.offset);
  }

  #replace(ordinal: number, bytes: number): void {
    // An earlier pass has found it, before its table was full.
    if (this.#isReplaced(ordinal)) return;
    this.#replaced[ordinal >>> 3]! |= 1 << (ordinal & 7);
    if (ordinal >= this.#firstYoung) {
      this.heldBack += 1;
      return;
    }
    const piece = this.#pieceWith(ordinal);
    const tally = this.#tallies[piece]!;
    const end = Math.min(this.#tallies[piece + 1]?.firstOrdinal ?? this.#ordinal, this.#firstYoung);
    tally.survivorBytes -= bytes;
    tally.replacedBytes += bytes - batchOverheadBytes;
    // The record begins a gap, extends one, or joins two.
    if (ordinal === tally.firstOrdinal || !this.#isReplaced(ordinal - 1)) tally.gaps += 1;
    if (ordinal + 1 < end && this.#isReplaced(ordinal + 1)) tally.gaps -= 1;
    this.isWorthCopying = true;
  }

  #pieceWith(ordinal: number): number {
    let low = 0;
    for (let high = this.#tallies.length - 1; low < high;) {
      const middle = (low + high + 1) >>> 1;
      if (this.#tallies[middle]!.firstOrdinal <= ordinal) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  *#sift(batch: Buffer, first: number, isPinned: boolean): Generator<Buffer, void, undefined> {
    const plain = plainOf(batch);
    const walk = new RecordWalk(plain);
    const stretch = (begun: RecordPlace, end: RecordPlace): Buffer => {
      if (end.offset - begun.offset === countOf(batch)) return batch;
      return isCompressed(batch) ? compressBatch(stretchOf(plain, begun, end)) : stretchOf(plain, begun, end);
    };
    let begun: RecordPlace | undefined;
    for (let ordinal = first, at = walk.recordEnd; walk.next(); ordinal += 1, at = walk.recordEnd) {
      const { offset } = walk;
      if (this.#keeps(plain, walk, ordinal)) {
        begun ??= { at, offset };
        continue;
      }
      if (begun !== undefined) yield stretch(begun, { at, offset });
      begun = undefined;
      const stub = isPinned && this.#rules.pins.has(offset) && stubOf(plain, new RecordView(plain, walk));
      if (stub) yield stub;
    }
    if (begun !== undefined) yield stretch(begun, { at: walk.recordEnd, offset: nextOffsetOf(batch) });
  }

  /** Decides on a record, and counts it. */
  #keeps(plain: Buffer, walk: RecordWalk, ordinal: number): boolean {
    const isOld = ordinal < this.#firstYoung;
    if (walk.offset < this.#rules.firstOffset || (isOld && this.#isReplaced(ordinal))) return false;
    if (isTombstoneAt(plain, walk)) {
      if (isOld && this.#isExpired(walk.offset)) {
        this.purgedOffset = Math.max(this.purgedOffset, walk.offset + 1);
        return false;
      }
      this.tombstones += 1;
    }
    this.recordsAfter += 1;
    return true;
  }

  /** The last record always stays. Otherwise readers would never reach the log's end. */
  #isExpired(offset: number): boolean {
    return offset < this.#rules.expiredBefore && offset < this.#rules.endOffset - 1 && !this.#rules.needed?.has(offset);
  }

  #isReplaced(ordinal: number): boolean {
    return (this.#replaced[ordinal >>> 3]! & (1 << (ordinal & 7))) !== 0;
  }

  #areAllGone(first: number, end: number): boolean {
    for (let ordinal = first; ordinal < end; ordinal += 1) if (!this.#isReplaced(ordinal)) return false;
    return end <= this.#firstYoung;
  }

  #hasPin(batch: Buffer): boolean {
    const pins = this.#pins;
    while (this.#nextPin < pins.length && pins[this.#nextPin]! < baseOffsetOf(batch)) this.#nextPin += 1;
    return this.#nextPin < pins.length && pins[this.#nextPin]! < nextOffsetOf(batch);
  }
}

function isTombstoneAt(plain: Buffer, walk: RecordWalk): boolean {
  if (walk.valueLength > 0 || walk.headerCount === 0 || walk.keyLength === none) return false;
  return isTombstone(new RecordView(plain, walk));
}
