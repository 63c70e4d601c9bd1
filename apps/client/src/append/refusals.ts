import { type ApiError, growthIn } from '@commitlog/api/client';
import type { CommitlogError } from '../errors.js';
import { isWorthWaiting, refused } from '../failures.js';
import type { PendingAppends, SenderSettings } from './pending-appends.js';
import type { PendingAppend, PendingBatch, SenderObserver } from './pending-batch.js';
import { invalidAppendsOf, movedAppendsOf } from './record-refusal.js';
import type { Unsent } from './unsent.js';

export interface RefusalsComponents {
  readonly appends: PendingAppends;
  readonly unsent: Unsent;
  readonly observer: SenderObserver | undefined;
}

/**
 * What a refused batch means for its sender, once all responses have arrived.
 *
 * - `retry`: the batches can be sent again in the same epoch.
 * - `give-up-producer`: the epoch cannot be used any more.
 */
export type Recovery = 'retry' | 'give-up-producer';

/** Decides which appends of a sender a refusal fails, and rejects them. */
export class Refusals {
  readonly #settings: Pick<SenderSettings, 'mode' | 'isNamed'>;
  readonly #with: RefusalsComponents;

  constructor(settings: Pick<SenderSettings, 'mode' | 'isNamed'>, components: RefusalsComponents) {
    this.#settings = settings;
    this.#with = components;
  }

  /**
   * Notes in a refused batch whether it may be in the log, and whether its refusal is final.
   * {@link rejectInFlight} acts on these notes.
   *
   * @param isFirst whether this is the first refusal on the stream
   */
  classify(batch: PendingBatch, error: ApiError, isFirst: boolean): Recovery {
    // After a refused batch, the batches behind it cause a gap. A gap without a refusal means that
    // the log lost track of the producer.
    if (error.code === 'SEQUENCE_GAP') return isFirst ? 'give-up-producer' : 'retry';
    if (error.code === 'UNKNOWN_PRODUCER' || error.code === 'PRODUCER_FENCED') {
      // Opening the name again would fence the process that has it now.
      if (this.#settings.isNamed) batch.refusal = error;
      return 'give-up-producer';
    }
    if (error.code === 'SEQUENCE_FORGOTTEN') {
      batch.mayBeStored = true;
      return 'give-up-producer';
    }
    if (growthIn(error) !== undefined) return 'retry';
    if (!isWorthWaiting(error)) {
      batch.refusal = error;
      return 'give-up-producer';
    }
    if (error.retry !== 'yes') batch.mayBeStored = true;
    return 'retry';
  }

  /**
   * Decides about the batches of a producer that is given up. Batches that may be in the log fail
   * as `unknown`, and those with a final refusal as `not-applied`.
   *
   * @param batches all that were in flight, in order
   * @param error why the producer is given up
   * @returns the other batches, to send under a new epoch, and the error of the first failed batch
   */
  rejectInFlight(
    batches: readonly PendingBatch[],
    error: ApiError,
  ): { readonly again: readonly PendingBatch[]; readonly failure: CommitlogError | undefined } {
    const again: PendingBatch[] = [];
    let mayBeIn = true;
    let failure: CommitlogError | undefined;
    for (const batch of batches) {
      // After a batch that is not in the log, no later one can be.
      mayBeIn &&= batch.mayBeStored;
      if (!mayBeIn && (batch.refusal === undefined || this.#rejectInvalid(batch))) {
        again.push(batch);
        continue;
      }
      const refusal = refused(batch.refusal ?? error, mayBeIn ? 'unknown' : 'not-applied');
      failure ??= refusal;
      this.rejectBatch(batch, refusal);
    }
    return { again, failure };
  }

  /**
   * The producer of independent appends cannot be opened. If the log is missing, only the appends
   * that began before the request fail. Later ones need another request, because their callers may
   * have created or undeleted the log in the meantime.
   *
   * @param requestedMs start of the request, by the monotonic clock
   */
  rejectUnopened(error: CommitlogError, requestedMs: number): void {
    if (error.code !== 'LOG_NOT_FOUND') {
      this.rejectUnsent(error);
      return;
    }
    const { appends, unsent, observer } = this.#with;
    const reject = (entries: Iterable<PendingAppend>): void => {
      for (const entry of entries) if (entry.sinceMs <= requestedMs) appends.reject(entry, error);
    };
    for (const batch of unsent.batches) {
      reject(batch.entries);
      if (!batch.hasWaiting) observer?.settled?.(batch, error);
    }
    reject(unsent.outside());
    unsent.removeEmpty();
  }

  /**
   * Rejects the appends with a key that has moved, if the program has chosen their partition. A
   * router finds the new partition of the others.
   *
   * @returns their error, if there are any
   */
  rejectMoved(batch: PendingBatch, refusal: ApiError): CommitlogError | undefined {
    const chosen = movedAppendsOf(batch, refusal).filter(({ partition }) => partition === undefined);
    const error = refused(refusal, 'not-applied');
    for (const entry of chosen) this.#with.appends.reject(entry, error);
    return chosen.length === 0 ? undefined : error;
  }

  /** Rejects all appends that are not in flight. */
  rejectUnsent(error: CommitlogError): void {
    const { batches, outside } = this.#with.unsent.takeAll();
    for (const batch of batches) this.rejectBatch(batch, error);
    for (const entry of outside) this.#with.appends.reject(entry, error);
  }

  /** @param batch removed from all lists */
  rejectBatch(batch: PendingBatch, error: CommitlogError): void {
    const { appends, unsent, observer } = this.#with;
    for (const entry of batch.entries) appends.reject(entry, error);
    observer?.settled?.(batch, error);
    unsent.release(batch);
  }

  /**
   * Rejects only the appends that caused the refusal of a batch, if appends are independent.
   *
   * @param batch not in the log
   * @returns whether the batch has other appends, which must be sent again
   */
  #rejectInvalid(batch: PendingBatch): boolean {
    if (this.#settings.mode === 'stream') return false;
    const invalid = invalidAppendsOf(batch);
    for (const [entry, error] of invalid) this.#with.appends.reject(entry, refused(error, 'not-applied'));
    return invalid.size > 0 && batch.hasWaiting;
  }
}
