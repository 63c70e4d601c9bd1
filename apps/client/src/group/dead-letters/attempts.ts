import { failingAttemptsMin, type groupsV1, type LaneKind } from '@commitlog/api/client';
import {
  deadLetterHeaders,
  earlierLetterHeader,
  originalHeaders,
  type RecordHeader,
  type RecordInput,
  type RecordView,
} from '@commitlog/record';
import { Backoff, backoffMs } from '@commitlog/runtime';
import { CommitlogError } from '../../errors.js';
import { isFinal } from '../../failures.js';
import type { FailedRecord } from '../../public/consumer.js';
import type { BatchPlace } from '../../public/record.js';
import { verdictOf } from '../../public/verdicts.js';
import { describeThrown } from '../../thrown.js';
import type { ConsumerEvents } from '../consumer-events.js';
import type { KeptJobs } from '../membership/kept-jobs.js';
import type { LogStatus } from '../progress/log-status.js';
import type { Retries } from '../progress/retries.js';
import type { GroupWorld } from '../world.js';
import { LetterCalls } from './letter-calls.js';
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
  readonly retries: Retries;
  readonly saves: { readonly isStored: boolean; wroteLetter(): void };
  readonly status: LogStatus;
  mayWriteLetter(): Promise<boolean>;
  originOf(offset: number): number;
  pause(delayMs: number): Promise<void>;
  touch(): void;
}

/** As `WorkerSettings.retry`, in ms. */
export interface RetryWaits {
  readonly first: number;
  readonly max: number;
  /** Default: the wait doubles. */
  readonly list?: readonly number[];
}

export interface AttemptsInit {
  readonly group: string;
  readonly memberId: string;
  readonly by: LaneKind;
  readonly maxAttempts: number | undefined;
  readonly retryMs: RetryWaits;
  /** `undefined`: `<log>.dead`. `false`: none, the consumer stops instead. */
  readonly deadLetterLog: string | false | undefined;
}

export interface AttemptsComponents {
  readonly world: GroupWorld;
  readonly events: ConsumerEvents;
  /** Stops the consumer. */
  readonly fail: (error: CommitlogError) => void;
}

/** A record, and its batch. */
export interface PlacedRecord {
  readonly view: RecordView;
  readonly place: Pick<BatchPlace, 'timeMs'>;
}

/** An attempt that has failed, or was interrupted. A call with many records names its first one. */
export interface Failure extends PlacedRecord {
  readonly error: unknown;
  /** The signal that the handler had. */
  readonly signal: AbortSignal;
  /** Whether the call had further records, any of which may be the cause. Default: false. */
  readonly isShared?: boolean;
}

