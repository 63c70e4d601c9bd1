import type { Progress, Retry } from '@commitlog/api/client';
import type { Clock } from '@commitlog/runtime';

/** Timers of Node.js fire at once after a longer delay. */
const timerMsMax = 2 ** 31 - 1;

/** `hurried` counts the successive calls of `retryLater` without a wait. It is not saved. */
type KnownRetry = Retry & { readonly hurried?: number | undefined };

/** The attempts and delays of one log's unfinished records, by their offsets. */
export class Retries {
  readonly #clock: Clock;
  readonly #delayMsMax: number;
  /** `dueMs` follows the monotonic clock, so a wrong wall clock matters only in a handover. */
  readonly #all = new Map<number, KnownRetry & { readonly dueMs: number }>();

  /** @param delayMsMax `retry.max`, which a deployment may have lowered */
  constructor(clock: Clock, delayMsMax: number) {
    this.#delayMsMax = delayMsMax;
    this.#clock = clock;
  }

  get size(): number {
    return this.#all.size;
  }

  /** In ascending order. */
  get offsets(): readonly number[] {
    return [...this.#all.keys()].sort((one, other) => one - other);
  }

  get(offset: number): KnownRetry | undefined {
    return this.#all.get(offset);
  }

  set(
    offset: number,
    { attempts, isPostponed, isSingle, isHeld, hurried }: Omit<KnownRetry, 'dueAtMs'>,
    delayMs: number,
  ): void {
    const dueAtMs = Math.ceil(this.#clock.wallMs() + delayMs);
    this.#all.set(offset, {
      attempts,
      isPostponed,
      isSingle,
      isHeld,
      hurried,
      dueAtMs,
      dueMs: this.#clock.monotonicMs() + delayMs,
    });
  }

  /** Changes a known retry, but not its time. */
  amend(offset: number, changes: Pick<Retry, 'attempts' | 'isSingle'>): void {
    this.#all.set(offset, { ...this.#all.get(offset)!, ...changes });
  }

  /** Takes a retry from another process. */
  restore(offset: number, retry: Retry): void {
    const delayMs = Math.max(0, retry.dueAtMs - this.#clock.wallMs());
    this.set(offset, retry, retry.isPostponed ? delayMs : Math.min(delayMs, this.#delayMsMax));
  }

  /** How long to wait before asking again; 0 if the record is due. */
  waitMs(offset: number): number {
    const retry = this.#all.get(offset);
    return retry === undefined ? 0 : timerMsOf(retry.dueMs - this.#clock.monotonicMs());
  }

  /** The progress of a log that is processed in order. Forgets the records before its cursor. */
  progressFrom(cursor: number): Progress | undefined {
    for (const offset of this.#all.keys()) if (offset < cursor) this.#all.delete(offset);
    // A former owner with lanes may have left several delays. The log waits for the first one.
    const offset = this.offsets.find((each) => this.waitMs(each) > 0) ?? [...this.#all.keys()].at(-1) ?? 0;
    const retry = this.#all.get(offset);
    return retry && { front: offset + 1, lanes: [{ hash: 0, offset, retry }] };
  }

  delete(offset: number): void {
    this.#all.delete(offset);
  }

  deleteAfter(offset: number): void {
    for (const each of this.#all.keys()) if (each > offset) this.#all.delete(each);
  }

  clear(): void {
    this.#all.clear();
  }
}

/** The nearest delay that a timer can have. */
export function timerMsOf(leftMs: number): number {
  return Math.min(timerMsMax, Math.max(0, Math.ceil(leftMs)));
}
