import type { RecordInput } from '@commitlog/record';
import { CommitlogError } from '../errors.js';
import { aborted } from '../failures.js';
import type { BatchPosition, PendingAppend, SenderObserver } from './pending-batch.js';
import type { AppendAgain, NewAppend, Unsent } from './unsent.js';

export interface SenderSettings {
  /** Its name, for errors. */
  readonly log?: string;
  readonly deadlineMs: number;
  /** Additional time after `deadlineMs` that a sent batch waits for its acknowledgement, in ms. */
  readonly settleMs: number;
  readonly pendingBytesMax: number;
  /**
   * `independent`: each append succeeds or fails by itself. The sender owns the producer and opens
   * it again when needed. `stream`: the log holds all records up to some point. The first failure
   * ends the sender.
   */
  readonly mode: 'independent' | 'stream';
  /**
   * The producer has a name that other processes may open. The sender never opens it again after a
   * failure, because that would fence them.
   */
  readonly isNamed: boolean;
}

/**
 * Number of open appends above which a producer waits. An open append takes up to 1 kB besides its
 * record, so that many small records need more memory than `pendingBytesMax`.
 */
export const entriesMax = 65_536;
/** Maximum number of appends that wait for space in memory. */
const outsideMax = 1_000_000;

/**
 * The open appends of one sender. Decides whether it accepts another, and gives each caller one
 * outcome: the first that is reported.
 */
export class PendingAppends {
  readonly #mode: SenderSettings['mode'];
  readonly #unsent: Unsent;
  readonly #onAborted: () => void;
  /** The appends that each signal can cancel. A signal has one listener for all of them. */
  readonly #bySignal = new Map<AbortSignal, Set<PendingAppend>>();
  #waiting = 0;
  #acknowledged = 0;
  #failure: CommitlogError | undefined;
  #end: CommitlogError | undefined;

  /** @param onAborted called after a signal has rejected its callers */
  constructor(mode: SenderSettings['mode'], unsent: Unsent, onAborted: () => void) {
    this.#mode = mode;
    this.#unsent = unsent;
    this.#onAborted = onAborted;
  }

  /** Number of callers without an outcome. */
  get waiting(): number {
    return this.#waiting;
  }

  /** Number of callers whose records are stored. Unlike failures, these keep their order. */
  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** Why the first append has failed. Appends that were refused after a close do not count. */
  get failure(): CommitlogError | undefined {
    return this.#failure;
  }

  get end(): CommitlogError | undefined {
    return this.#end;
  }

  get isFailed(): boolean {
    return this.#end !== undefined && this.#end.code !== 'CLOSED';
  }

  get hasRoom(): boolean {
    return this.#unsent.hasSpace && this.#waiting < entriesMax;
  }

  refusalOf(signal: AbortSignal | undefined): CommitlogError | undefined {
    if (this.#end !== undefined) return this.#end;
    if (signal?.aborted) return aborted(signal, { outcome: 'not-applied' });
    if (this.#unsent.outsideCount < outsideMax) return undefined;
    const retryable = this.#mode === 'independent';
    const advice = retryable
      ? 'await some of them, or use a producer and its `ready`'
      : 'the producer stops, and sends none of them. Await its `ready` before each append';
    const message = `${outsideMax} appends are waiting for space: ${advice}`;
    return new CommitlogError('OVERLOADED', message, { outcome: 'not-applied', retryable });
  }

  /** Refuses further appends with this error, unless they are refused already. */
  close(error: CommitlogError): void {
    this.#end ??= error;
  }

  /** Refuses further appends because one has failed. This replaces the error of a close. */
  fail(cause: CommitlogError): void {
    this.#end = producerFailed(cause);
  }

  add(entry: PendingAppend, signal: AbortSignal | undefined): void {
    this.#waiting += 1;
    if (signal === undefined) return;
    entry.signal = signal;
    const entries = this.#bySignal.get(signal) ?? new Set();
    if (entries.size === 0) signal.addEventListener('abort', this.#aborted);
    this.#bySignal.set(signal, entries.add(entry));
  }

  /** Lets a further call join the newest append, if possible. See {@link Unsent.extend}. */
  join(entry: PendingAppend, record: RecordInput): boolean {
    if (this.#end !== undefined || entry.isOver || !this.#unsent.extend(entry, record)) return false;
    this.#waiting += 1;
    return true;
  }

  /**
   * Gives each caller the position of its last record.
   *
   * @param entries all appends of the batch, in order
   */
  resolve(entries: readonly PendingAppend[], position: BatchPosition): void {
    let offset = position.baseOffset;
    for (const entry of entries) {
      if (this.#remove(entry)) {
        this.#acknowledged += entry.calls;
        entry.resolve(offset, position);
      }
      offset += entry.count;
    }
  }

  reject(entry: PendingAppend, error: CommitlogError): void {
    if (!this.#remove(entry)) return;
    this.remember(error);
    entry.reject(error);
  }

  /** Gives each unsent append the outcome of its repetition, oldest first. */
  passOn(appendAgain: AppendAgain, observer: SenderObserver | undefined): void {
    const appends = this.#unsent.takeAppends();
    for (const { entry } of appends) this.#remove(entry);
    for (const append of appends) {
      if (observer?.inTrace === undefined) repeat(append, appendAgain);
      else observer.inTrace(append.entry.trace, () => repeat(append, appendAgain));
    }
  }

  /** Notes the error of an append, which may become the {@link failure}. */
  remember(error: CommitlogError): void {
    if (error.code === 'CLOSED') return;
    const isRepeated = error.code === 'PRODUCER_FAILED' && error.cause instanceof CommitlogError;
    this.#failure ??= isRepeated ? (error.cause as CommitlogError) : error;
  }

  /** @returns false if the caller has an outcome already */
  #remove(entry: PendingAppend): boolean {
    if (entry.isOver) return false;
    entry.isOver = true;
    if (entry.signal !== undefined) this.#unlink(entry, entry.signal);
    this.#waiting -= entry.calls;
    return true;
  }

  #unlink(entry: PendingAppend, signal: AbortSignal): void {
    const entries = this.#bySignal.get(signal)!;
    entries.delete(entry);
    if (entries.size > 0) return;
    this.#bySignal.delete(signal);
    signal.removeEventListener('abort', this.#aborted);
  }

  readonly #aborted = ({ target }: Event): void => {
    const signal = target as AbortSignal;
    for (const entry of this.#bySignal.get(signal) ?? []) {
      this.reject(entry, aborted(signal, { outcome: entry.batch?.isFinished ? 'unknown' : 'not-applied' }));
    }
    this.#onAborted();
  };
}

function repeat(append: NewAppend, appendAgain: AppendAgain): void {
  const { entry } = append;
  try {
    entry.follow(appendAgain(append));
  } catch (error) {
    entry.reject(error as CommitlogError);
  }
}

export function producerFailed(cause: CommitlogError): CommitlogError {
  const message = `another append of this producer failed: ${cause.message}`;
  return new CommitlogError('PRODUCER_FAILED', message, { outcome: 'not-applied', cause });
}
