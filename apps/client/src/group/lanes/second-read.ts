import type { Clock, Timer } from '@commitlog/runtime';
import type { StoredBatch } from '../../read/stream.js';
import { type ReadAhead, type ReadAheadComponents, ReadBudget } from '../reading/read-ahead.js';
import type { Lanes } from './lanes.js';

export interface SecondReadComponents {
  readonly clock: Clock;
  readonly lanes: Lanes;
  /** Begins another read of the log. */
  readonly open: (offset: number, how: Pick<ReadAheadComponents, 'budget' | 'onArrived' | 'onSkipped'>) => ReadAhead;
  /** Lanes may have got records, or have ended. */
  readonly onRefilled: () => void;
  /** Retention has removed at most this many unfinished records. */
  readonly onSkipped: (count: number) => void;
}

/** Size of the batches that are divided among the lanes at once. */
const stepBytes = 256 * 1024;
/** After this many steps, lanes at other offsets get their turn. */
const stepsPerTurn = 16;
/**
 * Once no lane lacks a record, retries wait for the next read: this long for each lane, up to a
 * limit. Otherwise each of thousands of failing keys would read and decode a batch of its own.
 */
const restMs = { perLane: 1, max: 1000 };

/**
 * Fetches the records that lanes have dropped, or that a former owner has left. One pass serves all
 * lanes whose missing records it reaches.
 */
export class SecondRead {
  readonly #with: SecondReadComponents;
  #read: ReadAhead | undefined;
  /** Where the next step begins. */
  #offset = 0;
  #stepsLeft = 0;
  #turns = 0;
  #nextStep: Timer | undefined;
  #rest: Timer | undefined;

  constructor(components: SecondReadComponents) {
    this.#with = components;
  }

  /** Call this when lanes have changed. */
  check(): void {
    const { clock, lanes } = this.#with;
    if (!lanes.needsSecondRead) return;
    if (this.#rest !== undefined && lanes.empty.values().every(({ hasRetry }) => hasRetry)) return;
    // The delay also lets the batches of a response arrive together.
    this.#nextStep ??= clock.after(0, () => {
      this.#nextStep = undefined;
      this.#step();
    });
  }

  /** The cluster says that the consumer still has the log. */
  confirmed(): void {
    this.#read?.confirmed();
    this.#closeIfUnused();
  }

  close(): void {
    this.#nextStep?.cancel();
    this.#nextStep = undefined;
    this.#rest?.cancel();
    this.#endRead();
  }

  #step(): void {
    const { lanes, onRefilled } = this.#with;
    if (!this.#continuesTurn) this.#beginTurn();
    const read = this.#read;
    if (read === undefined || read.nextOffset === this.#offset) return;
    const batches: StoredBatch[] = [];
    for (let batch = read.take(); batch !== undefined; batch = read.take()) batches.push(batch);
    lanes.refill(this.#offset, read.nextOffset, batches);
    this.#offset = read.nextOffset;
    this.#stepsLeft -= 1;
    this.#closeIfUnused();
    if (lanes.empty.size === 0) this.#beginRest();
    onRefilled();
  }

  #beginRest(): void {
    const { clock, lanes } = this.#with;
    this.#rest ??= clock.after(Math.min(restMs.perLane * lanes.all.length, restMs.max), () => {
      this.#rest = undefined;
      this.check();
    });
  }

  /** Moving the read is expensive, so it first fetches some records in advance. */
  get #continuesTurn(): boolean {
    const { lanes } = this.#with;
    const served = this.#stepsLeft > 0 ? lanes.missingIn(this.#offset, this.#offset + 1) : [];
    return served.some(({ state }) => state === 'empty' || lanes.hasSpareMemory);
  }

  /** Serving the lowest offset joins lanes in one pass. Every other turn prevents starvation. */
  #beginTurn(): void {
    const { lanes, open, onRefilled, onSkipped } = this.#with;
    const [longestWaiting] = lanes.empty;
    if (longestWaiting === undefined) return;
    const { offset } = this.#turns % 2 === 0 ? lanes.all.find(({ state }) => state === 'empty')! : longestWaiting;
    if (offset !== this.#offset) this.#endRead();
    this.#turns += 1;
    this.#stepsLeft = stepsPerTurn;
    this.#offset = offset;
    this.#read ??= open(offset, {
      budget: new ReadBudget(stepBytes),
      onArrived: onRefilled,
      onSkipped: ({ nextOffset, isCompacted }) => {
        if (!isCompacted) onSkipped(lanes.trimmedTo(nextOffset));
        onRefilled();
      },
    });
  }

  #closeIfUnused(): void {
    if (this.#read && this.#with.lanes.missingIn(this.#offset, this.#offset + 1).length === 0) this.#endRead();
  }

  #endRead(): void {
    this.#read?.close();
    this.#read = undefined;
    this.#stepsLeft = 0;
  }
}
