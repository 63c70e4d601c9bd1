import type { groupsV1 } from '@commitlog/api/client';
import {
  batchBytesMaxLargest,
  deadLetterHeaders,
  earlierLetterHeader,
  encodeBatch,
  originalHeaders,
  type RecordHeader,
  type RecordInput,
  type RecordView,
} from '@commitlog/record';
import { Backoff, backoffMs } from '@commitlog/runtime';
import { CommitlogError } from '../../errors.js';
import { isFinal, unencodable } from '../../failures.js';
import type { FailedRecord } from '../../public/consumer.js';
import { verdictOf } from '../../public/verdicts.js';
import { describeThrown } from '../../thrown.js';
import type { ConsumerEvents } from '../consumer-events.js';
import type { KeptJobs } from '../membership/kept-jobs.js';
import type { Processor } from '../processor.js';
import type { LogStatus } from '../progress/log-status.js';
import type { Retries } from '../progress/retries.js';
import type { GroupWorld } from '../world.js';
import { searchLetters } from './letter-search.js';
import type { LettersAhead } from './letters-ahead.js';

/** What retries and dead letters need of their `LogWorker`. */
export interface AttemptsWorker {
  readonly assigned: groupsV1.AssignedLog;
  readonly cursor: number;
  readonly isEnding: boolean;
  readonly isStopping: boolean;
  readonly kept: KeptJobs | undefined;
  readonly letters: LettersAhead;
  readonly processor: Pick<Processor, 'firstAttemptFailed'>;
  readonly retries: Retries;
  readonly status: LogStatus;
  mayWriteLetter(): Promise<boolean>;
  originOf(offset: number): number;
  pause(delayMs: number): Promise<void>;
  touch(): void;
}

export interface AttemptsInit {
  readonly group: string;
  readonly memberId: string;
  readonly maxAttempts: number;
  readonly retryMs: { readonly first: number; readonly max: number };
  /** `undefined`: `<log>.dead`. `false`: none, the consumer stops instead. */
  readonly deadLetterLog: string | false | undefined;
}

export interface AttemptsComponents {
  readonly world: GroupWorld;
  readonly events: ConsumerEvents;
  /** Stops the consumer. */
  readonly fail: (error: CommitlogError) => void;
}

/** A call of a handler that has thrown, or was interrupted. */
export interface Failure {
  /** Of the handler's first record. */
  readonly offset: number;
  readonly error: unknown;
  /** The signal that the handler had. */
  readonly signal: AbortSignal;
}

/** Maximum length of an error in a dead letter, in characters. */
const errorCharactersMax = 1000;

/** The first and the longest delay before a refused dead letter is written again. */
const rewriteMs = { first: 20, max: 5000 };

/** Number of attempts to find the pending letters of records that are handled again. */
const repeatedAttemptsMax = 5;

/** Decides when a failed record is due again, and writes dead letters. */
export class Attempts {
  readonly #init: AttemptsInit;
  readonly #with: AttemptsComponents;

  constructor(init: AttemptsInit, components: AttemptsComponents) {
    this.#init = init;
    this.#with = components;
  }