/** The count of attempts stays at this number, because progress has only 21 bits for it. */
export const attemptsMax = 1_000_000;
/** For a record that no other one waits for. The default waits add up to 5 to 11 minutes. */
const unorderedAttempts = 20;
/** The waits after a `retryLater` whose time has come already. */
const hurriedMs = { first: 100, max: 60_000 };
/** The longest wait of a record that has used up half of its retention. */
const overdueWaitMs = 60_000;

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
  readonly #calls = new WeakMap<AttemptsWorker, LetterCalls>();

  constructor(init: AttemptsInit, components: AttemptsComponents) {
    this.#init = init;
    this.#with = components;
  }

  /** Number of deaths after which a record no longer runs. A single one may have any cause. */
  get deathsMax(): number {
    const { maxAttempts = Number.POSITIVE_INFINITY } = this.#init;
    return Number.isFinite(maxAttempts) ? Math.max(2, maxAttempts) : failingAttemptsMin;
  }

  /**
   * No error shows whether the record or a database is at fault. So by default, a record that must
   * stay in order is never skipped. A replayed letter is out of order already.
   */
  maxFor({ assigned }: AttemptsWorker, { key }: RecordView): number {
    const { by, maxAttempts } = this.#init;
    const isOrdered = by === 'key-or-record' ? key !== undefined : by !== 'record';
    const waits = isOrdered && this.writesDeadLetters && assigned.replay === undefined;
    return maxAttempts ?? (waits ? Number.POSITIVE_INFINITY : unorderedAttempts);
  }

  /**
   * How much longer a record with unlimited attempts may fail: until half of its retention has
   * passed. Otherwise retention would remove it in silence, and all records behind it.
   */
  patienceMsFor(worker: AttemptsWorker, { view, place }: PlacedRecord): number {
    const { retentionMs } = worker.assigned;
    if (retentionMs === undefined || Number.isFinite(this.maxFor(worker, view))) return Number.POSITIVE_INFINITY;
    return place.timeMs + Number(retentionMs) / 2 - this.#with.world.clock.wallMs();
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
  failed(worker: AttemptsWorker, failure: Failure): FailedRecord | undefined {
    const { view, error, signal } = failure;
    const { offset } = view;
    const { world, events } = this.#with;
    const { retries } = worker;
    const { log } = worker.assigned;
    const before = retries.get(offset);
    const earlier = before?.attempts ?? 0;
    // The error of a codec is wrapped.
    const verdict = verdictOf(error) ?? (error instanceof CommitlogError ? verdictOf(error.cause) : undefined);
    if (typeof verdict === 'object') {
      const delayMs = 'atMs' in verdict ? verdict.atMs - world.clock.wallMs() : verdict.afterMs;
      const hurried = delayMs > 0 ? 0 : 1 + (before?.hurried ?? 0);
      const waitMs = hurried === 0 ? Math.max(1, delayMs) : backoffMs(hurried - 1, hurriedMs);
      retries.set(offset, { attempts: earlier, isPostponed: true, hurried }, waitMs);
      events.delayed(worker.assigned, 'retryLater', delayMs);
      return undefined;
    }
    // An attempt that was interrupted says nothing about the record.
    if (signal.aborted) {
      if (before !== undefined && !worker.isStopping) events.error(interrupted(log, offset));
      retries.set(offset, { attempts: earlier, isPostponed: false, isHeld: before?.isHeld }, 0);
      return undefined;
    }
    const attempts = Math.min(earlier + 1, attemptsMax);
    if (verdict === 'give up' || attempts >= this.#lastAttemptOf(worker, failure))
      return { log, offset, error, attempts };
    const leftMs = this.patienceMsFor(worker, failure);
    // An old backlog gets ten attempts too, or a short outage would turn it into dead letters.
    if (leftMs <= 0 && attempts >= failingAttemptsMin) return { log, offset, error, attempts };
    const delayMs = Math.min(this.#delayMsAfter(attempts), Math.max(leftMs, overdueWaitMs));
    retries.set(offset, { attempts, isPostponed: false }, delayMs);
    this.reportRetry(worker, { log, offset, error, attempts }, delayMs);
    if (attempts >= failingAttemptsMin) this.reportFailing(worker, { log, offset, error, attempts });
    return undefined;
  }

  /** A call with many records is split early, to find the one that fails. */
  #lastAttemptOf(worker: AttemptsWorker, { view, isShared }: Failure): number {
    return Math.min(this.maxFor(worker, view), isShared ? failingAttemptsMin : Number.POSITIVE_INFINITY);
  }

  /** Says how to get past a record that keeps failing. */
  reportFailing({ assigned, saves }: AttemptsWorker, failed: FailedRecord): void {
    if (assigned.replay === undefined) this.#with.events.failing(failed, this.#init.group, saves.isStored);
  }

  /** Tells the program and `group describe` of a failure after which the record runs again. */
  reportRetry(worker: AttemptsWorker, failure: FailedRecord, delayMs: number): void {
    const failed = { ...failure, offset: worker.originOf(failure.offset) };
    worker.status.failed(failed, { retryOffset: failure.offset });
    this.#with.events.retry(failed, delayMs);
  }

  /** Doubles with each attempt. Jitter takes off up to half, but never goes below `first`. */
  #delayMsAfter(attempts: number): number {
    const { first, max, list } = this.#init.retryMs;
    if (list !== undefined) return list[attempts - 1] ?? list.at(-1)!;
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
    worker.saves.wroteLetter();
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
    const calls = this.#calls.getOrInsertComputed(
      worker,
      () => new LetterCalls({ group, memberId, logId, epoch }, this.#with.world),
    );
    const isRepeated = offset < worker.cursor || worker.letters.isRepeated(offset);
    worker.letters.written(offset, await (isRepeated ? calls.appendAgain(letter) : calls.appendOnce(offset, letter)));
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
