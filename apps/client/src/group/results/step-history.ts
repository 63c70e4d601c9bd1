import { countsOf } from '@commitlog/api/client';
import type { ResultSource, ResultStep } from '@commitlog/record';
import { type Result, type Route, type Share, WrittenResults } from './written-results.js';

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
  readonly written: WrittenResults = new WrittenResults();
  readonly #sources: ResultSource[] = [];
  #interrupted: InterruptedStep | undefined;
  /** The records that this owner has handled since the last one that it has skipped. */
  #handled = { firstOffset: 0, nextOffset: 0, checksum: 0, gapOffset: noGap };
  /** Covers the results of the interrupted step that this owner has computed again. */
  #repeatedChecksum = 0;
  /** Those results, while the count of that step is in doubt. */
  #doubted: readonly Result[] = [];
  /** Removed records that may have only some of their results. */
  #missing: InputRange[] = [];

  /** @param restored the offsets that a restore has found, because it keeps no producers */
  constructor(restored: readonly Share[]) {
    for (const share of restored) this.written.add(share);
  }

  /** Notes the last result of a partition. */
  add(partition: number, source: ResultSource): void {
    const { nextOffset, step } = source;
    this.written.add({ partition, count: step?.count, nextOffset });
    for (const end of step?.otherEnds ?? []) this.written.add({ partition, ...end });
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
  has(result: Result): boolean {
    return result.offset < this.doneOffset || this.written.has(result);
  }

  /** Whether a former owner may have written results for this record. */
  mayHave(offset: number): boolean {
    return offset < this.written.endOffset;
  }

  /** The input has no records in this range, so their results cannot be computed again. */
  missed(gap: InputRange): void {
    const firstOffset = Math.max(gap.firstOffset, this.doneOffset);
    const nextOffset = Math.min(gap.nextOffset, this.written.endOffset);
    if (firstOffset >= nextOffset) return;
    const merged = this.#missing.length < missingMax ? undefined : this.#missing.pop();
    this.#missing.push({ firstOffset: merged?.firstOffset ?? firstOffset, nextOffset });
  }

  /** Whether records before the end of a gap would be missing after {@link missed} with it. */
  hasMissing({ firstOffset, nextOffset }: InputRange): boolean {
    if (this.#missing.some((gap) => gap.firstOffset < nextOffset)) return true;
    return Math.max(firstOffset, this.doneOffset) < Math.min(nextOffset, this.written.endOffset);
  }

  /** The missed ranges since the last call whose records may have only some of their results. */
  takeMissing(): readonly InputRange[] {
    return this.#missing.splice(0);
  }

  /**
   * Results stored by an SDK before 0.5.0 name no count. The checksum of an interrupted step tells
   * the count, once all results are computed again. Call this before {@link compare}.
   *
   * @returns the results of this owner's earlier steps that were left out by a count too low
   */
  correctCount(nextOffset: number, results: readonly Result[]): readonly Result[] {
    const { written } = this;
    const step = this.#interrupted;
    if (step === undefined || step.count !== undefined || written.partitioning?.earlierCounts === undefined) return [];
    const earlier = this.#doubted;
    const all = [...earlier, ...results.filter(({ offset }) => offset < step.nextOffset)];
    this.#doubted = nextOffset < step.nextOffset ? all : [];
    if (nextOffset < step.nextOffset) return [];
    const count = countsOf(written.partitioning).find(
      (each) => each >= written.unnamedCount && checksumOf(written.routesOf(all, each)) === step.checksum,
    );
    if (count === undefined || count === written.unnamedCount) return [];
    const omitted = new Set(earlier.filter((result) => this.has(result)));
    written.raiseUnnamedCount(count);
    // After a count that is no multiple, a result may be there twice. `compare` reports that.
    if (!earlier.some((result) => this.has(result) && !omitted.has(result))) this.#interrupted = undefined;
    return [...omitted].filter((result) => !this.has(result));
  }

  /**
   * Notes the next step of this owner.
   *
   * @returns the interrupted step, if its results have other partitions now
   */
  compare(
    { firstOffset, nextOffset, gapOffset = noGap }: HandledRange,
    ownRoutes: readonly Route[],
  ): InputRange | undefined {
    const { written } = this;
    const step = this.#interrupted;
    const routes = step === undefined ? ownRoutes : written.routesOf(ownRoutes, step.count ?? written.unnamedCount);
    const before = this.#handled.nextOffset === firstOffset ? this.#handled : { firstOffset, checksum: 0, gapOffset };
    this.#handled = {
      firstOffset: before.firstOffset,
      nextOffset,
      checksum: checksumOf(routes, before.checksum),
      gapOffset: Math.min(before.gapOffset, gapOffset),
    };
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
