import { type MemberId, nodeOf } from './member.js';

/*
 * An overloaded node is late with everything: its timers expire while the messages that they wait
 * for are in its queues. An election would only add work. So a member that is told how its node
 * fares (`NodeView`) waits longer, as long as nothing shows a fault:
 *
 * 1. A follower does not campaign while its leader's node is alive, unless that node has restarted
 *    or has said that it no longer leads the group.
 * 2. A leader counts a silent voter as present while that voter's node is alive.
 * 3. A late write does not count as stalled while other writes of the node end.
 * 4. A leader whose write has stalled hands over only if its disk hangs, or is much slower than
 *    another voter's. Nodes that share a disk, or have the same kind, are slow together.
 * 5. In a new group, the other members do not campaign while the first member's node is alive, and
 *    the first member begins no second term while another voter's node is alive. Nodes that create
 *    many groups open each at different times, and clients were told that the first member leads.
 *
 * Each wait ends after five timeouts, counted in the time in which the node has run; that of rule 4
 * only if no write of the node has ended in this time, and otherwise after thirty behind another
 * voter. Waiting only postpones a campaign or a step-down. No vote, commit or read depends on it.
 *
 * Heartbeats, reminders and offers are postponed by the node's backlog. Otherwise each heartbeat
 * would leave before the last one is answered, no group would sleep, and these messages would take
 * most of the node's time.
 */

/** The limit of each wait, in election timeouts; for a write, in multiples of `diskStallMs`. */
const timeoutsMax = 5;

/** How many times as long as another voter's a write may take, if the disks are equal. */
const slowerMax = 3;
/** The same while other writes end. A write may then be many calls, as when it begins a segment. */
const slowerMaxIfBusy = 30;

/** What a node knows about itself and its neighbours at a tick. */
export interface NodeView {
  /** A clock that advances by one interval with each tick, however late the tick is. */
  readonly ranMs: number;
  /** The nodes whose own heartbeats have arrived within the last election timeout of that clock. */
  readonly alive: ReadonlySet<string>;
  /** For how long on that clock the node has had writes in progress, and no write or sync ended. */
  readonly diskSilentMs: number;
  /** How much longer answers take, because the node is short of processor time. Default: 0. */
  readonly backlogMs?: number;
}

/** Measures how long something has been awaited, from the first tick that asks about it. */
export class Wait {
  #startedAtMs: number | null = null;
  #firstRanMs = 0;

  /** @param startedAtMs identifies the wait: another value begins a new one. Null for none */
  lastedMs(startedAtMs: number | null, { ranMs }: NodeView): number {
    if (startedAtMs !== this.#startedAtMs || startedAtMs === null) this.#firstRanMs = ranMs;
    this.#startedAtMs = startedAtMs;
    return ranMs - this.#firstRanMs;
  }

  /** From now on, this wait counts as too long. */
  giveUp(startedAtMs: number): void {
    this.#startedAtMs = startedAtMs;
    this.#firstRanMs = Number.NEGATIVE_INFINITY;
  }
}

/** Decides whether a member waits beyond a timeout. Without a `NodeView` it never does. */
export class Patience {
  /** The wait for the leader's next message. */
  readonly forLeader: Wait = new Wait();
  readonly forFirstElection: Wait = new Wait();
  readonly #forWrite: Wait = new Wait();
  readonly #behindVoter: Wait = new Wait();
  readonly #timeoutMs: number;
  readonly #peerMsMax: number;
  readonly #diskStallMs: number;
  #node: NodeView | undefined;
  /** For how long the oldest write has been in progress. */
  #writeMs = 0;

  constructor(settings: { readonly electionTimeoutMs: number; readonly diskStallMs: number }) {
    this.#timeoutMs = settings.electionTimeoutMs;
    this.#peerMsMax = timeoutsMax * settings.electionTimeoutMs;
    this.#diskStallMs = settings.diskStallMs;
  }

  /** @param writeIssuedAtMs of the oldest write in progress */
  tick(node: NodeView | undefined, writeIssuedAtMs: number | null): void {
    this.#node = node;
    this.#writeMs = node === undefined ? 0 : this.#forWrite.lastedMs(writeIssuedAtMs, node);
  }

  /** Whether others may wait for this member, too. They must be told when it stops leading. */
  get isOn(): boolean {
    return this.#node !== undefined;
  }

  get backlogMs(): number {
    return this.#node?.backlogMs ?? 0;
  }

  /** For how long an answer counts as recent. A postponed heartbeat also postpones the next one. */
  get recentMs(): number {
    return this.#timeoutMs + this.backlogMs;
  }

  /** Rules 1, 2 and 5. Call this with each tick. */
  awaitsPeer(peer: MemberId, heardAtMs: number, wait: Wait): boolean {
    const node = this.#node;
    return node !== undefined && wait.lastedMs(heardAtMs, node) < this.#peerMsMax && node.alive.has(nodeOf(peer));
  }

  /** Rule 3. */
  get awaitsWrite(): boolean {
    return this.#isDiskBusy && this.#writeMs < timeoutsMax * this.#diskStallMs;
  }

  get #isDiskBusy(): boolean {
    return this.#node !== undefined && this.#node.diskSilentMs < this.#diskStallMs;
  }

  /**
   * Rule 4. Call this with each tick of a leader. Disks that stall together recover almost
   * together, so the other voter must have been ahead for a while.
   *
   * @param issuedAtMs when the oldest write was issued
   * @param voterMs how long another voter took to store its entries; null if none has
   */
  isDiskNoWorse(issuedAtMs: number | null, voterMs: number | null): boolean {
    const node = this.#node;
    if (node === undefined) return false;
    const behindMs = this.#behindVoter.lastedMs(voterMs === null ? null : issuedAtMs, node);
    const isHung = Math.min(this.#writeMs, node.diskSilentMs) >= timeoutsMax * this.#diskStallMs;
    if (isHung || behindMs >= slowerMaxIfBusy * this.#diskStallMs) return false;
    if (voterMs === null || behindMs < this.#diskStallMs / 2) return true;
    return this.#writeMs < voterMs * (this.#isDiskBusy ? slowerMaxIfBusy : slowerMax);
  }
}
