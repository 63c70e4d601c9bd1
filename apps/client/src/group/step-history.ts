import type { ResultSource, ResultStep } from '@commitlog/record';

/** Input offsets from `firstOffset` to before `nextOffset`. */
export interface InputRange {
  readonly firstOffset: number;
  readonly nextOffset: number;
}

/** The input of a step. */
export interface HandledRange extends InputRange {
  /** The first offset in it without a record, for example after compaction. */
  readonly gapOffset?: number;
}

/** Where a result goes. */
export interface Route {
  /** Offset of its input record. */
  readonly offset: number;
  readonly partition: number;
}

/** A step that has reached only some of its partitions. */
type InterruptedStep = InputRange & ResultStep;

const noGap = Number.POSITIVE_INFINITY;
/** Number of missing ranges that are kept apart. The last one also covers all further ones. */
const missingMax = 100;

/**
 * What the former owners of an input log have written, according to the last result in each
 * partition. Also checks that a handler that runs again chooses the same partitions.
 */
export class StepHistory {
  /** All partitions have the results of the input before this offset. */
  doneOffset = 0;
  /** For each partition, the input offset up to which it has its results. */
  readonly #nextOffsets: number[];
  /** The highest of them. */
  #endOffset: number;
  readonly #sources: ResultSource[] = [];
  #interrupted: InterruptedStep | undefined;
  /** The records that this owner has handled since the last one that it has skipped. */
  #handled = { firstOffset: 0, nextOffset: 0, checksum: 0, gapOffset: noGap };
  /** Covers the results of the interrupted step that this owner has computed again. */
  #repeatedChecksum = 0;
  /** Removed records that may have only some of their results. */
  #missing: InputRange[] = [];

  /** @param restored the offsets that a restore has found, because it keeps no producers */
  constructor(restored: readonly number[]) {
    this.#nextOffsets = [...restored];
    this.#endOffset = Math.max(0, ...restored);
  }

  /** No former owner is known to have written results from this offset on. */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** Notes the last result of a partition. */
  add(partition: number, source: ResultSource): void {
    this.#nextOffsets[partition] = Math.max(source.nextOffset, this.#nextOffsets[partition] ?? 0);
    this.#endOffset = Math.max(source.nextOffset, this.#endOffset);
    this.#sources.push(source);
  }

  /** Whether a partition is known to have results for this offset or a later one. */
  reaches(offset: number): boolean {
    return this.#sources.some(({ nextOffset }) => nextOffset > offset);
  }

  /** Finds the last step. Call this once all partitions were added. */
  conclude(): void {
    const sources = this.#sources;
    if (sources.length === 0) return;
    const { nextOffset, step } = sources.reduce((one, other) => (other.nextOffset > one.nextOffset ? other : one));
    const reached = sources.filter((each) => each.nextOffset === nextOffset && each.step?.checksum === step?.checksum);
    if (step === undefined || reached.length === step.partitions) {
      this.doneOffset = nextOffset;
      return;
    }
    // A step begins only when the one before it is in all of its partitions.
    this.doneOffset = Math.max(...sources.map((each) => each.step?.firstOffset ?? 0));
    this.#interrupted = { ...step, nextOffset };
  }

  /** Whether a former owner has written this result. */
  has({ offset, partition }: Route): boolean {
    return offset < this.doneOffset || offset < (this.#nextOffsets[partition] ?? 0);
  }

  /** Whether a former owner may have written results for this record. */
  mayHave(offset: number): boolean {
    return offset < this.#endOffset;
  }

  /** The input has no records in this range, so their results cannot be computed again. */
  missed(gap: InputRange): void {
    const firstOffset = Math.max(gap.firstOffset, this.doneOffset);
    const nextOffset = Math.min(gap.nextOffset, this.#endOffset);
    if (firstOffset >= nextOffset) return;
    const merged = this.#missing.length < missingMax ? undefined : this.#missing.pop();
    this.#missing.push({ firstOffset: merged?.firstOffset ?? firstOffset, nextOffset });
  }

  /** Whether records before the end of a gap would be missing after {@link missed} with it. */
  hasMissing({ firstOffset, nextOffset }: InputRange): boolean {
    if (this.#missing.some((gap) => gap.firstOffset < nextOffset)) return true;
    return Math.max(firstOffset, this.doneOffset) < Math.min(nextOffset, this.#endOffset);
  }

  /** The missed ranges since the last call whose records may have only some of their results. */
  takeMissing(): readonly InputRange[] {
    return this.#missing.splice(0);
  }

  /**
   * Notes the next step of this owner.
   *
   * @returns the interrupted step, if its results have other partitions now
   */
  compare(
    { firstOffset, nextOffset, gapOffset = noGap }: HandledRange,
    routes: readonly Route[],
  ): InputRange | undefined {
    const before = this.#handled.nextOffset === firstOffset ? this.#handled : { firstOffset, checksum: 0, gapOffset };
    this.#handled = {
      firstOffset: before.firstOffset,
      nextOffset,
      checksum: checksumOf(routes, before.checksum),
      gapOffset: Math.min(before.gapOffset, gapOffset),
    };
    const step = this.#interrupted;
    if (step === undefined) return undefined;
    const repeated = routes.filter(({ offset }) => offset < step.nextOffset);
    this.#repeatedChecksum = checksumOf(repeated, this.#repeatedChecksum);
    if (nextOffset < step.nextOffset) return undefined;
    // The former owner had the same gaps.
    if (this.#repeatedChecksum === step.checksum) {
      this.#missing = this.#missing.filter((gap) => gap.nextOffset > step.nextOffset);
    }
    this.#interrupted = undefined;
    // The checksum covers the whole step, also records that were removed since.
    if (before.firstOffset !== step.firstOffset || this.#handled.gapOffset < step.nextOffset) return undefined;
    // The step was found only afterwards, so it has a partition that this owner did not choose.
    if (firstOffset >= step.nextOffset) return step;
    return checksumOf(repeated, before.checksum) === step.checksum ? undefined : step;
  }
}

/** A sum of hashes, so that it can be computed in parts. Results store it: it must not change. */
export function checksumOf(routes: readonly Route[], initial = 0): number {
  return routes.reduce((sum, { offset, partition }) => (sum + mixed(mixed(offset) + partition + 1)) >>> 0, initial);
}

/** The finalizer of MurmurHash3. */
function mixed(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
