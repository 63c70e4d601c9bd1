import { LogError } from '@commitlog/log';
import { baseOffsetOf } from '@commitlog/record';
import { closed, damaged, ReplicatedLogError } from '../errors.js';
import type { LogState } from '../state/log-state.js';
import { type DataSlice, sliceFrom } from './data-slices.js';
import type { Read } from './read.js';

export interface ReadChecksComponents {
  readonly state: LogState;
  readonly reportDamage: () => void;
}

/** The rules that all sources share: what a read may return, and which error it gets otherwise. */
export class ReadChecks {
  /** Set once the member has stopped or failed, or the log was removed. */
  end: ReplicatedLogError | undefined;
  readonly #with: ReadChecksComponents;

  constructor(components: ReadChecksComponents) {
    this.#with = components;
  }

  requireOpen(): void {
    if (this.end !== undefined) throw this.end;
  }

  requireUntrimmed(read: Read): void {
    if (read.wanted < this.#with.state.firstOffset && this.mayHaveMissed(read)) throw this.outOfRange(read.wanted);
  }

  /**
   * Whether the read may want records before Raft's start. Append times never decrease, so none of
   * them is newer than that start.
   */
  mayHaveMissed({ wanted, unwanted }: Read): boolean {
    const { start } = this.#with.state;
    return wanted < start.nextOffset && start.appendTime >= unwanted.beforeTime;
  }

  /**
   * Removes the records before the log's start, which may be inside a batch. Readers take the first
   * record that they get for the start, so they cannot do that themselves.
   */
  served(slice: DataSlice, { wanted, options: { isUncut } }: Read): DataSlice | undefined {
    const { firstOffset, cutOffset = 0 } = this.#with.state;
    if (baseOffsetOf(slice.bytes) >= cutOffset) return slice;
    if (wanted < firstOffset) throw this.outOfRange(wanted);
    return isUncut ? slice : sliceFrom(firstOffset, slice);
  }

  /** Converts an error of the log. */
  translated(error: unknown, wanted: number): unknown {
    if (!(error instanceof LogError)) return error;
    const { state, reportDamage } = this.#with;
    if (error.code === 'closed') return this.end ?? closed();
    if (error.damage !== undefined) {
      // Report all damage, not only this batch: the segment is repaired as a whole, and the attempt
      // may have found more.
      reportDamage();
      return damaged(error.damage, error);
    }
    return error.code === 'out-of-range' && wanted < state.firstOffset ? this.outOfRange(wanted) : error;
  }

  outOfRange(requested: number): ReplicatedLogError {
    const { firstOffset, applied } = this.#with.state;
    const bounds = { first: firstOffset, end: applied.nextOffset };
    const message = `offset ${requested} is not in the log, which has ${bounds.first} to before ${bounds.end}`;
    return new ReplicatedLogError('out-of-range', message, { requested, ...bounds });
  }
}
