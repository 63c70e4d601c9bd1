import {
  cutErrorText,
  type groupsV1,
  type Progress,
  type Retry,
  retryErrorsMax,
  type WaitReason,
} from '@commitlog/api/client';
import type { Clock } from '@commitlog/runtime';
import type { FailedRecord } from '../../public/consumer.js';
import { describeThrown } from '../../thrown.js';
import type { Retries } from './retries.js';

/** Length of all error texts in a call. Thousands of logs may fail at once. */
const callCharactersMax = 250_000;
/** What the error of a retry adds to a call besides its text. */
const retryErrorBytes = 16;

/** What a worker is doing at the time of a report. */
interface Activity {
  /** What keeps it from starting handlers, apart from retries and dead letters. */
  readonly obstacle: WaitReason | undefined;
  readonly isRunning: boolean;
  readonly progress: Progress | undefined;
}

/**
 * The failures of one log, and why it waits, for `group describe` and `group jobs`. Reports have
 * points in time instead of durations, because a stream sends a request only if it has changed.
 */
export class LogStatus {
  /** Why dead letters cannot be written at present, by the offsets of their records. */
  readonly refusedLetters: Map<number, string> = new Map();
  readonly #clock: Clock;
  readonly #retries: Retries;
  /** The last errors of the records in `retries`, by their offsets. */
  readonly #errors = new Map<number, string>();
  #lastFailure: groupsV1.RecordFailure | undefined;
  #retryOffset: number | undefined;

  constructor(clock: Clock, retries: Retries) {
    this.#clock = clock;
    this.#retries = retries;
  }

  /** @param next `retryOffset` names the record in the worker's `retries` */
  failed(
    { offset, attempts, error }: FailedRecord,
    next: { readonly retryOffset?: number; readonly isDeadLetter?: boolean } = {},
  ): void {
    const text = cutErrorText(describeThrown(error));
    if (next.retryOffset !== undefined) this.#errors.set(next.retryOffset, text);
    this.#retryOffset = next.retryOffset;
    this.#lastFailure = {
      offset: BigInt(offset),
      attempts,
      timeMs: BigInt(Math.floor(this.#clock.wallMs())),
      error: text,
      isDeadLetter: next.isDeadLetter === true,
    };
  }

  report(activity: Activity): Pick<groupsV1.HeldLog, 'lastFailure' | 'wait' | 'retryErrors'> {
    const retry = this.#retryOffset === undefined ? undefined : this.#retries.get(this.#retryOffset);
    return {
      lastFailure: this.#lastFailure && { ...this.#lastFailure, retryAtMs: retry && BigInt(retry.dueAtMs) },
      wait: this.#waitOf(activity),
      retryErrors: this.#errors.size > 0 ? this.#retryErrors() : [],
    };
  }

  /** Also forgets the errors of finished records. */
  #retryErrors(): groupsV1.RetryError[] {
    for (const offset of this.#errors.keys()) if (this.#retries.get(offset) === undefined) this.#errors.delete(offset);
    const first = [...this.#errors].sort(([one], [other]) => one - other).slice(0, retryErrorsMax);
    return first.map(([offset, error]) => ({ offset: BigInt(offset), error }));
  }

  #waitOf({ obstacle, isRunning, progress }: Activity): (groupsV1.LogWait & { reason: WaitReason }) | undefined {
    const [refusal] = this.refusedLetters.values();
    if (refusal !== undefined && obstacle !== 'paused') return { reason: 'dead-letter', error: cutErrorText(refusal) };
    if (obstacle !== undefined) return { reason: obstacle };
    if (isRunning || progress === undefined) return undefined;
    let first: Retry | undefined;
    for (const { offset, retry } of progress.lanes) {
      const isEarlier = retry !== undefined && retry.dueAtMs < (first?.dueAtMs ?? Number.POSITIVE_INFINITY);
      if (isEarlier && this.#retries.waitMs(offset) > 0) first = retry;
    }
    return first && { reason: first.isPostponed ? 'postponed' : 'retry', untilMs: BigInt(first.dueAtMs) };
  }
}

/** Removes the error texts that would make a call too large, beginning with those of retries. */
export function limitErrorTexts(members: readonly groupsV1.GroupMember[]): void {
  let characters = 0;
  const fits = (length: number): boolean => {
    characters += length;
    return characters <= callCharactersMax;
  };
  const limit = (part: { error?: string | undefined } | undefined): void => {
    if (part?.error !== undefined && !fits(part.error.length)) part.error = undefined;
  };
  const logs = members.flatMap(({ held }) => held);
  for (const { lastFailure, wait } of logs) {
    limit(lastFailure);
    limit(wait);
  }
  for (const log of logs)
    log.retryErrors &&= log.retryErrors.filter(({ error }) => fits(error.length + retryErrorBytes));
}
