import { type Random, randomBelow } from '@commitlog/runtime';
import { type Configuration, ConfigurationHistory, decodeConfiguration, isVoter } from './configuration.js';
import type { Effect, HardState, Role, StoredState } from './effect.js';
import type { Entry, EntryType, Index, Term } from './entry.js';
import type { EntryFormat } from './entry-format.js';
import { Evidence } from './evidence.js';
import { Fetching } from './fetching.js';
import { Holes } from './holes.js';
import { invariant } from './invariant.js';
import type { MemberId } from './member.js';
import type { DurableMessage, Unaddressed, VolatileMessage } from './message.js';
import { Outbox } from './outbox.js';
import { Patience } from './patience.js';
import type { PendingRead, ReadBatch, WaitingRead } from './pending-read.js';
import type { Progress } from './progress.js';
import type { CoreSettings } from './settings.js';
import { SleepState } from './sleep-state.js';
import type { SnapshotMeta } from './snapshot-meta.js';
import type { Staging } from './staging.js';
import { Tail } from './tail.js';
import { Terms } from './terms.js';
import type { Trace, TraceEvent, TraceKind, TraceSink } from './trace.js';
import { type WriteNumber, Writes } from './writes.js';

/**
 * The whole state of a member (figure 2, and the state of the extensions), and the operations that
 * keep several fields consistent. The other files contain the protocol, and change the state
 * through this class.
 */
export class Raft {
  nowMs = 0;
  /** Whether the first step has set the time. */
  hasStarted = false;

  // Figure 2, persistent state. In memory it may be newer than on disk. Messages that depend on it
  // wait until it is on disk.
  term: Term;
  vote: MemberId | null;
  readonly terms: Terms;
  readonly tail: Tail;
  readonly writes: Writes;
  readonly configurations: ConfigurationHistory;
  snapshot: SnapshotMeta | null;

  // Figure 2, volatile state.
  role: Role = 'follower';
  leader: MemberId | null = null;
  /** The reason for the current role, in words. */
  roleCause = 'started';
  commitIndex: Index;
  /** The highest index that this member is known to have applied. */
  appliedIndex: Index = 0;
  /**
   * The highest index that this member may have acknowledged in this term. In the term of its
   * start, that is any stored entry.
   */
  acknowledgedIndex: Index;
  readonly evidence: Evidence;

  // State for elections.
  electionTimeoutMs = 0;
  electionDeadlineMs = 0;
  /** The term at the start of this process. */
  readonly startTerm: Term;
  leaderHeardAtMs: number = Number.NEGATIVE_INFINITY;
  /**
   * Until this time, the member waits only briefly between two pre-votes, because it has just lost
   * its leader or has just started.
   */
  urgentUntilMs: number = Number.NEGATIVE_INFINITY;
  /** Number of terms that have begun since the commit index last advanced. */
  termsSinceCommit = 0;
  termEnteredAtMs = 0;
  readonly votes: Map<MemberId, boolean> = new Map();
  /** When each member was first found to campaign together with this one, in this term. */
  readonly rivals: Map<MemberId, number> = new Map();
  /** The write with this candidate's vote for itself. The vote counts once it is on disk. */
  voteWrite = 0;

  // State of a leader.
  readonly progress: Map<MemberId, Progress> = new Map();
  heartbeatDueMs = 0;
  round = 0;
  /**
   * The first entry of this leader. Until it is committed, the commit index of earlier leaders is
   * unknown (§8).
   */
  reignStart: Index = 0;
  readonly uncommitted: { last: Index; bytes: number }[] = [];
  uncommittedBytes = 0;
  transfer: { readonly to: MemberId; readonly deadlineMs: number; isSent: boolean } | null = null;
  /** The last leader that told this member to campaign, and the term of that campaign. */
  predecessor: { readonly member: MemberId; readonly term: Term } | null = null;
  /** In a new group: the member that should lead first, and the end of the log before it does. */
  founding: { readonly first: MemberId; readonly lastIndex: Index } | null = null;

  readonly sleep: SleepState;
  readonly patience: Patience;

  // State for reads.
  waitingReads: WaitingRead[] = [];
  waitingRequests: { readonly from: MemberId; readonly request: number }[] = [];
  readBatches: ReadBatch[] = [];
  /**
   * A follower's requests to its leader. `request` covers the reads in `askedReads` with an equal
   * or lower request number.
   */
  readRequest: number;
  /** The number before this process's first request. */
  readonly readRequestBase: number;
  askedReads: { readonly request: number; readonly reads: readonly WaitingRead[] }[] = [];
  readAskedAtMs = 0;

