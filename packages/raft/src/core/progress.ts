import type { Index } from './entry.js';
import { Inflight } from './inflight.js';
import { invariant } from './invariant.js';
import { Wait } from './patience.js';
import { ResendPace } from './resend-pace.js';
import type { CoreSettings } from './settings.js';

/**
 * How a leader sends entries to a follower.
 *
 * - `probe`: it is unknown where the logs agree, or whether the follower accepts entries. One
 *   append at a time, until one is accepted.
 * - `replicate`: it is known. Appends are sent before earlier ones are acknowledged, and `next`
 *   advances with each.
 * - `snapshot`: the log no longer has the entries that the follower needs. Nothing is appended
 *   until the snapshot has arrived.
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot';

type ProgressSettings = Pick<
  CoreSettings,
  'inflightCountMax' | 'inflightBytesMax' | 'heartbeatMs' | 'electionTimeoutMs'
>;

/** Silence for more heartbeats than this is a pause. A restart takes longer. */
const pauseHeartbeats = 3;

/**
 * The leader's view of one member, and the rate at which it sends to it (`tracker.Progress` in
 * etcd).
 */
export class Progress {
  state: ProgressState = 'probe';
  /**
   * Highest index up to which the follower durably has the leader's log, as acknowledged. Never
   * decreases: a follower that has lost entries gets a new `Progress`.
   */
  match: Index = 0;
  /** Index of the next entry to send. Always above `match`. */
  next: Index;
  /**
   * In `probe`: an append was sent. The next one waits for its response, or for a sign that it was
   * lost.
   */
  isProbeSent = false;
  /** Last index of that append. Only a response that covers it proves that appends succeed. */
  probeLast: Index = 0;
  /**
   * In `probe`: an append was lost or found no space. From then on each one has a single entry,
   * since it may fail again.
   */
  isProbeLost = false;
  /** Number of consecutive probes that failed. */
  refusals = 0;
  /** When it last acknowledged an append without getting further, as it does with a hole. */
  repeatedAtMs: number = Number.NEGATIVE_INFINITY;
  /** Since when it has been stuck while a voter refuses data (`full-disk.ts`), or `Infinity`. */
  stuckSinceMs: number = Number.POSITIVE_INFINITY;
  /** Until when its disk counts as full: see `MemberStatus.isFull`. */
  fullUntilMs: number = Number.NEGATIVE_INFINITY;
  /** When it was last told to campaign because a quorum is full (`full-disk.ts`). */
  askedToLeadAtMs: number = Number.NEGATIVE_INFINITY;
  /** When the election or a heartbeat response last caused an append. */
  probedAtMs: number = Number.NEGATIVE_INFINITY;
  readonly inflight: Inflight;
  /** When this member last responded during this leadership. */
  heardAtMs: number;
  /** The wait for its next response. */
  readonly wait: Wait = new Wait();
  /** When it began to respond without a pause. */
  #steadySinceMs: number;
  readonly #pauseMs: number;
  /** When this member last acknowledged more entries. */
  advancedAtMs: number = Number.NEGATIVE_INFINITY;
  /** How much it has fallen behind while it was working (`lag.ts`). */
  lagBytes = 0;
  /** Whether a refused proposal waits for it to reduce that lag. */
  isAwaited = false;
  /** How long proposals have waited for it recently, counted until `awaitedAtMs`. */
  awaitedMs = 0;
  awaitedAtMs: number = Number.NEGATIVE_INFINITY;
  /** How much a learner may receive from the disk, and when that was computed (`copy-rate.ts`). */
  copyBytes = 0;
  copyCheckedAtMs: number = Number.NEGATIVE_INFINITY;
  /** The highest heartbeat round to which it has responded. */
  ackedRound = 0;
  /** The number with which this member may sleep, from its newest answer. Used once. */
  permit = 0;
  /** The highest commit index that was sent to it. */
  commitSent: Index = 0;
  /** Number of the storage read for its next entries, or 0. At most one at a time. */
  reading = 0;
  /** In `snapshot`: the snapshot, and the progress of its transfer. */
  snapshotId = '';
  snapshotIndex: Index = 0;
  snapshotOffset = 0;
  readonly pace: ResendPace;
  /**
   * Catch-up rounds (thesis §4.2.1). Each replicates the entries that were in the log when the
   * round began.
   */
  roundTarget: Index;
  roundStartedAtMs: number;
  isCaughtUp = false;
  /** The member has all entries that the leader had at this time (`in-sync.ts`). */
  completeAtMs: number = Number.NEGATIVE_INFINITY;
  readonly createdAtMs: number;
  /** See `MemberStatus.isLost`. */
  isLost = false;

