import { baseOffsetOf } from '@commitlog/record';
import { childController } from '@commitlog/runtime';
import type { ArchiveReads, SliceOptions } from '../archive/archive-types.js';
import { noBucket, type ReplicatedLogError } from '../errors.js';
import type { LogState } from '../state/log-state.js';
import { endOffsetOf } from './data-slices.js';
import type { Read, Source, SourceSlices } from './read.js';
import type { ReadChecks } from './read-checks.js';

export interface ArchiveSourceComponents {
  readonly state: LogState;
  readonly objects?: ArchiveReads | undefined;
}

/**
 * The records before Raft's start that are in the bucket. Only the state says that records were
 * trimmed: a failure of the bucket must never look like that, because consumers would skip them.
 */
export class ArchiveSource implements Source {
  readonly #with: ArchiveSourceComponents;
  readonly #checks: ReadChecks;
  /** One for each read that waits for the bucket. */
  readonly #waits: Set<AbortController> = new Set();

  constructor(components: ArchiveSourceComponents, checks: ReadChecks) {
    this.#with = components;
    this.#checks = checks;
  }

  /** Reads up to the end that the archive has at the call. */
  async *slices(read: Read): SourceSlices {
    const [{ state }, checks] = [this.#with, this.#checks];
    const { start } = state;
    const { maxBytes, signal } = read.options;
    const options = { beforeOffset: read.wanted, beforeTime: read.unwanted.beforeTime, maxBytes };
    try {
      checks.requireUntrimmed(read);
      for await (const bytes of this.#download(options, signal)) {
        checks.requireUntrimmed(read);
        const firstOffset = Math.max(read.wanted, baseOffsetOf(bytes));
        const slice = checks.served({ bytes, firstOffset, nextOffset: endOffsetOf(bytes) }, read);
        if (slice !== undefined) yield read.pass(slice, state.isClosed ? state.applied.nextOffset : undefined);
        // The next object may have been deleted during a long pause, which is no damage.
        checks.requireUntrimmed(read);
      }
    } catch (error) {
      signal?.throwIfAborted();
      checks.requireUntrimmed(read);
      throw error;
    }
    read.continueAfter(start);
    return undefined;
  }

  /** The offset of the first batch that was appended at a time or later, or the archive's end. */
  async offsetAt(time: number, signal: AbortSignal | undefined): Promise<number> {
    const { state } = this.#with;
    const { start, firstOffset } = state;
    const options = { beforeOffset: firstOffset, beforeTime: time, maxBytes: 1 };
    try {
      for await (const bytes of this.#download(options, signal)) return baseOffsetOf(bytes);
      return start.nextOffset;
    } catch (error) {
      // The search may no longer need the object that has failed.
      if (state.firstOffset > firstOffset) return await this.offsetAt(time, signal);
      throw error;
    }
  }

  /** Ends the reads that wait for the bucket. */
  end(error: ReplicatedLogError): void {
    for (const wait of this.#waits) wait.abort(error);
  }

  async *#download(options: SliceOptions, signal: AbortSignal | undefined): AsyncGenerator<Buffer, void> {
    const { state, objects } = this.#with;
    this.#checks.requireOpen();
    if (objects === undefined) throw noBucket();
    const wait = childController(signal);
    this.#waits.add(wait);
    try {
      for await (const bytes of objects.slices(state.archive!, options, wait.signal)) {
        // A caller may drop a paused read without ending it.
        this.#waits.delete(wait);
        yield bytes;
        this.#checks.requireOpen();
        this.#waits.add(wait);
      }
    } finally {
      this.#waits.delete(wait);
      wait.abort();
    }
  }
}