  // State of the disk.
  readonly holes: Holes;
  readonly fetching: Fetching;
  /**
   * When a part of the snapshot, except for the last one, was last read for a member that requested
   * it.
   */
  snapshotServedAtMs: number = Number.NEGATIVE_INFINITY;
  readonly reads: Map<number, PendingRead> = new Map();
  lastRead = 0;
  /** The disk is full, and accepts only essential entries for now (`full-disk.ts`). */
  isStorageRefusing = false;
  /**
   * Some committed entries are only in memory until the disk has space. Nothing can be written
   * after them.
   */
  isLogUnwritten = false;
  /** Some followers may not know the commit index yet: see `tellCommit`. */
  isCommitUntold = false;
  /** This member is the leader, and the disks of a quorum refuse data. */
  isQuorumFull = false;
  /** When this follower next offers to lead, because its leader's disk may be full. */
  offerDueMs: number = Number.POSITIVE_INFINITY;
  /** The pause before that offer. It doubles with each offer. */
  offerPauseMs = 0;
  /** This member has led, and the disks of a quorum were full. So it offers to lead less often. */
  isOfferVain = false;
  /** A sync failed, so this member sends nothing more. */
  isHalted = false;
  staging: Staging | null = null;

  readonly outbox: Outbox;
  /** Missing if there is no observer. Then no events are created. */
  trace: Trace | undefined;

  constructor(
    readonly settings: CoreSettings,
    stored: StoredState,
    readonly random: Random,
    readonly format: EntryFormat,
    sink: TraceSink | undefined,
  ) {
    this.traceTo(sink);
    this.terms = new Terms(stored.start, stored.terms, stored.lastIndex);
    this.tail = new Tail(stored.lastIndex);
    this.writes = new Writes(stored.lastIndex);
    this.snapshot = stored.snapshot;
    const base = stored.snapshot;
    const placed = base === null ? [] : [{ index: base.configurationIndex, configuration: base.configuration }];
    const newer = stored.configurations.filter((each) => each.index > (placed[0]?.index ?? 0));
    this.configurations = new ConfigurationHistory([...placed, ...newer]);
    // An entry of a term proves that the term began, even if the process crashed between the writes
    // of the entry and the hard state.
    const isTermFromLog = this.terms.lastTerm > stored.hardState.term;
    this.term = isTermFromLog ? this.terms.lastTerm : stored.hardState.term;
    this.startTerm = this.term;
    this.acknowledgedIndex = stored.lastIndex;
    this.vote = isTermFromLog ? null : stored.hardState.vote;
    this.commitIndex = Math.max(
      stored.start.index,
      base?.index ?? 0,
      Math.min(stored.hardState.commit, stored.lastIndex),
    );
    this.evidence = new Evidence(stored, this.terms);
    this.fetching = new Fetching(settings);
    this.holes = new Holes(stored.unreadable.filter((index) => index > stored.start.index));
    this.readRequestBase = randomBelow(random, 2 ** 32) * 2 ** 20;
    this.readRequest = this.readRequestBase;
    this.sleep = new SleepState(this.readRequestBase);
    this.patience = new Patience(settings);
    this.outbox = new Outbox(settings.self);
    this.drawElectionTimeout();
    this.check();
  }

  get self(): MemberId {
    return this.settings.self;
  }

  get lastIndex(): Index {
    return this.terms.lastIndex;
  }

  get configuration(): Configuration {
    return this.configurations.current.configuration;
  }

  get isLeader(): boolean {
    return this.role === 'leader';
  }

