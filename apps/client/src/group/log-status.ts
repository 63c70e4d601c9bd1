import type { Progress } from '@commitlog/api/client';
import { cutErrorText, type groupsV1, type WaitReason } from '@commitlog/api/client';
import type { Clock } from '@commitlog/runtime';
import { describeThrown } from '../failures.js';
import type { FailedRecord } from '../public/consumer.js';
import type { Retries } from './retries.js';

/** Length of all error texts in a call. Thousands of logs may fail at once. */
const callCharactersMax = 250_000;

/** What a worker is doing at the time of a report. */
interface Activity {
  /** What keeps it from starting handlers, apart from retries and dead letters. */
  readonly obstacle: WaitReason | undefined;
  readonly isRunning: boolean;
  readonly progress: Progress | undefined;
}

/**
 * The last failure of one log, and why it waits, for `group describe`. Reports have points in time
 * instead of durations, because a stream sends a request again only if it has changed.
 */
export class LogStatus {
  /** Why dead letters cannot be written at present, by the offsets of their records. */
  readonly refusedLetters: Map<number, string> = new Map();
  readonly #clock: Clock;
  readonly #retries: Retries;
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
    this.#retryOffset = next.retryOffset;
    this.#lastFailure = {
      offset: BigInt(offset),
      attempts,
      timeMs: BigInt(Math.floor(this.#clock.wallMs())),
      error: cutErrorText(describeThrown(error)),
      isDeadLetter: next.isDeadLetter === true,
    };
  }

  report(activity: Activity): Pick<groupsV1.HeldLog, 'lastFailure' | 'wait'> {
    const retry = this.#retryOffset === undefined ? undefined : this.#retries.get(this.#retryOffset);
    return {
      lastFailure: this.#lastFailure && { ...this.#lastFailure, retryAtMs: retry && BigInt(retry.dueAtMs) },
      wait: this.#waitOf(activity),
    };
  }

  #waitOf({ obstacle, isRunning, progress }: Activity): (groupsV1.LogWait & { reason: WaitReason }) | undefined {
    const [refusal] = this.refusedLetters.values();
    if (refusal !== undefined && obstacle !== 'paused') return { reason: 'dead-letter', error: cutErrorText(refusal) };
    if (obstacle !== undefined) return { reason: obstacle };
    if (isRunning || progress === undefined) return undefined;
    const retries = progress.lanes.flatMap(({ offset, retry }) =>
      retry && this.#retries.waitMs(offset) > 0 ? retry : [],
    );
    const [first] = retries.sort((one, other) => one.dueAtMs - other.dueAtMs);
    return first && { reason: first.isPostponed ? 'postponed' : 'retry', untilMs: BigInt(first.dueAtMs) };
  }
}

/** Removes the error texts that would make a call too large. */
export function limitErrorTexts(members: readonly groupsV1.GroupMember[]): void {
  let characters = 0;
  const limit = (part: { error?: string | undefined } | undefined): void => {
    if (part?.error === undefined) return;
    characters += part.error.length;
    if (characters > callCharactersMax) part.error = undefined;
  };
  for (const { lastFailure, wait } of members.flatMap(({ held }) => held)) {
    limit(lastFailure);
    limit(wait);
  }
}
