import type { Random } from '@commitlog/runtime';
import { sendRead } from './appends.js';
import type { PlacedConfiguration } from './configuration.js';
import type { CoreStatus } from './core-status.js';
import { persisted, storageFull, storageReady, writeFailed } from './durability.js';
import type { Effect, Input, Role, StoredState } from './effect.js';
import { doubtLeader, found, handlePeerLost, hurryElections, tickElection } from './election.js';
import type { Entry, Index, Term } from './entry.js';
import { type EntryFormat, plainFormat } from './entry-format.js';
import { checkFollowersRoom, maybeOffer } from './full-disk.js';
import { checkQuorum } from './heartbeat.js';
import { type MemberSync, syncOfMembers } from './in-sync.js';
import { invariant } from './invariant.js';
import { isVoterLagging } from './lag.js';
import type { MemberId } from './member.js';
import { memberStatuses, noteLost } from './member-status.js';
import { proposeMembership } from './membership.js';
import { propose } from './propose.js';
import { Raft } from './raft.js';
import { countReads, read, tickReads } from './reads.js';
import { markUnreadable, maybeFetch, sendFetched } from './repair.js';
import { tellCommit } from './replication.js';
import { beat, isBeatPostponed } from './rounds.js';
import { type CoreSettings, checkSettings } from './settings.js';
import { maybeSleep, trustingFollowers, wakeForWork } from './sleep.js';
import { compacted, sendChunk } from './snapshot.js';
import { sendFetchedPart } from './snapshot-fetch.js';
import type { SnapshotMeta } from './snapshot-meta.js';
import { stepMessage } from './step.js';
import type { TraceEvent, TraceSink } from './trace.js';
import { handOver, isHeldUpByDisk, tickTransfer, transfer } from './transfer.js';

/**
 * One member of one Raft group, as a synchronous state machine. It takes inputs with the time at
 * which they happened, and returns effects. It contains no clock, timer, disk, network or promise,
 * and receives its random numbers. The same inputs always cause the same effects.
 */
export class RaftCore {
  readonly #raft: Raft;
  /** As in the last effect of kind `role`. */
  #reported: { role: Role; term: Term; leader: MemberId | null };

  constructor(
    settings: CoreSettings,
    stored: StoredState,
    components: {
      readonly random: Random;
      readonly trace?: TraceSink | undefined;
      /** Format of the entries' bytes. Default: the bytes that were proposed. */
      readonly format?: EntryFormat | undefined;
    },
  ) {
    checkSettings(settings);
    const { random, trace, format = plainFormat } = components;
    this.#raft = new Raft(settings, stored, random, format, trace);
    this.#reported = { role: 'follower', term: this.#raft.term, leader: null };
  }

  /**
   * Processes one input, and returns the effects to start, in this order. Must not be called from
   * within a step.
   *
   * @param nowMs a monotonic clock; the first call sets its start
   * @throws InvariantError when the protocol has been violated: this member must stop
   */
  step(input: Input, nowMs: number): Effect[] {
    const raft = this.#raft;
    if (raft.isHalted) return [];
    advanceTime(raft, nowMs);
    apply(raft, input);
    const { role, term, leader } = raft;
    const reported = this.#reported;
    if (role !== reported.role || term !== reported.term || leader !== reported.leader) {
      this.#reported = { role, term, leader };
      raft.outbox.add({ kind: 'role', role, term, leader, cause: raft.roleCause });
    }
    const effects = raft.flush();
    raft.check();
    return effects;
  }

  /**
   * Sends trace events to this sink, instead of the previous one. With null, no events are created.
   * The sink is called in the middle of a step: it must not throw, and must not call this core.
   */
  traceTo(sink: TraceSink | undefined): void {
    this.#raft.traceTo(sink);
  }

  /**
   * The current state, for a new observer: an event of kind `role`, which also has `vote`,
   * `durable` and `logStart`, and one of kind `configuration`.
   *
   * @param nowMs time of the same clock as for `step`
   */
  traceOfNow(nowMs: number, cause: string): TraceEvent[] {
    const { role, leader, vote, writes, terms, configurations } = this.#raft;
    const { index: configurationIndex, configuration } = configurations.current;
    const standing = { vote, durable: writes.durableIndex, logStart: terms.start.index };
    return [
      this.#raft.traced('role', cause, { atMs: nowMs, role, ...(role === 'follower' && { leader }), ...standing }),
      this.#raft.traced('configuration', cause, { atMs: nowMs, configurationIndex, ...configuration }),
    ];
  }

  get isLeader(): boolean {
    return this.#raft.isLeader;
  }

  /** Whether proposals must wait for a transfer of the leadership, or a slow voter. */
  get isPaused(): boolean {
    return this.#raft.transfer !== null || isVoterLagging(this.#raft);
  }

  get leader(): MemberId | null {
    return this.#raft.leader;
  }

  /** Whether this member needs no ticks, because its group has no work. */
  get isAsleep(): boolean {
    return this.#raft.sleep.isAsleep;
  }

  /** `NodeView.backlogMs` of the last tick. */
  get backlogMs(): number {
    return this.#raft.patience.backlogMs;
  }