  constructor(lastIndex: Index, nowMs: number, settings: ProgressSettings) {
    this.next = lastIndex + 1;
    this.inflight = new Inflight(settings.inflightCountMax, settings.inflightBytesMax);
    this.pace = new ResendPace(2 * settings.heartbeatMs, 10 * settings.electionTimeoutMs);
    this.createdAtMs = nowMs;
    this.heardAtMs = nowMs;
    this.#steadySinceMs = nowMs;
    this.#pauseMs = pauseHeartbeats * settings.heartbeatMs;
    this.roundTarget = lastIndex;
    this.roundStartedAtMs = nowMs;
  }

  get isPaused(): boolean {
    if (this.reading !== 0) return true;
    if (this.state === 'probe') return this.isProbeSent;
    return this.state === 'snapshot' || this.inflight.isFull;
  }

  /** The member has responded. */
  heard(nowMs: number): void {
    if (nowMs - this.heardAtMs > this.#pauseMs) this.#steadySinceMs = nowMs;
    this.heardAtMs = nowMs;
    this.isLost = false;
  }

  /** For how long the member has responded without a pause; 0 during one. */
  steadyMs(nowMs: number): number {
    return nowMs - this.heardAtMs > this.#pauseMs ? 0 : nowMs - this.#steadySinceMs;
  }

  becomeProbe(): void {
    // The follower may have the whole snapshot, although its response was lost. So probe after the
    // snapshot, not at the start.
    this.next = this.state === 'snapshot' ? Math.max(this.match, this.snapshotIndex) + 1 : this.match + 1;
    this.#enter('probe');
  }

  becomeReplicate(): void {
    this.next = this.match + 1;
    this.#enter('replicate');
  }

  becomeSnapshot(snapshot: { readonly id: string; readonly index: Index }): void {
    invariant(this.match < snapshot.index, 'a snapshot is sent only to a member that lacks its entries');
    this.#enter('snapshot');
    this.snapshotId = snapshot.id;
    this.snapshotIndex = snapshot.index;
    this.snapshotOffset = 0;
    this.pace.restart();
  }

  /** Handles an acknowledgement up to `match`. Returns whether it had new information. */
  maybeUpdate(match: Index): boolean {
    this.next = Math.max(this.next, match + 1);
    if (match <= this.match) return false;
    this.match = match;
    this.refusals = 0;
    this.stuckSinceMs = Number.POSITIVE_INFINITY;
    return true;
  }

  /**
   * Handles the rejection of an append that followed `rejected`. Returns whether it had new
   * information: it may be late or repeated.
   *
   * @param hint the last index at which the two logs may agree
   */
  maybeDecrease(rejected: Index, hint: Index): boolean {
    if (this.state === 'replicate') {
      // Pipelined appends arrive in any order. A rejection is outdated if the follower has
      // acknowledged a later index.
      if (rejected <= this.match) return false;
      this.next = Math.max(this.match + 1, Math.min(rejected, hint + 1));
      return true;
    }
    // In `probe` there is only one append. A response to any other one is outdated.
    if (this.state === 'snapshot' || this.next - 1 !== rejected) return false;
    this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
    this.isProbeSent = false;
    return true;
  }

  /** Whether a probe with entries waits for its response. */
  get isProbeOut(): boolean {
    return this.state === 'probe' && this.isProbeSent && this.probeLast >= this.next;
  }

  sent(last: Index, bytes: number): void {
    if (this.state === 'replicate') {
      this.next = last + 1;
      if (bytes > 0) this.inflight.add(last, bytes);
    } else {
      this.isProbeSent = true;
      this.probeLast = last;
    }
  }

  /**
   * A round ends when the follower has the entries from the start of the round. It has caught up if
   * the round was shorter than an election timeout, or if nothing is left for the next one.
   */
  maybeEndRound(lastIndex: Index, nowMs: number, roundMsMax: number): void {
    if (this.match < this.roundTarget) return;
    this.isCaughtUp = nowMs - this.roundStartedAtMs < roundMsMax || this.match >= lastIndex;
    this.completeAtMs = this.match >= lastIndex ? nowMs : this.roundStartedAtMs;
    this.roundTarget = lastIndex;
    this.roundStartedAtMs = nowMs;
  }

  /** Whether its last round was short enough, and the current one still can be. */
  isKeepingUp(nowMs: number, roundMsMax: number): boolean {
    const isLate = this.match < this.roundTarget && nowMs - this.roundStartedAtMs >= roundMsMax;
    return this.isCaughtUp && !isLate;
  }

  check(): void {
    invariant(this.next > this.match, () => `next ${this.next} must be above match ${this.match}`);
  }

  #enter(state: ProgressState): void {
    this.state = state;
    this.isProbeSent = false;
    this.isProbeLost = false;
    this.reading = 0;
    this.inflight.clear();
  }
}
