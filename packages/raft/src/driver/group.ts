import { types } from 'node:util';
import {
  type Configuration,
  ConflictError,
  type CoreStatus,
  type Effect,
  emptyConfiguration,
  type Index,
  type Input,
  type MemberId,
  type MemberSync,
  type Message,
  membersOf,
  type NodeView,
  nodeOf,
  RaftCore,
  type SnapshotMeta,
  type TraceSink,
} from '../core/index.js';
import { Applier } from './applier.js';
import { Batch, type PlacedProposal } from './batch.js';
import { CommitNotices } from './commit-notices.js';
import type { DiskWatch } from './disk-watch.js';
import { NoSpaceError, RaftError, UnreadableError } from './errors.js';
import { type GroupComponents, type GroupInit, withDefaults } from './group-init.js';
import { falseClaim, isMemberId, messageProblem } from './inbox.js';
import { callSafely, type ProblemSink, safeSink } from './problem.js';
import { notTaken, type ProposalOutcome, Proposals } from './proposals.js';
import { Readings } from './readings.js';
import { Snapshots } from './snapshots.js';
import { Space } from './space.js';
import { Steps, type Tell } from './steps.js';
import { Transfers } from './transfers.js';
import { Watchers } from './watchers.js';
import { Writer, type WriterEvents } from './writer.js';

/** After a longer pause between appends, a leader does not wait for the next one. */
const pauseMsMin = 10;

/** What a group needs from its host. */
export interface GroupLinks {
  readonly send: (message: Message) => void;
  /** Tells the nodes of these members that this one no longer leads the group, or has stopped. */
  readonly wakeOthers: (members: readonly MemberId[]) => void;
  /** The group has slept, and needs ticks again. */
  readonly woken: () => void;
  /** The members of the group have changed. */
  readonly configured: () => void;
  /** Counts the writes of all groups. */
  readonly disk?: DiskWatch;
  /** The commit notices of all groups. */
  readonly notices?: CommitNotices;
}

/**
 * A running member of a group: its core with a disk, a clock and a network. Created by
 * `RaftHost.open`.
 */
