import type { groupsV1 } from '@commitlog/api/client';
import type { Clock } from '@commitlog/runtime';
import { shellWord } from '@commitlog/runtime/internal';
import type { ConsumerObserver } from '../connection/consumer-observer.js';
import { CommitlogError } from '../errors.js';
import { skippedRecords } from '../failures.js';
import type { ConsumerCallbacks, FailedRecord } from '../public/consumer.js';
import { describeThrown } from '../thrown.js';
import { FailurePrinter } from './failure-printer.js';

interface ConsumerEventsComponents {
  readonly clock: Clock;
  readonly observer: ConsumerObserver;
  /** A callback has thrown or rejected. */
  readonly onCallbackFailed: (error: CommitlogError) => void;
}

/** Calls may fail for this long during a change of leader, which needs no attention. */
const leaderChangeMs = 5000;
/** A member's calls may time out for this long on a busy cluster. They then get a longer limit. */
const busyMs = 2000;

/** Tells the program what happens to its consumer. Prints problems for which it has no callback. */
export class ConsumerEvents {
  readonly #on: ConsumerCallbacks;
  readonly #with: ConsumerEventsComponents;
  readonly #printer: FailurePrinter;
  #syncFailingSinceMs: number | undefined;
  #hasWarnedOfDelay = false;

  constructor(on: ConsumerCallbacks, components: ConsumerEventsComponents) {
    this.#on = on;
    this.#with = components;
    this.#printer = new FailurePrinter(components.clock, components.observer);
  }

  /** Calls a callback. @returns false if the program has none */
  tell<K extends keyof ConsumerCallbacks>(name: K, ...values: Parameters<NonNullable<ConsumerCallbacks[K]>>): boolean {
    const callback = this.#on[name] as ((...values: unknown[]) => unknown) | undefined;
    if (!callback) return false;
    const failed = (cause: unknown): void => {
      const message = `the callback \`on.${name}\` has thrown: ${describeThrown(cause)}`;
      this.#with.onCallbackFailed(new CommitlogError('HANDLER_FAILED', message, { cause }));
    };
    try {
      // Do not wait for an async callback: it may itself wait for `close()`.
      Promise.resolve(this.#with.observer.detached(() => callback(...values))).catch(failed);
    } catch (cause) {
      failed(cause);
    }
    return true;
  }

  /** This and the next three never go to `on.error`, because programs may stop at such an error. */
  skipped(log: string, count: number): void {
    if (!this.tell('skipped', log, count)) this.#with.observer.warn(skippedRecords(log, count, 'on.skipped'));
  }

  retry(failed: FailedRecord, delayMs: number): void {
    if (this.tell('retry', failed, delayMs)) return;
    const { log, offset, attempts, error } = failed;
    const message = `attempt ${attempts} at offset ${offset} of ${log} failed, with a retry after ${Math.round(delayMs)} ms`;
    this.#printer.add('retry', { code: 'HANDLER_FAILED', message, thrown: error });
  }

  deadLetter(failed: FailedRecord): void {
    if (this.tell('deadLetter', failed)) return;
    const { log, offset, attempts, error } = failed;
    const message = `offset ${offset} of ${log} became a dead letter after attempt ${attempts}`;
    this.#printer.add('dead letter', { code: 'HANDLER_FAILED', message, thrown: error });
  }

  /**
   * This and the next one are printed in any case, because they need a person.
   *
   * @param isListed whether `group jobs` has the record
   */
  failing({ log, offset, attempts, error }: FailedRecord, group: string, isListed: boolean): void {
    const [verb, place] = isListed ? ['skip', `--offset ${offset}`] : ['reset', `--to ${offset + 1}`];
    const command = `commitlog group ${verb} ${shellWord(group)} --log ${shellWord(log)} ${place}`;
    const message = `offset ${offset} of ${log} has failed ${attempts} times. Remove the cause, or skip it with \`${command}\`. To skip such records in the program, throw giveUp(), or set maxAttempts`;
    this.#printer.add('failing', { code: 'HANDLER_FAILED', message, thrown: error });
  }

  full(log: string, waiting: number, group: string): void {
    const message = `${log} waits, because ${waiting} of its keys or records do, which is the limit. \`commitlog group jobs ${shellWord(group)}\` lists them. Remove the cause, use \`group skip\`, or let the program skip them with giveUp() or maxAttempts`;
    this.#printer.add('full', { code: 'OVERLOADED', message, thrown: undefined });
  }

  /** A problem that a person must solve. It is reported once, so it needs no limit. */
  warn(error: CommitlogError): void {
    if (!this.tell('error', error)) this.#with.observer.warn(error);
  }

  /** A problem that may repeat, such as a slow handler. */
  error(error: CommitlogError): void {
    if (!this.tell('error', error))
      this.#printer.add('other', { code: error.code, message: error.message, thrown: error.cause });
  }

  /**
   * A call to the cluster has failed, and is repeated.
   *
   * @param sinceMs when its attempts began. Omit it if the call waits for a new leader by itself
   */
  callFailed(error: CommitlogError, sinceMs: number = Number.NEGATIVE_INFINITY): void {
    if (this.tell('error', error) || this.#with.clock.monotonicMs() - sinceMs < leaderChangeMs) return;
    this.#printer.add('call', {
      code: error.code,
      message: 'a call to the cluster failed, and is repeated',
      thrown: error,
    });
  }

  readFailed(error: CommitlogError): void {
    // The log was deleted, and the group is about to take it away.
    if (error.code === 'LOG_NOT_FOUND') this.tell('error', error);
    else this.callFailed(error);
  }

  syncFailed(error: CommitlogError): void {
    const nowMs = this.#with.clock.monotonicMs();
    this.#syncFailingSinceMs ??= nowMs;
    if (error.code === 'DEADLINE_EXCEEDED' && nowMs - this.#syncFailingSinceMs < busyMs) return;
    this.callFailed(error, this.#syncFailingSinceMs);
  }

  synced(): void {
    this.#syncFailingSinceMs = undefined;
    this.#printer.flush(this.#with.clock.monotonicMs());
  }

  /** Warns once if retention may remove records before their delay has ended. */
  delayed({ log, retentionMs }: groupsV1.AssignedLog, by: 'delay' | 'retryLater', delayMs: number): void {
    if (retentionMs === undefined || delayMs < retentionMs || this.#hasWarnedOfDelay) return;
    this.#hasWarnedOfDelay = true;
    const message = `${by} waits ${Math.round(delayMs)} ms, but ${log} keeps records for only ${retentionMs} ms, so they may be removed unprocessed. Shorten the delay, or raise the retention`;
    this.warn(new CommitlogError('INVALID_ARGUMENT', message, { retryable: true }));
  }

  closed(): void {
    this.#printer.flush(Number.POSITIVE_INFINITY);
  }
}
