import { Backoff, Queue, sleep } from '@commitlog/runtime';
import type { CommitlogError } from '../../errors.js';
import type { StoredBatch } from '../../read/stream.js';
import { Changes } from '../../waiting/changes.js';
import type { BatchSource, GroupWorld } from '../world.js';
import type { ReadTurn, ReadTurns } from './read-turns.js';

/** Memory for batches that were read and not processed yet. All logs of a consumer share it. */
export class ReadBudget {
  readonly #bytesMax: number;
  readonly #changes = new Changes();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get hasRoom(): boolean {
    return this.#bytes < this.#bytesMax;
  }

  /** @param bytes negative when a batch leaves the queue */
  add(bytes: number): void {
    this.#bytes += bytes;
    if (bytes < 0) this.#changes.notify();
  }

  /** Resolves when there may be room, or when `signal` is aborted. */
  async freed(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const aborted = (): void => this.#changes.notify();
    signal.addEventListener('abort', aborted, { once: true });
    await this.#changes.next();
    signal.removeEventListener('abort', aborted);
  }
}

/** Records that are missing: from `firstOffset` to before `nextOffset`. */
export interface Gap {
  readonly firstOffset: number;
  readonly nextOffset: number;
  /** Compaction has removed them, or they were aborted, so they do not count as skipped. */
  readonly isCompacted?: boolean;
}

export interface ReadAheadComponents {
  readonly world: Pick<GroupWorld, 'clock' | 'random' | 'read'>;
  readonly turns: ReadTurns;
  readonly budget: ReadBudget;
  /** There is a batch to take. */
  readonly onArrived: () => void;
  /** Retention or compaction has removed these records before they were read. */
  readonly onSkipped: (gap: Gap) => void;
  /** The log cannot be read at the moment. The next attempt follows after a delay. */
  readonly onError: (error: CommitlogError) => void;
}

/** Reads a log ahead of its handlers. */
export class ReadAhead {
  readonly #log: { readonly log: string; readonly logId: string };
  readonly #with: ReadAheadComponents;
  readonly #confirmations = new Changes();
  readonly #backoff: Backoff;
  readonly #queue = new Queue<StoredBatch>();
  #nextOffset: number;
  #source: BatchSource | undefined;
  /** Ends the current read. */
  #stop = new AbortController();
  #isOver = false;

  constructor(log: { readonly log: string; readonly logId: string }, offset: number, components: ReadAheadComponents) {
    this.#log = log;
    this.#with = components;
    this.#nextOffset = offset;
    this.#backoff = new Backoff(components.world.random);
    void this.#run();
  }

  /** The end of the log by the last response. */
  get endOffset(): number | undefined {
    return this.#source?.endOffset;
  }

  /** The offset after the batches and gaps that have arrived. */
  get nextOffset(): number {
    return this.#nextOffset;
  }

  /** The batch that {@link take} would return. */
  get first(): StoredBatch | undefined {
    return this.#queue.peek();
  }

  /** Each log may have one batch, so that a slow log does not stop the others. */
  get #isFull(): boolean {
    return this.#queue.length > 0 && !this.#with.budget.hasRoom;
  }

  /** The next batch, if there is one already. */
  take(): StoredBatch | undefined {
    const batch = this.#queue.shift();
    if (batch !== undefined) this.#with.budget.add(-batch.bytes.length);
    return batch;
  }

  /** Continues at another offset. */
  seek(offset: number): void {
    this.#clear();
    this.#nextOffset = offset;
    this.#stop.abort();
    this.#stop = new AbortController();
  }

  /** The cluster says that the consumer still has the log. */
  confirmed(): void {
    this.#confirmations.notify();
  }

  close(): void {
    this.#isOver = true;
    this.#clear();
    this.#stop.abort();
    this.#confirmations.notify();
  }

  #clear(): void {
    while (this.take() !== undefined);
  }

  async #run(): Promise<void> {
    const { turns, budget } = this.#with;
    while (!this.#isOver) {
      const { signal } = this.#stop;
      // Otherwise, each turn would add a batch.
      while (this.#isFull && !signal.aborted) await budget.freed(signal);
      const turn = await turns.take(signal);
      if (turn === undefined) continue;
      const failure = await this.#read(signal, turn).catch((error: CommitlogError) => error);
      turn.end();
      if (failure !== undefined && !signal.aborted) await this.#recover(failure, signal);
    }
  }

  /** @param signal aborted when the read must continue elsewhere, or not at all */
  async #read(signal: AbortSignal, turn: ReadTurn): Promise<undefined> {
    const { world, budget, onArrived } = this.#with;
    const { log, logId } = this.#log;
    this.#source = world.read(log, { logId, offset: this.#nextOffset, signal: turn.signal });
    for await (const batch of this.#source) {
      if (signal.aborted) return undefined;
      if (batch.bytes.length === 0) {
        this.#passTo(batch.nextOffset);
        continue;
      }
      this.#backoff.reset();
      this.#nextOffset = batch.nextOffset;
      this.#queue.push(batch);
      budget.add(batch.bytes.length);
      onArrived();
      turn.used();
      while (this.#isFull && !turn.signal.aborted) await budget.freed(turn.signal);
    }
    return undefined;
  }

  #passTo(nextOffset: number): void {
    const firstOffset = this.#nextOffset;
    this.#nextOffset = nextOffset;
    if (nextOffset > firstOffset) this.#with.onSkipped({ firstOffset, nextOffset, isCompacted: true });
  }

  async #recover(error: CommitlogError, signal: AbortSignal): Promise<void> {
    const { world, onSkipped, onError } = this.#with;
    const { start } = error;
    if (error.code === 'OFFSET_OUT_OF_RANGE' && start !== undefined && start > this.#nextOffset) {
      onSkipped({ firstOffset: this.#nextOffset, nextOffset: start });
      this.#nextOffset = start;
      return;
    }
    onError(error);
    if (error.code === 'LOG_NOT_FOUND' || error.logWentBack) {
      // The log was deleted or has another name now. A new one with its name is not this log: wait
      // for a confirmation that was requested after the failure. A recovery resets the cursor.
      for (let count = 0; count < 2 && !this.#isOver; count += 1) await this.#confirmations.next();
      return;
    }
    await sleep(this.#backoff.nextMs(), world.clock, signal);
  }
}