  /**
   * Members that may sleep or wait because they trust this one: the followers of a leader, or the
   * leader of a follower. If this member is stopped, tell their nodes, as for the effect
   * `wake-others`. A leader then gets `wake`.
   */
  get trustedBy(): readonly MemberId[] {
    const { sleep, isLeader, leader } = this.#raft;
    const followers = trustingFollowers(this.#raft);
    const isTrustedByLeader = !isLeader && leader !== null && sleep.heardNodes !== undefined;
    return isTrustedByLeader ? [...followers, leader] : followers;
  }

  get term(): Term {
    return this.#raft.term;
  }

  get commitIndex(): Index {
    return this.#raft.commitIndex;
  }

  get durableIndex(): Index {
    return this.#raft.writes.durableIndex;
  }

  get configuration(): PlacedConfiguration {
    return this.#raft.configurations.current;
  }

  /** Whether a committed configuration excludes this member. Other members no longer send to it. */
  get isRemoved(): boolean {
    const { configurations, commitIndex, self } = this.#raft;
    const { index, configuration } = configurations.current;
    if (index === 0 || index > commitIndex) return false;
    const { voters, outgoing, learners } = configuration;
    return !voters.includes(self) && !outgoing.includes(self) && !learners.includes(self);
  }

  /** The configuration at `index`, for a snapshot of that index. */
  configurationAt(index: Index): PlacedConfiguration {
    return this.#raft.configurations.at(index);
  }

  /** Term of the entry at `index`; undefined if the log does not contain it. */
  termAt(index: Index): Term | undefined {
    return this.#raft.terms.at(index);
  }

  /**
   * Reports that entries up to `index` have been applied. From the next step on, they stay in
   * memory only for members that need them. Without this call, all entries stay, up to
   * `cacheBytesMax`.
   */
  applied(index: Index): void {
    this.#raft.appliedIndex = index;
  }

  /**
   * Reports that other nodes are heard than at the last tick. Call this also while the member
   * sleeps: it may wake and sleep again before its next tick.
   */
  hear(heard: ReadonlySet<string>): void {
    if (this.#raft.sleep.heardNodes !== undefined) this.#raft.sleep.heardNodes = heard;
  }

  /**
   * Reports that the leader may have stopped leading. This follower ignores any `sleep` message
   * that is already on its way, and waits no longer than its election timeout.
   */
  stayAwake(): void {
    this.#raft.sleep.permit = 0;
    doubtLeader(this.#raft);
  }

  /**
   * Returns the entries from `first` to at most `last` from memory, or an empty list if the first
   * is no longer there.
   */
  cached(first: Index, last: Index): Entry[] {
    const { tail, lastIndex } = this.#raft;
    if (first < tail.first || first > lastIndex || last < first) return [];
    return tail.slice(first, Number.POSITIVE_INFINITY, last - first + 1);
  }

  /** Size or number of everything that is queued or kept in memory. Each has a limit. */
  get held(): {
    readonly cachedBytes: number;
    readonly uncommittedBytes: number;
    readonly inflightBytes: number;
    readonly waitingReads: number;
    readonly pendingWrites: number;
  } {
    const raft = this.#raft;
    let inflightBytes = 0;
    for (const progress of raft.progress.values()) inflightBytes = Math.max(inflightBytes, progress.inflight.bytes);
    return {
      cachedBytes: raft.tail.bytes,
      uncommittedBytes: raft.uncommittedBytes,
      inflightBytes,
      waitingReads: countReads(raft),
      pendingWrites: raft.writes.count,
    };
  }

  /**
   * Whether followers may not know how far the log is committed. The next `tell-commit` tells them,
   * and so does the next tick.
   */
  get isCommitUntold(): boolean {
    return this.#raft.isLeader && this.#raft.isCommitUntold;
  }

  /** Tells a leader that a node has probably ended. It waits no longer for its members. */
  noteLost(node: string): void {
    noteLost(this.#raft, node);
  }

  get status(): CoreStatus {
    const raft = this.#raft;
    return {
      self: raft.self,
      role: raft.role,
      term: raft.term,
      vote: raft.vote,
      leader: raft.leader,
      firstIndex: raft.terms.start.index + 1,
      lastIndex: raft.lastIndex,
      lastTerm: raft.terms.lastTerm,
      durableIndex: raft.writes.durableIndex,
      commitIndex: raft.commitIndex,
      configuration: raft.configurations.current,
      unreadable: raft.holes.size,
      firstUnreadable: raft.holes.size === 0 ? null : raft.holes.first,
      isStorageRefusing: raft.isStorageRefusing,
      isRefusingData: raft.isLeader && (raft.isStorageRefusing || raft.isQuorumFull),
      isHalted: raft.isHalted,
      isAsleep: raft.sleep.isAsleep,
      members: memberStatuses(raft),
    };
  }

  /**
   * Which members are in sync. Empty unless this member leads.
   *
   * @param nowMs time of the same clock as for `step`
   */
  syncAt(nowMs: number): readonly MemberSync[] {
    return syncOfMembers(this.#raft, nowMs);
  }

  get snapshot(): SnapshotMeta | null {
    return this.#raft.snapshot;
  }

  /**
   * Whether this member is sending its snapshot: to a member that it leads and has heard from, or
   * to one that asked for it.
   */
  get isSendingSnapshot(): boolean {
    const raft = this.#raft;
    // On a slow link the next request may come long after the last part was sent.
    if (raft.nowMs - raft.snapshotServedAtMs < 10 * raft.settings.electionTimeoutMs) return true;
    for (const progress of raft.progress.values()) {
      if (progress.state === 'snapshot' && raft.isRecentlyHeard(progress)) return true;
    }
    return false;
  }
}

/**
 * After a pause longer than an election timeout (a stopped process, a blocked event loop), silence
 * proves nothing, because the leader's messages may be waiting in our queues. So the election
 * timeout starts again.
 */
function advanceTime(raft: Raft, nowMs: number): void {
  invariant(nowMs >= raft.nowMs, () => `the clock went back from ${raft.nowMs} to ${nowMs}`);
  const { electionTimeoutMs } = raft.settings;
  const isPaused = nowMs - raft.nowMs > electionTimeoutMs;
  raft.nowMs = nowMs;
  if (!raft.hasStarted) {
    raft.hasStarted = true;
    // If all members start together, there is no leader to wait for.
    hurryElections(raft, startTimeouts * electionTimeoutMs);
    raft.drawElectionTimeout();
  } else if (isPaused && !raft.isLeader) raft.drawElectionTimeout();
}

/**
 * Number of election timeouts after a start during which elections are urgent: the other members
 * may be starting, too.
 */
const startTimeouts = 10;

function apply(raft: Raft, input: Input): void {
  wakeForWork(raft, input);
  switch (input.kind) {
    case 'tick':
      raft.sleep.heardNodes = input.heard;
      raft.sleep.isCrowded = input.isCrowded === true;
      raft.patience.tick(input.node, raft.writes.oldestIssuedAtMs);
      if (!raft.sleep.isAsleep) tick(raft);
      return;
    case 'wake':
      return;
    case 'message':
      stepMessage(raft, input.message);
      return;
    case 'peer-lost':
      handlePeerLost(raft, input.member);
      return;
    case 'found':
      found(raft, input.first);
      return;
    case 'persisted':
      persisted(raft, input.write);
      return;
    case 'write-failed':
      writeFailed(raft, input.from, input.isFatal);
      return;
    case 'storage-ready':
      storageReady(raft);
      return;
    case 'storage-full':
      storageFull(raft);
      return;
    case 'read-done':
      readDone(raft, input.read, input.entries);
      return;
    case 'read-failed':
      readFailed(raft, input.read, input.unreadable);
      return;
    case 'snapshot-read':
      snapshotRead(raft, input.read, input.data, input.isLast);
      return;
    case 'unreadable':
      markUnreadable(raft, input.indexes);
      return;
    case 'compacted':
      compacted(raft, input.snapshot, input.upTo);
      return;
    case 'propose':
      propose(raft, input.data);
      return;
    case 'propose-membership':
      proposeMembership(raft, input.expects, input);
      return;
    case 'transfer':
      transfer(raft, input.to);
      return;
    case 'tell-commit':
      if (raft.isLeader) tellCommit(raft);
      return;
    case 'read-index':
      read(raft, input.token);
      return;
  }
}

function tick(raft: Raft): void {
  if (raft.isLeader) tickLeader(raft);
  else tickElection(raft);
  maybeOffer(raft);
  maybeFetch(raft);
  tickReads(raft);
}

function tickLeader(raft: Raft): void {
  if (isHeldUpByDisk(raft)) handOver(raft, 'its disk stalls');
  else checkQuorum(raft);
  if (!raft.isLeader) return;
  tellCommit(raft);
  checkFollowersRoom(raft);
  tickTransfer(raft);
  if (raft.nowMs >= raft.heartbeatDueMs && !maybeSleep(raft) && !isBeatPostponed(raft)) beat(raft);
}

function readDone(raft: Raft, number: number, entries: readonly Entry[]): void {
  const pending = raft.reads.get(number);
  raft.reads.delete(number);
  if (pending === undefined) return;
  if (pending.purpose === 'append' && raft.isLeader) sendRead(raft, pending.peer, number, entries);
  else if (pending.purpose === 'fetch') sendFetched(raft, pending.peer, entries);
}

function readFailed(raft: Raft, number: number, unreadable: readonly Index[]): void {
  const pending = raft.reads.get(number);
  raft.reads.delete(number);
  const progress = pending === undefined ? undefined : raft.progress.get(pending.peer);
  if (progress?.reading === number) progress.reading = 0;
  markUnreadable(raft, unreadable);
}

function snapshotRead(raft: Raft, number: number, data: Uint8Array | null, isLast: boolean): void {
  const pending = raft.reads.get(number);
  raft.reads.delete(number);
  if (pending?.purpose === 'fetch-snapshot') sendFetchedPart(raft, pending, data, isLast);
  else if (pending !== undefined && raft.isLeader) sendChunk(raft, pending.peer, number, data, isLast);
}
