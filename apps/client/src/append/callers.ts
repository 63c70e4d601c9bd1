import { CommitlogError } from '../errors.js';
import { aborted } from '../failures.js';
import type { PendingAppend } from './pending.js';
import type { BatchPosition } from './sender-components.js';
import { Signals } from './signals.js';

/** The callers of one sender's appends. Each gets one outcome: the first that is reported. */
export class Callers {
  readonly #signals: Signals;
  #waiting = 0;
  #failure: CommitlogError | undefined;

  /** @param onAborted called after a signal has rejected its callers */
  constructor(onAborted: () => void) {
    this.#signals = new Signals((signal, entries) => {
      for (const entry of entries) {
        this.reject(entry, aborted(signal, { outcome: entry.batch?.isFinished ? 'unknown' : 'not-applied' }));
      }
      onAborted();
    });
  }

  /** Number of callers without an outcome. */
  get waiting(): number {
    return this.#waiting;
  }

  /** Why the first append has failed. Appends that were refused after a close do not count. */
  get failure(): CommitlogError | undefined {
    return this.#failure;
  }

  add(entry: PendingAppend, signal: AbortSignal | undefined): void {
    this.#waiting += 1;
    if (signal !== undefined) this.#signals.link(entry, signal);
  }

  /**
   * Gives each caller the position of its last record.
   *
   * @param entries all appends of the batch, in order
   */
  resolve(entries: readonly PendingAppend[], { baseOffset, term, timeMs }: BatchPosition): void {
    let offset = baseOffset - 1;
    for (const entry of entries) {
      const firstOffset = offset + 1;
      offset += entry.count;
      if (!this.#end(entry)) continue;
      const { resolve, partition } = entry;
      if (partition !== undefined) resolve({ offset, term, timeMs, partition });
      else resolve(entry.wantsFirstOffset ? { firstOffset, offset, term, timeMs } : { offset, term, timeMs });
    }
  }

  reject(entry: PendingAppend, error: CommitlogError): void {
    if (!this.#end(entry)) return;
    this.remember(error);
    // Avoid an unhandled rejection when the caller does not await this promise. Only now, because a
    // handler costs as much as the promise.
    entry.promise.catch(ignore);
    entry.reject(error);
  }

  /** Another sender will report the outcome. */
  passOn(entry: PendingAppend): void {
    this.#end(entry);
    // As in `reject`.
    entry.promise.catch(ignore);
  }

  /** Notes the error of an append, which may become the {@link failure}. */
  remember(error: CommitlogError): void {
    if (error.code === 'CLOSED') return;
    const isRepeated = error.code === 'PRODUCER_FAILED' && error.cause instanceof CommitlogError;
    this.#failure ??= isRepeated ? (error.cause as CommitlogError) : error;
  }

  /** @returns false if the caller has an outcome already */
  #end(entry: PendingAppend): boolean {
    if (entry.isOver) return false;
    entry.isOver = true;
    entry.unlink?.();
    this.#waiting -= 1;
    return true;
  }
}

function ignore(): void {}