  /** Number of deaths that make a record a dead letter. A single one may have any cause. */
  get deathsMax(): number {
    return Math.max(2, this.#init.maxAttempts);
  }

  get writesDeadLetters(): boolean {
    return this.#init.deadLetterLog !== false;
  }

  /** Whether a note can make a record a dead letter. If not, says why. */
  maySkip(log: string, offset: number): boolean {
    if (this.writesDeadLetters) return true;
    const message = `offset ${offset} of ${log} cannot be skipped, because this consumer has deadLetterLog: false`;
    this.#with.events.warn(new CommitlogError('INVALID_ARGUMENT', message, { retryable: true, offset }));
    return false;
  }

  /**
   * Notes in the worker's `retries` when a record is due again.
   *
   * @returns the failure if it was the last attempt
   */
  failed(worker: AttemptsWorker, { offset, error, signal }: Failure): FailedRecord | undefined {
    const { world, events } = this.#with;
    const { retries } = worker;
    const { log } = worker.assigned;
    const before = retries.get(offset);
    const earlier = before?.attempts ?? 0;
    const verdict = verdictOf(error);
    if (typeof verdict === 'object') {
      const delayMs = 'atMs' in verdict ? verdict.atMs - world.clock.wallMs() : verdict.afterMs;
      retries.set(offset, { attempts: earlier, isPostponed: true }, Math.max(1, delayMs));
      events.delayed(worker.assigned, 'retryLater', delayMs);
      return undefined;
    }
    // An attempt that was interrupted says nothing about the record.
    if (signal.aborted) {
      if (before !== undefined && !worker.isStopping) events.error(interrupted(log, offset));
      retries.set(offset, { attempts: earlier, isPostponed: false }, 0);
      return undefined;
    }
    const attempts = earlier + 1;
    if (attempts === 1 && verdict === undefined) worker.processor.firstAttemptFailed?.();
    if (verdict === 'give up' || attempts >= this.#init.maxAttempts) return { log, offset, error, attempts };
    const delayMs = this.#delayMsAfter(attempts);
    retries.set(offset, { attempts, isPostponed: false }, delayMs);
    this.reportRetry(worker, { log, offset, error, attempts }, delayMs);
    return undefined;
  }

  /** Tells the program and `group describe` of a failure after which the record runs again. */
  reportRetry(worker: AttemptsWorker, failure: FailedRecord, delayMs: number): void {
    const failed = { ...failure, offset: worker.originOf(failure.offset) };
    worker.status.failed(failed, { retryOffset: failure.offset });
    this.#with.events.retry(failed, delayMs);
  }

  /** Doubles with each attempt. Jitter takes off up to half, but never goes below `first`. */
  #delayMsAfter(attempts: number): number {
    const { first, max } = this.#init.retryMs;
    const longestMs = backoffMs(attempts - 1, { first, max });
    const shortestMs = Math.max(first, longestMs / 2);
    return shortestMs + ((longestMs - shortestMs) * this.#with.world.random.uint32()) / 2 ** 32;
  }

  /** Asks for the letters after the cursor, until it has them or the log ends. Never rejects. */
  async findLetters(worker: AttemptsWorker): Promise<void> {
    const { group, memberId } = this.#init;
    const { letters, assigned } = worker;
    const { log, logId, epoch } = assigned;
    const { world, events } = this.#with;
    const sinceMs = world.clock.monotonicMs();
    const backoff = new Backoff(world.random, rewriteMs);
    for (let attempts = 1; !worker.isEnding && !letters.isKnown; attempts += 1) {
      const from = letters.repeatedFrom;
      const request = { group, memberId, logId, epoch, ...(from !== undefined && { repeatedFrom: BigInt(from) }) };
      try {
        const found = await searchLetters(
          async (firstLetterOffset) =>
            (await world.findDeadLetters?.({ ...request, firstLetterOffset })) ?? { records: [] },
          () => worker.isEnding,
        );
        if (worker.isEnding) return;
        letters.found(found, from);
      } catch (cause) {
        if (worker.isEnding) return;
        const { code, message: reason } = cause as CommitlogError;
        // A letter that stays pending loses nothing, so the log does not wait long for those.
        if (letters.knowsSkipped && (isFinal(cause as CommitlogError) || attempts >= repeatedAttemptsMax)) {
          events.warn(staysPending(log, code, reason));
          letters.found({ records: [] }, from);
          continue;
        }
        const message = `cannot read the last dead letters of ${log}, so that log waits: ${reason}`;
        events.callFailed(new CommitlogError(code, message, { retryable: true, cause }), sinceMs);
        await worker.pause(backoff.nextMs());
      }
    }
    worker.touch();
  }

  /**
   * Puts a record into the dead-letter log, unless it is there. While the letter cannot be written,
   * its log waits.
   *
   * @returns false if the record is still to be processed, because the consumer or its log ends
   */
  async giveUp(worker: AttemptsWorker, view: RecordView, last: FailedRecord): Promise<boolean> {
    if (worker.letters.has(view)) return true;
    const failed = { ...last, offset: worker.originOf(view.offset) };
    const { deadLetterLog } = this.#init;
    const { log, offset, error, attempts } = failed;
    if (deadLetterLog === false) {
      // A corrected program gets all attempts again.
      worker.retries.delete(view.offset);
      const message = `the handler has failed ${attempts} times at offset ${offset} of ${log}: ${describeThrown(error)}`;
      this.#with.fail(new CommitlogError('HANDLER_FAILED', message, { offset, cause: error }));
      return false;
    }
    if (worker.kept !== undefined) {
      worker.kept.gaveUp(view.offset, attempts, describeThrown(error));
      return false;
    }
    worker.status.failed(failed);
    const isWritten = await this.#writeLetter(worker, view, failed, deadLetterLog);
    worker.status.refusedLetters.delete(view.offset);
    if (!isWritten) return false;
    worker.status.failed(failed, { isDeadLetter: true });
    this.#with.events.deadLetter(failed);
    return true;
  }

  /** Tries until the letter is written. @returns false if the consumer or its log ends first */
  async #writeLetter(
    worker: AttemptsWorker,
    view: RecordView,
    failed: FailedRecord,
    deadLetterLog: string | undefined,
  ): Promise<boolean> {
    const { events } = this.#with;
    const { log, offset } = failed;
    const { key, value, time } = view;
    let refusedSinceMs: number | undefined;
    let hasWarned = false;
    const headers = this.#headersOf(failed);
    if (worker.assigned.replay) headers.push({ key: earlierLetterHeader, value: encoder.encode(`${view.offset}`) });
    let origin = headers;
    const backoff = new Backoff(this.#with.world.random, rewriteMs);
    while (await worker.mayWriteLetter()) {
      const letter = { key, value, time, headers: [...originalHeaders(view.headers), ...origin] };
      try {
        if (deadLetterLog === undefined) await this.#append(worker, view.offset, letter);
        else await this.#with.world.append(deadLetterLog, letter);
        return true;
      } catch (cause) {
        const refusal = cause as CommitlogError;
        if (refusal.code === 'TOO_LARGE' && origin.length > 0) {
          origin = withLess(origin);
          continue;
        }
        const message = `cannot write the dead letter for offset ${offset} of ${log}, so that log waits: ${refusal.message}`;
        const waiting = new CommitlogError(refusal.code, message, { retryable: true, offset, cause });
        worker.status.refusedLetters.set(view.offset, refusal.message);
        refusedSinceMs ??= this.#with.world.clock.monotonicMs();
        if (isFinal(refusal) && !hasWarned) events.warn(waiting);
        else events.callFailed(waiting, refusedSinceMs);
        hasWarned ||= isFinal(refusal);
        if (worker.isStopping) return false;
        // The limit may be raised meanwhile.
        origin = headers;
        await worker.pause(backoff.nextMs());
      }
    }
    return false;
  }

  async #append(worker: AttemptsWorker, offset: number, letter: RecordInput): Promise<void> {
    const { group, memberId } = this.#init;
    const { logId, epoch } = worker.assigned;
    let batch: Buffer;
    try {
      batch = encodeBatch([letter], { batchBytesMax: batchBytesMaxLargest });
    } catch (error) {
      throw unencodable(error, [letter]);
    }
    const isRepeated = offset < worker.cursor || worker.letters.isRepeated(offset);
    const once = isRepeated ? {} : { offset: BigInt(offset) };
    const { baseOffset } = await this.#with.world.appendDeadLetters({ group, memberId, logId, epoch, batch, ...once });
    worker.letters.written(offset, baseOffset);
  }

  #headersOf({ log, offset, error, attempts }: FailedRecord): RecordHeader[] {
    const { group } = this.#init;
    const values = { log, offset, group, attempts, error: describeThrown(error).slice(0, errorCharactersMax) };
    return Object.entries(values).map(([name, value]) => ({
      key: deadLetterHeaders[name as keyof typeof values],
      value: encoder.encode(`${value}`),
    }));
  }
}

/** A handler that is interrupted each time would otherwise be repeated without a message. */
function interrupted(log: string, offset: number): CommitlogError {
  const message = `the lease ended while the handler repeated offset ${offset} of ${log}, so it runs again. Check the connection to the cluster`;
  return new CommitlogError('UNAVAILABLE', message, { retryable: true, offset });
}

function staysPending(log: string, code: CommitlogError['code'], reason: string): CommitlogError {
  const message = `dead letters of ${log} may stay pending although the group gets their records again, so a replay would repeat these. Not all letters could be read: ${reason}`;
  return new CommitlogError(code, message);
}

const encoder = new TextEncoder();

/** Without the error, or without any header. */
function withLess(origin: readonly RecordHeader[]): RecordHeader[] {
  const others = origin.filter(({ key }) => key !== deadLetterHeaders.error);
  return others.length < origin.length ? others : [];
}