export class RaftGroup {
  readonly id: string;
  readonly self: MemberId;
  readonly #core: RaftCore;
  readonly #writer: Writer;
  readonly #applier: Applier;
  readonly #snapshots: Snapshots;
  readonly #components: GroupComponents;
  readonly #links: GroupLinks;
  readonly #report: ProblemSink;
  readonly #steps: Steps = new Steps((input) => this.#take(input));
  readonly #batch: Batch;
  readonly #placed: Proposals;
  readonly #reads: Readings;
  readonly #transfers: Transfers = new Transfers();
  readonly #space: Space;
  readonly #watchers: Watchers;
  #others: { readonly configuration: Configuration; readonly nodes: ReadonlySet<string> } = {
    configuration: emptyConfiguration,
    nodes: new Set(),
  };
  #lastWrite = 0;
  #state: 'running' | 'stopped' | 'failed' = 'running';
  readonly #notices: CommitNotices;
  #proposedAtMs = Number.NEGATIVE_INFINITY;
  /** Whether appends follow each other closely. */
  #isBusy = false;
  #isLossReported = false;
  #isPaused = false;
  #failure: unknown = null;
  #stopping: Promise<void> | null = null;

  private constructor(id: string, init: GroupInit, core: RaftCore, links: GroupLinks, components: GroupComponents) {
    this.id = id;
    this.self = init.self;
    this.#core = core;
    this.#placed = new Proposals(core);
    this.#batch = new Batch(this.#steps, this.#placed, components.format);
    this.#reads = new Readings(withDefaults(init));
    this.#links = links;
    this.#notices = links.notices ?? new CommitNotices(components.clock);
    this.#components = components;
    this.#report = safeSink(components.onProblem);
    this.#watchers = new Watchers(core, { group: id, report: this.#report });
    const { storage, machine, random, trace } = components;
    if (trace !== undefined) this.#watchers.add(trace);
    const written: WriterEvents = {
      send: links.send,
      persisted: (write) => {
        this.#step({ kind: 'persisted', write });
        this.#applier.persisted(write);
      },
      failed: (from, error) => this.#writeFailed(from, error),
    };
    this.#writer = new Writer(storage, written, links.disk);
    this.#applier = new Applier(core, {
      storage,
      machine,
      events: {
        applied: (index) => {
          core.applied(index);
          this.#reads.applied(index);
          this.#snapshots.maybeTake();
        },
        unreadable: (indexes) => this.#step({ kind: 'unreadable', indexes }),
        failed: (error) => this.#fail(error),
      },
    });
    const ofSpace = { ...components, isAsleep: () => core.isAsleep, backlogMs: () => core.backlogMs };
    this.#space = new Space(init, ofSpace, {
      checked: (hasSpace, isIdle) => {
        const { isStorageRefusing } = core.status;
        if (hasSpace === isStorageRefusing) this.#step({ kind: hasSpace ? 'storage-ready' : 'storage-full' });
        const { onIdle } = components;
        if (isIdle && core.isAsleep && onIdle) this.#call('onIdle', onIdle);
      },
      failed: (error) => this.#fail(error),
    });
    const { snapshotEvery: every = 0, trailing = 1000 } = init;
    this.#snapshots = new Snapshots(
      { self: init.self, every, trailing },
      {
        core,
        applier: this.#applier,
        writer: this.#writer,
        storage,
        machine,
        random,
        events: {
          written: (snapshot, upTo) => this.#step({ kind: 'compacted', snapshot, upTo }),
          failed: (error) => this.#report({ group: id, kind: 'snapshot-failed', error }),
          unreadable: (error) => this.#report({ group: id, kind: 'snapshot-unreadable', error }),
        },
      },
    );
  }

  /** Loads the state from disk, and restores the state machine. */
  static async load(id: string, init: GroupInit, links: GroupLinks, components: GroupComponents): Promise<RaftGroup> {
    const { snapshotEvery: _every, trailing: _trailing, idleCheckMs: _idle, ...settings } = init;
    const stored = await components.storage.load();
    const { random, format } = components;
    const committed = components.commits?.get(id, init.self);
    const core = new RaftCore(withDefaults(settings), { committed, ...stored }, { random, format });
    const group = new RaftGroup(id, init, core, links, components);
    await group.#applier.start(stored.snapshot, stored.start.index);
    group.#space.start();
    group.#applier.kick();
    return group;
  }

  /**
   * Whether the member takes part. After a failure or a stop it never does again: open a new one.
   */
  get state(): 'running' | 'stopped' | 'failed' {
    return this.#state;
  }

  /** The error that was passed to `onFailed`; `null` unless `state` is `failed`. */
  get failure(): unknown {
    return this.#failure;
  }

  /** The member's view of itself and its group. After its end it has no leader. */
  get status(): CoreStatus {
    const { status } = this.#core;
    if (this.#state === 'running') return status;
    return { ...status, role: 'follower', leader: null, members: [] };
  }

  /**
   * Which members have answered within 10 election timeouts, and lack no entry that is older than
   * 30. Empty unless this member leads. Asking does not wake a sleeping group.
   */
  get sync(): readonly MemberSync[] {
    return this.isLeader ? this.#core.syncAt(this.#components.clock.monotonicMs()) : [];
  }

  get isLeader(): boolean {
    return this.#state === 'running' && this.#core.isLeader;
  }

  get leader(): MemberId | null {
    return this.#state === 'running' ? this.#core.leader : null;
  }

  /** As in `status`, which takes longer to create. */
  get term(): number {
    return this.#core.term;
  }

  /** The last index that this member's state machine has applied. */
  get appliedIndex(): Index {
    return this.#applier.applied;
  }

  /**
   * Proposes one entry at this member. Proposals of the same turn are sent and written together. If
   * one is refused for lack of space, the later ones of the turn are refused too, to keep their
   * order.
   *
   * The outcome `committed` may arrive before this member has applied the entry: `read` waits for
   * that.
   *
   * There is no timeout: a member that is cut off cannot know the outcome until it is stopped.
   *
   * @param data not copied: do not change it afterwards
   * @throws TypeError if it is not a Uint8Array; errors of the format's `admit`
   */
  propose(data: Uint8Array): Promise<ProposalOutcome> {
    if (!isBytes(data)) return Promise.reject(notBytes(data));
    if (this.#state !== 'running') return Promise.resolve(notTaken);
    return this.#batch.add(data);
  }

  /**
   * Proposes entries together, and returns their positions at once. Entries that were proposed
   * before in the same turn come first. If not all of them fit, the first ones are accepted.
   *
   * @param data not copied: do not change it afterwards
   * @throws TypeError if an entry is not a Uint8Array. Then none is proposed
   * @throws Error in a callback of this member
   */
  proposeAll(data: readonly Uint8Array[]): readonly PlacedProposal[] {
    for (const entry of data) if (!isBytes(entry)) throw notBytes(entry);
    if (this.#state !== 'running') return data.map(() => ({ index: null, outcome: Promise.resolve(notTaken) }));
    return this.#batch.addAll(data);
  }

  /**
   * A linearizable read. Resolves when this member's state machine has applied everything that was
   * committed at the time of the call.
   *
   * @throws RaftError `ERR_RAFT_READ_REFUSED` if no leader confirmed it or the state machine was
   *   too slow within `readTimeoutMs`, or if `readsMax` reads are waiting; `ERR_RAFT_STOPPED`;
   *   `ERR_RAFT_FAILED` with its cause
   */
  read(): Promise<Index> {
    return this.#beginRead((token) => this.#step({ kind: 'read-index', token }));
  }

  /**
   * Like `read`, but asks no leader: waits only for the entries that this member knows to be
   * committed.
   */
  readLocally(): Promise<Index> {
    return this.#beginRead((token) => this.#reads.confirmed(token, this.#core.commitIndex, this.#applier.applied));
  }

  #beginRead(confirm: (token: number) => void): Promise<Index> {
    if (this.#state !== 'running') return Promise.reject(this.#endError());
    return new Promise((resolve, reject) => {
      const token = this.#reads.open({ resolve, reject }, this.#components.clock.monotonicMs());
      if (token !== null) confirm(token);
    });
  }

  /**
   * Changes any number of members in one step. New voters must be learners that have caught up.
   *
   * If voters change, the outcome is `committed` as soon as the joint configuration is. From then
   * on the change is certain, and any leader will finish it. It is complete when
   * `status.configuration` has no `outgoing`.
   *
   * @param expects index of the configuration that the caller has seen
   *   (`status.configuration.index`)
   * @throws TypeError for an invalid member id
   */
  changeMembers(expects: Index, voters: readonly MemberId[], learners: readonly MemberId[]): Promise<ProposalOutcome> {
    for (const member of [...voters, ...learners]) {
      if (isMemberId(member)) continue;
      return Promise.reject(new TypeError(`"${member}" is not a member id: expected a node id, "@" and a storage id`));
    }
    if (this.#state !== 'running') return Promise.resolve(notTaken);
    this.#batch.propose();
    return new Promise((settle) => {
      const input: Input = { kind: 'propose-membership', expects, voters, learners };
      this.#step(input, (effects) => this.#placed.place([settle], effects));
    });
  }

  /**
   * Transfers leadership to another voter. Resolves with whether this member stepped down for it.
   * The result is false if this member is not the leader, the target is this member or not a voter,
   * the target did not catch up in time, or another `transfer` replaced this one.
   */
  transfer(to: MemberId): Promise<boolean> {
    if (!this.isLeader || to === this.self || !isMemberId(to)) return Promise.resolve(false);
    return new Promise((resolve) => {
      this.#transfers.add(to, resolve);
      this.#step({ kind: 'transfer', to }, (effects) => {
        if (effects?.some((effect) => effect.kind === 'refused')) this.#transfers.ended(to, false);
      });
    });
  }

  /**
   * Writes a snapshot of the state machine with everything that was applied so far, and allows the
   * log to forget the covered entries.
   *
   * @throws RaftError `ERR_RAFT_NO_SPACE`; `ERR_RAFT_SUPERSEDED` by a newer one;
   *   `ERR_RAFT_NOTHING_APPLIED`; `ERR_RAFT_STOPPED`; `ERR_RAFT_FAILED` with its cause
   * @throws TypeError if the state machine has no `snapshot` method; errors of that method
   */
  snapshot(): Promise<SnapshotMeta> {
    return this.#state === 'running' ? this.#snapshots.take() : Promise.reject(this.#endError());
  }

  /** Reports entries that this disk cannot read. They are requested from other members. */
  reportUnreadable(indexes: readonly Index[]): void {
    this.#step({ kind: 'unreadable', indexes });
  }

  /**
   * Passes every event of this member to `sink` (`docs/internals/trace.md`). The first two describe
   * the current state: a `role` and a `configuration` with the cause "at the start of the stream".
   * Without an observer, no events are created. A member that has ended has no events.
   *
   * @param sink called within a step, so it should be fast. An exception is a problem of kind
   *   `callback-threw`
   * @returns stops the events
   */
  watch(sink: TraceSink): () => void {
    if (this.#state !== 'running') return () => {};
    const nowMs = this.#components.clock.monotonicMs();
    return this.#watchers.add(sink, this.#core.traceOfNow(nowMs, 'at the start of the stream'));
  }

  /**
   * Call this when a member of a new group is opened for the first time. Later it changes nothing.
   *
   * @param first campaigns at once instead of after an election timeout. The others wait for it
   * while its node is alive, for up to five timeouts. Default: this member
   */
  found(first?: MemberId): void {
    this.#step({ kind: 'found', first });
  }

  /** The nodes of the other members. */
  get otherNodes(): ReadonlySet<string> {
    const { configuration } = this.#core.configuration;
    if (this.#others.configuration !== configuration) {
      const nodes = new Set([...membersOf(configuration)].map(nodeOf));
      nodes.delete(nodeOf(this.self));
      this.#others = { configuration, nodes };
    }
    return this.#others.nodes;
  }

  /**
   * Called by the host when time has passed.
   *
   * @param heard the nodes that are heard at present; missing if the group must not sleep
   * @param isCrowded whether the group should sleep as soon as it has no work
   * @param node missing if the group must not wait for slow peers and writes
   * @returns whether the group needs more ticks. If not, `woken` reports when it does
   */
  tick(heard?: ReadonlySet<string>, isCrowded?: boolean, node?: NodeView): boolean {
    if (!this.#core.isAsleep) this.#step({ kind: 'tick', heard, isCrowded, node });
    this.#reads.tick(this.#components.clock.monotonicMs());
    return !this.#core.isAsleep || this.#reads.isApplyAwaited;
  }

  /**
   * Called by the host when a node reports that it has restarted. It may have been elected since
   * then, so a follower that is awake relies on its election timeout.
   */
  peerRestarted(node: string): void {
    if (this.#core.isAsleep) this.peerLost(node);
    else if (this.leader !== null && nodeOf(this.leader) === node) this.#core.stayAwake();
  }

  /**
   * Called by the host when a node no longer leads this group, or takes part in it. A follower that
   * is awake does not campaign at once, because it could split the votes with the successor.
   */
  peerLeft(node: string): void {
    this.#core.noteLost(node);
    this.peerRestarted(node);
    this.peerChanged(node);
  }

  /** Called by the host when a node has probably ended. */
  peerLost(node: string): void {
    this.#core.noteLost(node);
    const { leader } = this;
    if (leader !== null && nodeOf(leader) === node) this.#step({ kind: 'peer-lost', member: leader });
  }

  /**
   * Called by the host when a node is back, has restarted, is lost, or has left this group.
   *
   * @param heard the nodes that are heard now, if they have changed
   */
  peerChanged(node: string, heard?: ReadonlySet<string>): void {
    if (heard !== undefined) this.#core.hear(heard);
    const { isAsleep, isLeader } = this.#core;
    if (isAsleep && isLeader && this.otherNodes.has(node)) this.#step({ kind: 'wake' });
  }

  /**
   * Called by the host for a message to this group, from any sender. Messages that no member can
   * have sent are dropped.
   */
  receive(message: Message): void {
    const reason = messageProblem(message, this.#components.format) ?? falseClaim(message, this.#core);
    if (reason !== null) this.#report({ group: this.id, kind: 'message-dropped', reason });
    else if (this.#replacesDoubtedLog(message)) {
      const what = 'an older copy has run, and the leader has trimmed the entries to compare with';
      this.#fail(new ConflictError(what, { isDoubt: true }));
    } else this.#step({ kind: 'message', message });
  }

  /** A snapshot does not show whether it contains the entries that it replaces. */
  #replacesDoubtedLog(message: Message): boolean {
    if (message.kind !== 'snapshot-chunk' && message.kind !== 'fetched-snapshot') return false;
    const core = this.#core;
    const { index, term } = message.snapshot;
    const isReplacing = message.to === this.self && index > core.commitIndex && core.termAt(index) !== term;
    return isReplacing && this.#components.commits?.isInDoubt?.(this.id, this.self) === true;
  }

  #reportLoss(): void {
    if (this.#isLossReported) return;
    this.#isLossReported = true;
    this.#report({ group: this.id, kind: 'entries-lost' });
  }

  /**
   * Settles all calls with the known outcomes, and resolves when the current write and `apply` have
   * ended. After that, nothing is written or applied. Reads from disk and the encoding of a
   * snapshot may end later.
   *
   * There is no timeout, because writes cannot be cancelled: if the disk hangs, the process has to
   * exit instead. Do not await this within `apply`. A leader does not transfer its leadership: call
   * `transfer` before.
   */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #step(input: Input, tell?: Tell): void {
    this.#steps.run(input, tell);
  }

  #take(input: Input): readonly Effect[] | null {
    if (this.#state !== 'running') return null;
    let effects: readonly Effect[] = [];
    const wasAsleep = this.#core.isAsleep;
    const nowMs = this.#components.clock.monotonicMs();
    if (input.kind === 'propose') {
      this.#isBusy = nowMs - this.#proposedAtMs < pauseMsMin;
      this.#proposedAtMs = nowMs;
      this.#notices.proposed(input.data.length);
    }
    try {
      effects = this.#core.step(input, nowMs);
      // Restore first. Otherwise the commit index of a snapshot would be applied to entries that
      // the log had before it.
      for (const effect of effects) if (effect.kind === 'restore') this.#applier.restore(effect.snapshot, effect.write);
      for (const effect of effects) this.#addWrite(effect);
      // Start the write first, because the disk takes longest. But if there are messages, the host
      // sends them first, in a microtask, so that other members begin to write, too.
      const isSending = effects.some(({ kind }) => kind === 'send');
      if (!isSending) this.#writer.start();
      for (const effect of effects) this.#carryOut(effect);
      if (isSending) void Promise.resolve().then(() => this.#writer.start());
      if (this.#isPaused || input.kind === 'propose') this.#notePause();
      if (this.#core.isCommitUntold) this.#tellCommit();
      if (wasAsleep && !this.#core.isAsleep) {
        this.#links.woken();
        this.#space.hurry();
      }
    } catch (error) {
      this.#fail(error);
    }
    return effects;
  }

  #notePause(): void {
    const wasPaused = this.#isPaused;
    this.#isPaused = this.#core.isPaused;
    if (wasPaused && !this.#isPaused) this.#components.onResumed?.();
  }

  /** A busy log or node soon sends more. The reader of a lone append must not wait for that. */
  #tellCommit(): void {
    if (this.#isBusy || this.#notices.isBusy) this.#notices.add(this.#tell);
    else this.#tell();
  }

  readonly #tell = (): void => this.#step({ kind: 'tell-commit' });

  #addWrite(effect: Effect): void {
    if (effect.kind !== 'persist' && effect.kind !== 'stage-chunk') return;
    this.#lastWrite = effect.write;
    // The effect has all fields of the operation.
    this.#writer.add(effect, effect.write, effect.kind === 'persist' ? effect.thenSend : []);
  }

  #carryOut(effect: Effect): void {
    switch (effect.kind) {
      case 'send':
        this.#links.send(effect.message);
        if (effect.message.kind === 'heartbeat-ack' && effect.message.hasLostEntries === true) this.#reportLoss();
        break;
      case 'commit':
        this.#hintCommit(effect.upTo);
        this.#placed.settle();
        this.#applier.kick();
        break;
      case 'read':
        void this.#read(effect);
        break;
      case 'read-snapshot':
        this.#snapshots.read(effect).then(
          (input) => this.#step(input),
          (error: unknown) => this.#fail(error),
        );
        break;
      case 'read-ready':
        this.#reads.confirmed(effect.token, effect.index, this.#applier.applied);
        break;
      case 'read-refused':
        this.#reads.refused(effect.token, effect.reason);
        break;
      case 'wake-others':
        this.#links.wakeOthers(effect.members);
        break;
      case 'configuration':
        this.#links.configured();
        break;
      case 'transfer-ended':
        this.#transfers.ended(effect.to, effect.isDone);
        break;
      case 'role': {
        const { role, term, leader, cause } = effect;
        const { onRole } = this.#components;
        if (onRole) this.#call('onRole', () => onRole(role, term, leader, cause));
        break;
      }
      default:
    }
  }

  /** After a crash, this member may be in an earlier term, whose leader may lack older entries. */
  #hintCommit(index: Index): void {
    const { term } = this.#core;
    if (this.#core.termAt(index) === term) this.#components.commits?.set(this.id, this.self, { index, term });
  }

  async #read({ read, first, last, bytesMax }: Extract<Effect, { kind: 'read' }>): Promise<void> {
    try {
      const entries = await this.#components.storage.read(first, last, bytesMax);
      this.#step({ kind: 'read-done', read, entries });
    } catch (error) {
      if (!(error instanceof UnreadableError)) this.#fail(error);
      else this.#step({ kind: 'read-failed', read, unreadable: error.indexes.length > 0 ? error.indexes : [first] });
    }
  }

  #writeFailed(from: number | null, error: unknown): void {
    const isFatal = !(error instanceof NoSpaceError);
    const first = from ?? this.#lastWrite + 1;
    this.#step({ kind: 'write-failed', from: first, isFatal });
    this.#applier.writeFailed(first);
    if (isFatal || this.#core.status.isHalted) this.#fail(error);
  }

  #fail(error: unknown): void {
    if (this.#state === 'stopped') this.#report({ group: this.id, kind: 'failed-while-stopping', error });
    if (this.#state !== 'running') return;
    this.#state = 'failed';
    this.#failure = error;
    this.#end();
    void this.stop();
    const { onFailed } = this.#components;
    if (onFailed) this.#call('onFailed', () => onFailed(error));
  }

  async #stop(): Promise<void> {
    if (this.#state === 'running') {
      this.#state = 'stopped';
      this.#end();
    }
    await Promise.all([this.#writer.stop(), this.#applier.stop()]);
  }

  #end(): void {
    const error = this.#endError();
    this.#notices.delete(this.#tell);
    this.#links.wakeOthers(this.#core.trustedBy);
    this.#space.end();
    this.#batch.end();
    this.#placed.end(error.message);
    this.#reads.end(error);
    this.#snapshots.end(error);
    this.#transfers.end();
  }

  #call(callback: 'onRole' | 'onFailed' | 'onIdle', run: () => unknown): void {
    callSafely(callback, { group: this.id, report: this.#report }, run);
  }

  #endError(): RaftError {
    const who = `member ${this.self} of group ${this.id}`;
    if (this.#state !== 'failed') return new RaftError('ERR_RAFT_STOPPED', `${who} was stopped`);
    const cause = this.#failure;
    const why = cause instanceof Error ? cause.message : String(cause);
    return new RaftError('ERR_RAFT_FAILED', `${who} has failed: ${why}`, { cause });
  }
}

function isBytes(data: unknown): boolean {
  return data instanceof Uint8Array || types.isUint8Array(data);
}

function notBytes(data: unknown): TypeError {
  return new TypeError(`a proposal must be a Uint8Array, got ${data === null ? 'null' : typeof data}`);
}
