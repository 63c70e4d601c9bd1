import type { groupsV1 } from '@commitlog/api/client';
import type { Clock } from '@commitlog/runtime';
import type { StoredBatch } from '../../read/stream.js';
import type { LettersAhead } from '../dead-letters/letters-ahead.js';
import type { Processor } from '../processor.js';
import type { ProgressSaves } from '../progress/progress-saves.js';
import { type Retries, timerMsOf } from '../progress/retries.js';
import type { LogCursor } from './log-cursor.js';
import type { ReadAhead, ReadAheadComponents, ReadBudget } from './read-ahead.js';
import type { ReplayReading } from './replay-reading.js';

/** What a feed needs of its `LogWorker`. */
export interface FedWorker {
  readonly assigned: groupsV1.AssignedLog;
  readonly cursor: number;
  readonly isStopping: boolean;
  readonly letters: LettersAhead;
  readonly position: LogCursor;
  readonly recovery: { process(batch: StoredBatch, processor: Processor): Promise<void> } | undefined;
  readonly retries: Retries;
  readonly saves: ProgressSaves;
  changed(): Promise<void>;
  openRead(offset: number, how: Pick<ReadAheadComponents, 'budget' | 'onArrived' | 'onSkipped'>): ReadAhead;
  processed(offset: number): void;
  touch(): void;
  waitWhile(leftMs: () => number): Promise<void>;
}

export interface BatchFeedInit {
  /** How long after its append a batch is due. */
  readonly delayMs: number;
  readonly hasLanes: boolean;
}

export interface BatchFeedComponents {
  readonly clock: Clock;
  readonly budget: ReadBudget;
  readonly processor: Processor;
  readonly replay: ReplayReading | undefined;
  /** A batch has arrived while the feed was idle. */
  readonly onWoken: () => void;
}

/** Reads a worker's log, and gives each batch to the processor once it is due. */
export class BatchFeed {
  readonly ahead: ReadAhead;
  readonly #init: BatchFeedInit;
  readonly #worker: FedWorker;
  readonly #with: BatchFeedComponents;
  /** The batch that waits until it is due. */
  #earlyBatch: StoredBatch | undefined;
  #hasPassedGap: boolean;

  constructor(init: BatchFeedInit, worker: FedWorker, components: BatchFeedComponents) {
    this.#init = init;
    this.#worker = worker;
    this.#with = components;
    this.#hasPassedGap = worker.assigned.skipped > 0n;
    const { front = 0, fronts = [front] } = worker.saves.restored ?? {};
    this.ahead = worker.openRead(Math.max(worker.cursor, init.hasLanes ? Math.min(...fronts) : 0), {
      budget: components.budget,
      onArrived: () => worker.touch(),
      onSkipped: (gap) => {
        worker.position.addGap(gap);
        worker.processed(worker.cursor);
      },
    });
  }

  /** Whether the next batch waits because of `delayMs`. */
  get isDelaying(): boolean {
    return this.#earlyBatch !== undefined && this.#delayMsFor(this.#earlyBatch) > 0;
  }

  /** The cursor has passed removed records. The processor hears of it when no batch is left. */
  passedGap(): void {
    this.#hasPassedGap = true;
    this.#worker.touch();
  }

  /** Processes the next batch. If there is none, waits until something has changed. */
  next(): Promise<void> {
    const worker = this.#worker;
    const batch = worker.letters.isKnown ? this.ahead.take() : undefined;
    // Lanes know the origins of their records, and their cursor may stay behind for long.
    this.#with.replay?.processed(this.#init.hasLanes ? Number.POSITIVE_INFINITY : worker.cursor);
    if (batch === undefined) return this.#idle();
    return this.#init.hasLanes || worker.retries.size === 0 ? this.#process(batch) : this.#processInParts(batch);
  }

  /** Waits until the processor can get another batch, but not beyond a monotonic time. */
  async hasNextBatchBy(untilMs: number): Promise<boolean> {
    const { clock } = this.#with;
    const worker = this.#worker;
    for (let hasWaited = false; !worker.isStopping; hasWaited = true) {
      const { first, nextOffset, endOffset = 0 } = this.ahead;
      const dueInMs = first === undefined ? Number.POSITIVE_INFINITY : this.#waitMsFor(first);
      if (first !== undefined && dueInMs === 0) return worker.letters.prepare(worker.cursor, first.nextOffset);
      const leftMs = untilMs - clock.monotonicMs();
      // The batches of one response arrive one by one, before any timer fires.
      const isArriving = !hasWaited && first === undefined && nextOffset < endOffset;
      if (leftMs <= 0 && !isArriving) break;
      const timer = clock.after(timerMsOf(Math.min(leftMs, dueInMs)), () => worker.touch());
      await worker.changed();
      timer.cancel();
    }
    return false;
  }

  async #idle(): Promise<void> {
    if (this.#hasPassedGap) {
      this.#hasPassedGap = false;
      await this.#with.processor.results?.passedGap();
    } else {
      await this.#worker.changed();
      if (this.ahead.first !== undefined) this.#with.onWoken();
    }
  }

  /** Begins a part at each retry, so that the records before it do not wait for its delay. */
  async #processInParts(batch: StoredBatch): Promise<void> {
    const worker = this.#worker;
    let { firstOffset } = batch;
    const starts = worker.retries.offsets.filter((offset) => offset > firstOffset && offset < batch.nextOffset);
    for (const nextOffset of [...starts, batch.nextOffset]) {
      await this.#process({ ...batch, firstOffset, nextOffset });
      if (worker.isStopping) return;
      firstOffset = nextOffset;
    }
  }

  async #process(batch: StoredBatch): Promise<void> {
    const { processor } = this.#with;
    const worker = this.#worker;
    if (this.#waitMsFor(batch) > 0) {
      this.#earlyBatch = batch;
      await worker.waitWhile(() => this.#waitMsFor(batch));
      this.#earlyBatch = undefined;
      if (worker.isStopping) return;
    }
    while (!worker.letters.prepare(worker.cursor, batch.nextOffset)) {
      if (worker.isStopping) return;
      await worker.changed();
    }
    const recovery = this.#init.hasLanes ? undefined : worker.recovery;
    await (recovery?.process(batch, processor) ?? processor.process(batch));
    if (processor.beforeNextBatch !== undefined) await processor.beforeNextBatch();
  }

  /** The rest of `delayMs`, or of a delay that a former owner has begun. Lanes keep their own. */
  #waitMsFor(batch: StoredBatch): number {
    const delayMs = this.#delayMsFor(batch);
    return this.#init.hasLanes ? delayMs : Math.max(delayMs, this.#worker.retries.waitMs(batch.firstOffset));
  }

  #delayMsFor({ timeMs }: StoredBatch): number {
    const { delayMs } = this.#init;
    return delayMs > 0 ? timerMsOf(timeMs + delayMs - this.#with.clock.wallMs()) : 0;
  }
}
