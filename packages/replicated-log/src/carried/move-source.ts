import type { Buffer } from 'node:buffer';
import type { Index, RaftGroup, Term } from '@commitlog/raft';
import { batchBytesMaxLargest, batches, indexOf } from '@commitlog/record';
import { type DerivedState, decodeState } from '../state/derived-state.js';
import type { CarriedBatches } from './carried-batches.js';
import type { CarriedLogState } from './carried-logs.js';

/** A carried log on its way to a group of its own. */
export interface MovedLog {
  /**
   * The content of the log, which is the same on all members.
   *
   * @throws an error if this member does not know yet that the log is frozen, or has released it
   */
  frozen(): FrozenLog;
}

export interface FrozenLog {
  readonly state: DerivedState;
  /** All batches after the log's start, also those without records. */
  readonly batches: AsyncIterable<Buffer>;
  /** The highest term that clients have seen in the old group, as far as this member knows. */
  readonly term: Term;
}

interface MoveSourceComponents {
  readonly carried: CarriedLogState;
  readonly log: CarriedBatches;
  readonly group: Pick<RaftGroup, 'status'>;
  readonly signal: AbortSignal;
}

/** Maximum size of the batches that are read in advance. */
const preparedBytesMax = 16 * 1024 * 1024;
/** Number of parts that are read at the same time. On a busy node, each read waits for its turn. */
const readingMax = 8;

/**
 * Reads a log before it is frozen. Its batches may be spread over much of the group's log, and
 * appends should not wait while they are searched.
 */
export class MoveSource implements MovedLog {
  readonly #with: MoveSourceComponents;
  readonly #prepared: Buffer[] = [];

  private constructor(components: MoveSourceComponents) {
    this.#with = components;
  }

  static async prepare(components: MoveSourceComponents): Promise<MoveSource> {
    const source = new MoveSource(components);
    const { start, applied } = components.carried.state;
    let bytes = 0;
    for await (const batch of source.#read(start.index + 1, applied.index)) {
      source.#prepared.push(batch);
      bytes += batch.length;
      if (bytes >= preparedBytesMax) break;
    }
    return source;
  }

  frozen(): FrozenLog {
    const { carried, group } = this.#with;
    if (carried.stage !== 'frozen') throw new Error(`expected a frozen log, and "${carried.id}" is ${carried.stage}`);
    const state = decodeState(carried.state.encode());
    return { state, batches: this.#batches(state.start.index + 1, state.applied.index), term: group.status.term };
  }

  async *#batches(first: Index, last: Index): AsyncGenerator<Buffer, void, undefined> {
    // The log may have been trimmed since.
    const prepared = this.#prepared.splice(0).filter((batch) => indexOf(batch) >= first);
    yield* prepared;
    yield* this.#read(first + prepared.length, last);
  }

  async *#read(first: Index, last: Index): AsyncGenerator<Buffer, void, undefined> {
    for (let next = first; next <= last; ) {
      const reads: Promise<Buffer[]>[] = [];
      while (next <= last && reads.length < readingMax) {
        const end = Math.min(this.#with.carried.partOf(next)?.end.index ?? last, last);
        reads.push(this.#readPart(next, end));
        next = end + 1;
      }
      yield* (await Promise.all(reads)).flat();
    }
  }

  async #readPart(first: Index, last: Index): Promise<Buffer[]> {
    const { log, signal } = this.#with;
    const read: Buffer[] = [];
    for await (const { bytes } of log.slices({ from: { index: first }, throughIndex: last, signal })) {
      for (const batch of batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) read.push(batch);
    }
    return read;
  }
}
