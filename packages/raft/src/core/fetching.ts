import { ResendPace } from './resend-pace.js';
import type { CoreSettings } from './settings.js';

/**
 * After this many unanswered requests, another member is asked for its own snapshot, which starts
 * the transfer again.
 */
const unansweredMax = 3;
/** The longest pause after a snapshot that did not fit, in election timeouts. */
export const pauseMax = 5;

/**
 * When a member asks again for entries that its disk cannot read: late enough for a slow link, and
 * soon enough if the asked member is gone. It also pauses after a snapshot that did not fit.
 */
export class Fetching {
  /** Selects the next member to ask. */
  turn = 0;
  readonly #pace: ResendPace;
  /** Number of useful answers. Another request with the same number is a repetition. */
  #answers = 0;
  #unanswered = 0;
  readonly #electionTimeoutMs: number;
  /** Length of the next pause, in election timeouts. */
  #pause = 0;
  #pausedUntilMs: number = Number.NEGATIVE_INFINITY;

  constructor(settings: Pick<CoreSettings, 'heartbeatMs' | 'electionTimeoutMs'>) {
    // Without a leader the whole group may wait for this answer, so requests are at most an
    // election timeout apart.
    this.#pace = new ResendPace(2 * settings.heartbeatMs, settings.electionTimeoutMs);
    this.#electionTimeoutMs = settings.electionTimeoutMs;
  }

  isDue(nowMs: number): boolean {
    return this.#pace.isOverdue(nowMs);
  }

  /** Whether the member that answered last has left several requests unanswered. */
  get isSourceLost(): boolean {
    return this.#unanswered >= unansweredMax;
  }

  /** @param isInTurn whether the next member was asked, not the one that answered before */
  asked(nowMs: number, isInTurn: boolean): void {
    this.#pace.sent(this.#answers, nowMs);
    if (isInTurn) this.#pace.redirected(nowMs);
    this.#unanswered += 1;
  }

  answered(nowMs: number): void {
    this.#pace.answered(nowMs);
    this.#answers += 1;
    this.#unanswered = 0;
  }

  /** Whether this member asks for nothing, and ignores its leader's snapshot. */
  isPaused(nowMs: number): boolean {
    return nowMs < this.#pausedUntilMs;
  }

  /** A snapshot found no space. Without growing pauses, it would keep the network busy. */
  snapshotFailed(nowMs: number): void {
    this.#pausedUntilMs = nowMs + this.#pause * this.#electionTimeoutMs;
    this.#pause = Math.min(this.#pause + 1, pauseMax);
  }

  snapshotStored(): void {
    this.#pause = 0;
  }
}
