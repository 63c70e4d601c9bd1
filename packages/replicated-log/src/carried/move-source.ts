import type { Buffer } from 'node:buffer';
import { LogError, type LogPosition } from '@commitlog/log';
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

/** Consecutive batches of a log that still takes appends, and its start when they were read. */
interface MoveStep {
  readonly start: LogPosition;
  readonly batches: readonly Buffer[];
}

/** The batches of one part that no step has taken yet, and the steps that they need. */
interface RangeLeft {
  readonly count: number;
  readonly steps: number;
}

interface MoveSourceComponents {
  readonly carried: CarriedLogState;
  readonly log: CarriedBatches;
  readonly group: Pick<RaftGroup, 'status'>;
  readonly signal: AbortSignal;
}

/** Maximum size of the batches that `prepare` keeps in memory. */
const preparedBytesMax = 16 * 1024 * 1024;
/** Number of parts that are read at the same time. On a busy node, each read waits for its turn. */
const readingMax = 8;
/** Each part costs a read, however small it is. */
const partsPerStep = 128;

/**
 * Reads a log before it is frozen. Its batches may be spread over much of the group's log, and
 * appends should not wait while they are searched.
 */
export class MoveSource implements MovedLog {
  readonly #with: MoveSourceComponents;
  readonly #prepared: Buffer[] = [];
  /** The last batch that `takeStep` has returned. */
  #taken: Index = 0;

  constructor(components: MoveSourceComponents) {
    this.#with = components;
  }

  /** For a caller that writes nothing before the log is frozen. */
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

  get start(): LogPosition {
    return this.#with.carried.state.start;
  }

  /** The estimated number of steps up to the present end of the log, as a fraction. */
  stepsLeft(stepBytes: number): number {
    let sum = 0;
    for (const { steps } of this.#rangesLeft(stepBytes)) sum += steps;
    return sum;
  }

  /** Reads about `stepBytes` of the next batches. `frozen` leaves them out. */
  async takeStep(stepBytes: number): Promise<MoveStep> {
    const { start } = this;
    const first = this.#next;
    const read: Buffer[] = [];
    try {
      for await (const batch of this.#read(first, this.#endOfStep(stepBytes))) read.push(batch);
    } catch (error) {
      // After a trim, the next step begins at the new start.
      const isTrimmed = error instanceof LogError && error.code === 'out-of-range' && this.start.index >= first;
      if (!isTrimmed) throw error;
    }
    this.#taken = first + read.length - 1;
    return { start, batches: read };
  }

  frozen(): FrozenLog {
    const { carried, group } = this.#with;
    if (carried.stage !== 'frozen') throw new Error(`expected a frozen log, and "${carried.id}" is ${carried.stage}`);
    const state = decodeState(carried.state.encode());
    return { state, batches: this.#batches(this.#next, state.applied.index), term: group.status.term };
  }

  get #next(): Index {
    return Math.max(this.#taken, this.start.index) + 1;
  }

  #endOfStep(stepBytes: number): Index {
    let [last, room] = [this.#next - 1, 1];
    for (const { count, steps } of this.#rangesLeft(stepBytes)) {
      if (steps >= room) return last + Math.ceil(count * (room / steps));
      last += count;
      room -= steps;
    }
    return last;
  }

  *#rangesLeft(stepBytes: number): Generator<RangeLeft, void, undefined> {
    const { carried } = this.#with;
    const taken = this.#next - 1;
    for (let part = carried.partOf(taken + 1); part !== undefined; part = carried.partOf(part.end.index + 1)) {
      const { base, end, bytes } = part;
      const count = end.index - Math.max(base.index, taken);
      const bytesLeft = (bytes * count) / (end.index - base.index);
      yield { count, steps: Math.max(bytesLeft / stepBytes, 1 / partsPerStep) };
    }
  }

  async *#batches(first: Index, last: Index): AsyncGenerator<Buffer, void, undefined> {
    // The log may have been trimmed since.
    const prepared = this.#prepared.splice(0).filter((batch) => indexOf(batch) >= first);
    yield* prepared;
    yield* this.#read(first + prepared.length, last);
  }

  async *#read(first: Index, last: Index): AsyncGenerator<Buffer, void, undefined> {
    for (let next = first; next <= last;) {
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
