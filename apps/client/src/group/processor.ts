import type { groupsV1, Progress, WaitReason } from '@commitlog/api/client';
import type { StoredBatch } from '../read/stream.js';

/** Gives the records of one log to handlers. */
export interface Processor {
  /** Only if it finishes records out of order. */
  readonly lanes?: LaneHooks;
  /** Only for `transform`, which writes its results before the cursor is saved. */
  readonly results?: ResultHooks;
  /**
   * Starts the handlers of a batch. Returns early when `LogWorker.opened` says so. Never
   * rejects.
   */
  process(batch: StoredBatch): Promise<void>;
  /** Waits for work that continues after `process`. More batches may follow. Never rejects. */
  idle?(): Promise<void>;
  /** `process` has had a whole stored batch. The next one may take long. Never rejects. */
  beforeNextBatch?(): Promise<void>;
  /** Resolves when no handler is running. Never rejects. */
  settled(): Promise<void>;
  /** The next batch is from another offset. No handler is running. */
  sought?(): void;
  /** The worker has ended. Abandoned handlers may still run. */
  close?(): void;
  /** A limit of its own that keeps it from starting handlers. */
  obstacle?(): WaitReason | undefined;
  /** A slow handler that holds up the log, although an earlier worker may have started it. */
  heldUpBy?(): groupsV1.SlowHandler | undefined;
}

/** The additional methods of a processor with lanes. */
export interface LaneHooks {
  /** `undefined` while no record is unfinished. */
  progress(): Progress | undefined;
  /**
   * Lanes search by themselves for a record that ends the process.
   *
   * @returns whether that search is over
   */
  endSearch(): boolean;
  /**
   * Freezes the progress, so that the log can move while handlers still run.
   *
   * @returns their jobs; `undefined` if it has other work than this number of handlers
   */
  keepJobs(handlers: number): groupsV1.KeptJob[] | undefined;
  /** The offset that a replayed letter in process had in its source. */
  originOf(offset: number): number | undefined;
  /** Whether the first record of a lane is in process. */
  isRunning(lane: number): boolean;
  /** Another worker no longer has a job in this lane. */
  laneFreed(lane: number): void;
  /** A note has changed the worker's `retries`. */
  retryChanged(lane: number, offset: number): void;
  /** The member still has the log. */
  renewed(): void;
}

/** The additional members of the processor of `transform`. */
export interface ResultHooks {
  /** The input offset after the results that it has begun to write. */
  readonly begunOffset: number;
  /** A record has become a dead letter without being given to `process`. */
  gaveUp(offset: number): void;
  /** The cursor has passed removed records, and no record follows yet. Never rejects. */
  passedGap(): Promise<void>;
  /** Whether it may still have to warn of removed records before this offset. */
  owesWarning(offset: number): boolean;
}