  /**
   * The commit hint covers only entries that are on disk. A write stores the hard state before it
   * truncates the log, so after a crash between the two, a higher hint would cover entries that
   * were to be truncated.
   */
  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: Math.min(this.commitIndex, this.writes.durableIndex) };
  }

  /** Whether a write has taken so long that the disk counts as hung. */
  get isDiskStalled(): boolean {
    const oldest = this.writes.oldestIssuedAtMs;
    return oldest !== null && this.nowMs - oldest > this.settings.diskStallMs && !this.patience.awaitsWrite;
  }

  /**
   * Whether elections may depend on this member. If the newest configuration excludes it, it still
   * campaigns until that configuration is known to be committed (thesis §4.2.2): it may be the only
   * one whose log is complete enough to win, and it would vote for no other.
   */
  get isNeeded(): boolean {
    const { index, configuration } = this.configurations.current;
    if (isVoter(configuration, this.self)) return true;
    return index > this.commitIndex && isVoter(this.configurations.at(index - 1).configuration, this.self);
  }

  /**
   * Whether this member may campaign: it is a voter, its disk works, and its whole log is readable
   * on disk.
   */
  get isPromotable(): boolean {
    if (this.evidence.mayLackLost(this.terms)) return false;
    return this.isNeeded && this.holes.size === 0 && !this.isLogUnwritten && !this.isDiskStalled;
  }

  /** Whether this member is the only voter. */
  get isOnlyVoter(): boolean {
    const { voters, outgoing } = this.configuration;
    return voters.length === 1 && outgoing.length === 0 && voters[0] === this.self;
  }

  /**
   * Whether this member can campaign without waiting: it has just started, and is the only voter.
   * If it follows a leader, that leader may be committing the configuration that removes this
   * member as a voter (§6). After a failed attempt it waits too: with a disk that cannot store the
   * vote, every tick would start a new term.
   */
  get isAloneFromStart(): boolean {
    return this.isOnlyVoter && this.leader === null && this.term === this.startTerm;
  }

  /**
   * Whether a leader was heard so recently that voters must not help to replace it (§6, thesis
   * §4.2.3).
   */
  get isLeaderAlive(): boolean {
    if (this.isLeader) return true;
    return this.leader !== null && this.nowMs - this.leaderHeardAtMs < this.settings.electionTimeoutMs;
  }

  /**
   * Whether this leader has heard from a member within the last election timeout. A member counts
   * as heard when its progress is created. False without a progress.
   */
  isRecentlyHeard(progress: Progress | undefined): boolean {
    return progress !== undefined && this.nowMs - progress.heardAtMs < this.patience.recentMs;
  }

  /** Whether an election is needed now, and not only after another election timeout. */
  get isElectionUrgent(): boolean {
    return this.nowMs < this.urgentUntilMs;
  }

  /**
   * §5.2: a new random timeout for each election, so that two members rarely time out together.
   * With pre-vote it can be shorter, because two members that ask together do not yet split votes.
   */
  drawElectionTimeout(isUrgent: boolean = this.isElectionUrgent): void {
    const { electionTimeoutMs, heartbeatMs, isPreVoteOn } = this.settings;
    const base = Math.ceil(isUrgent ? heartbeatMs : electionTimeoutMs);
    const range = isUrgent || !isPreVoteOn ? base : Math.ceil(base / 2);
    this.electionTimeoutMs = base + randomBelow(this.random, range);
    this.resetElectionDeadline();
  }

  /** Restarts the election timeout, after a message of a leader or a granted vote. */
  resetElectionDeadline(): void {
    this.electionDeadlineMs = this.nowMs + this.electionTimeoutMs;
  }

  send(message: Unaddressed<VolatileMessage>, to: MemberId): void {
    this.outbox.send(message, to, this.trace);
  }

  /** Sends the message once everything up to now is on disk. */
  sendDurable(message: Unaddressed<DurableMessage>, to: MemberId): void {
    this.outbox.sendDurable(message, to, this.trace);
  }

  /** Appends a leader's own entry to the log. */
  appendOwn(type: EntryType, payload: Uint8Array): Entry {
    invariant(this.isLeader, 'only a leader adds entries of its own');
    const [index, term] = [this.lastIndex + 1, this.term];
    const entry: Entry = { index, term, type, data: this.format.place(type, payload, index, term) };
    this.appendEntry(entry);
    return entry;
  }

  appendEntry(entry: Entry): void {
    invariant(entry.term <= this.term, () => `entry ${entry.index} is of term ${entry.term}, above ${this.term}`);
    if (entry.term !== this.terms.lastTerm) this.evidence.noteStamp(entry.term, this.format.stampOf?.(entry));
    this.terms.append(entry.index, entry.term);
    this.tail.append(entry);
    this.outbox.entries.push(entry);
    this.format.appended?.(entry);
    if (entry.type === 'configuration') {
      const configuration = decodeConfiguration(this.format.payloadOf(entry));
      this.configurations.append({ index: entry.index, configuration });
      this.configurationChanged('appended');
    }
  }

  /**
   * Removes the entries from `from` on, because they conflict with the leader's (§5.3). Never
   * removes committed entries.
   */
  truncate(from: Index, cause: string): void {
    invariant(!this.isLeader, 'a leader never overwrites or deletes its own entries');
    invariant(
      from > this.commitIndex,
      () => `entry ${from} conflicts with a committed one (commit ${this.commitIndex})`,
    );
    invariant(this.outbox.entries.length === 0, 'a step truncates the log before it appends');
    if (from > this.lastIndex) return;
    this.terms.truncate(from);
    this.tail.truncate(from);
    this.writes.truncate(from);
    this.holes.deleteBetween(from, Number.POSITIVE_INFINITY);
    this.outbox.truncateFrom = from;
    this.format.truncated?.(from);
    this.trace?.('truncate', cause, { from });
    if (this.configurations.truncate(from)) this.configurationChanged('rolled back with its entry');
  }

  configurationChanged(cause: string): void {
    const { index, configuration } = this.configurations.current;
    this.outbox.add({ kind: 'configuration', index, configuration });
    this.trace?.('configuration', cause, { configurationIndex: index, ...configuration });
  }

  /** Advances the commit index. A lower index is outdated and ignored. */
  commitTo(index: Index, cause: string): boolean {
    if (index <= this.commitIndex) return false;
    invariant(index <= this.lastIndex, () => `commit ${index} is past the log's end ${this.lastIndex}`);
    this.commitIndex = index;
    this.termsSinceCommit = 0;
    this.outbox.add({ kind: 'commit', upTo: index });
    this.trace?.('commit', cause, { upTo: index });
    return true;
  }

  /** Combines everything to write in this step into one write, and returns the step's effects. */
  flush(): Effect[] {
    const write = this.outbox.takeWrite(this.hardState);
    if (write !== null) {
      const number = this.writes.add({
        issuedAtMs: this.nowMs,
        first: write.truncateFrom ?? write.entries[0]?.index ?? 0,
        covers: write.entries.at(-1)?.index ?? write.install?.index ?? 0,
        hasHardState: write.hardState !== undefined,
        isInstall: write.install !== undefined,
        needsSpace: write.entries.length > 0 || write.repairs.length > 0,
        repairs: write.repairs.map((entry) => entry.index),
      });
      if (this.outbox.isVoteForSelf) this.voteWrite = number;
      write.write = number;
      this.outbox.add(write);
      // This effect comes before `commit`, which may refer to entries that the snapshot contains.
      if (write.install !== undefined)
        this.outbox.addFirst({ kind: 'restore', snapshot: write.install, write: number });
    }
    this.#evict();
    return this.outbox.take();
  }

  /**
   * Evicts entries from memory that are on disk. Keeps those that will be needed soon, up to the
   * limit: entries for the state machine, and for the followers of a leader. Keeping more would
   * slow down garbage collection.
   */
  #evict(): void {
    const { durableIndex } = this.writes;
    let held = Math.min(durableIndex, this.appliedIndex);
    for (const progress of this.progress.values()) {
      // A node that is down would otherwise fill the cache of every group that this node leads.
      if (this.isRecentlyHeard(progress)) held = Math.min(held, progress.match);
    }
    this.tail.evict(held, 0);
    this.tail.evict(durableIndex, this.settings.cacheBytesMax);
  }

  /** Checks the invariants that hold between steps. */
  check(): void {
    const { commitIndex, lastIndex, terms, term } = this;
    invariant(commitIndex <= lastIndex, () => `commit ${commitIndex} is past the log's end ${lastIndex}`);
    invariant(this.commitIndex >= this.terms.start.index, 'compacted entries are committed');
    invariant(terms.lastTerm <= term, () => `the log's last term ${terms.lastTerm} is above ${term}`);
    invariant(this.writes.durableIndex <= this.lastIndex, 'the disk has no entries after the end of the log');
    const stored = Math.max(this.writes.durableIndex, this.terms.start.index);
    invariant(this.tail.first <= stored + 1, 'entries that are not on disk are in memory');
    if (this.isLeader) {
      invariant(this.leader === this.self, 'a leader knows who leads');
      invariant(this.holes.size === 0 && !this.isLogUnwritten, 'a leader has its whole log on disk, readable');
    }
  }

  /** Passes a part of a snapshot to the storage. */
  stage(snapshot: SnapshotMeta, offset: number, data: Uint8Array): WriteNumber {
    const none = { first: 0, covers: 0, hasHardState: false, isInstall: false, repairs: [] };
    const write = this.writes.add({ ...none, issuedAtMs: this.nowMs, needsSpace: true });
    this.outbox.add({ kind: 'stage-chunk', write, snapshot, offset, data });
    return write;
  }

  startRead(pending: PendingRead): number {
    this.lastRead += 1;
    this.reads.set(this.lastRead, pending);
    return this.lastRead;
  }

  /**
   * Whether a read for this peer is in progress. At most one at a time, however often the peer
   * asks.
   */
  isReadingFor(peer: MemberId, purpose: PendingRead['purpose']): boolean {
    for (const read of this.reads.values()) if (read.purpose === purpose && read.peer === peer) return true;
    return false;
  }

  /** Sends trace events to `sink` from now on. */
  traceTo(sink: TraceSink | undefined): void {
    this.trace = sink && ((event, cause, fields) => sink(this.traced(event, cause, fields)));
  }

  traced(event: TraceKind, cause: string, fields: Readonly<Record<string, unknown>> | undefined): TraceEvent {
    const { nowMs: atMs, self: node, term, lastIndex: index, commitIndex: commit } = this;
    return { v: 1, atMs, node, term, index, commit, event, cause, ...fields };
  }
}
