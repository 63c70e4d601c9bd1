import type { Clock, Files, Random, Timer } from '@commitlog/runtime';
import { defaultSettings, type MemberId, type Message, type NodeView, nodeOf } from '../core/index.js';
import { AwakeGroups } from './awake-groups.js';
import type { CommitHints } from './commit-hints.js';
import { CommitNotices } from './commit-notices.js';
import { DiskWatch } from './disk-watch.js';
import { EarlyVotes } from './early-votes.js';
import { RaftError } from './errors.js';
import { RaftGroup } from './group.js';
import { checkInit, type GroupComponents, type GroupInit } from './group-init.js';
import { heartbeatProblem } from './inbox.js';
import { Lateness } from './lateness.js';
import { checkMachine } from './machine.js';
import { Neighbours, type NodeHeartbeat } from './neighbours.js';
import { Packets } from './packets.js';
import { callSafely, type ProblemSink, safeSink } from './problem.js';
import type { Envelope, RaftTransport } from './transport.js';

export interface HostInit {
  /**
   * Interval at which the groups are told that time has passed. Default: 50 ms. At most half of
   * each group's `heartbeatMs`.
   */
  readonly tickMs?: number;
  /**
   * Maximum data size of a packet in bytes; a single larger message is sent alone. Default: 2 MiB.
   */
  readonly packetBytesMax?: number;
  /**
   * With `sleep`: a node whose heartbeats are missing for 1.5 times as long is gone. Default:
   * 1,000 ms. Use the groups' `electionTimeoutMs`.
   */
  readonly electionTimeoutMs?: number;
  /**
   * With `sleep`: if more groups are awake, each one sleeps as soon as it has no work, and may send
   * only four heartbeats per election timeout. Default: 64.
   */
  readonly awakeMax?: number;
}

/**
 * Lets groups sleep while they have no work, and wait for nodes that are only slow. All nodes of
 * the groups need this.
 */
export interface SleepComponents {
  /** Draws the id of this start. */
  readonly random: Random;
}

export interface HostComponents {
  readonly transport: RaftTransport;
  /**
   * Its timers drive the groups. Those of `@commitlog/runtime/node` do not keep a process alive.
   */
  readonly clock: Clock;
  /**
   * With this, groups without work exchange no messages. The transport must have `sendHeartbeat`.
   */
  readonly sleep?: SleepComponents;
  /** With this, members also protect the entries that were committed just before a restart. */
  readonly commits?: CommitHints | undefined;
  /**
   * The file system of the groups. With it, a disk counts as working while any of its syncs end,
   * even if each write of a group needs many of them.
   */
  readonly files?: Pick<Files, 'watchSyncs'> | undefined;
  /** Called for problems that stop nothing, in the host or in a group without its own listener. */
  readonly onProblem?: ProblemSink;
}

/** How often the other nodes of the groups are determined, and whether they understand sleep. */
const ticksPerSearch = 10;
/** Number of heartbeats of this node per election timeout, so that some may be lost. */
const heartbeatsPerTimeout = 4;
/** Limits the delay of a group's heartbeats, in election timeouts. Followers wait for five. */
const backlogTimeoutsMax = 2;

/** A group on this node, from the request to open it until it has stopped. */
interface Opened {
  group: RaftGroup | null;
  readonly opening: Promise<RaftGroup>;
  closing: Promise<void> | null;
}

/**
 * All groups of one node, on one transport and one timer. Their messages of one turn are combined
 * into one packet per node and lane, so the heartbeats of a thousand groups cost little more than
 * those of one.
 */
export class RaftHost {
  readonly #tickMs: number;
  readonly #transport: RaftTransport;
  readonly #clock: Clock;
  readonly #report: ProblemSink;
  readonly #commits: CommitHints | undefined;
  readonly #sleep: SleepComponents | undefined;
  readonly #electionTimeoutMs: number;
  /** Missing while no group may sleep. */
  #neighbours: Neighbours | undefined;
  /** The other nodes of all groups. */
  #nodes: ReadonlySet<string> = new Set();
  /** Whether the members of a group may have changed since these nodes were determined. */
  #isSearchNeeded = true;
  #ticks = 0;
  #heartbeatDueTick = 0;
  /** From this time on, the next heartbeats do not wait for their tick. */
  #heartbeatLateAtMs = Number.POSITIVE_INFINITY;
  readonly #disk: DiskWatch;
  readonly #lateness: Lateness = new Lateness();
  readonly #groups: Map<string, Opened> = new Map();
  readonly #awake: AwakeGroups;
  readonly #packets: Packets;
  readonly #notices: CommitNotices;
  readonly #early: EarlyVotes = new EarlyVotes();
  #isFlushing = false;
  #timer: Timer | null = null;
  /** Number of ticks that the timer stands for, and since when it has skipped some. */
  #plannedTicks = 1;
  #skippingSinceMs: number | undefined;
  #isStarted = false;

  /** @throws RangeError if a setting is not a number above 0 */
  constructor(init: HostInit, components: HostComponents) {
    const { tickMs = 50, packetBytesMax = 2 * 1024 * 1024 } = init;
    const { electionTimeoutMs = defaultSettings.electionTimeoutMs, awakeMax = 64 } = init;
    for (const [name, value] of Object.entries({ tickMs, packetBytesMax, electionTimeoutMs })) {
      if (!(Number.isFinite(value) && value > 0)) throw new RangeError(`${name} must be above 0, got ${value}`);
    }
    if (!(awakeMax >= 0)) throw new RangeError(`awakeMax must be at least 0, got ${awakeMax}`);
    this.#tickMs = tickMs;
    this.#packets = new Packets(packetBytesMax);
    this.#notices = new CommitNotices(components.clock);
    this.#transport = components.transport;
    this.#clock = components.clock;
    this.#commits = components.commits;
    this.#disk = new DiskWatch(components.files);
    this.#sleep = components.transport.sendHeartbeat === undefined ? undefined : components.sleep;
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#awake = new AwakeGroups({
      awakeMax,
      roundMs: this.#sleep === undefined ? 0 : electionTimeoutMs / heartbeatsPerTimeout,
    });
    this.#report = safeSink(components.onProblem);
  }

  /** Starts all groups, including those opened later. */
  start(): void {
    if (this.#isStarted) return;
    this.#isStarted = true;
    this.#disk.start();
    const { random } = this.#sleep ?? {};
    this.#neighbours = random && this.#newNeighbours(random);
    this.#transport.listen(
      (packet) => this.#receive(packet),
      (node) => this.#lost(node),
      (node, heartbeat) => this.#heard(node, heartbeat),
    );
    this.#arm();
  }

  /** Number of open groups that sleep, because they have no work. */
  get sleeping(): number {
    let count = 0;
    for (const { group } of this.#groups.values()) if (group !== null && !this.#awake.has(group)) count += 1;
    return count;
  }

  /**
   * The share of about the last ten seconds in which this host's timer was overdue, from 0 to 1. It
   * is high if the process gets less processor time than its work needs.
   */
  get lateness(): number {
    return this.#lateness.share;
  }

  /**
   * Whether the heartbeats of another node have stopped for at least `electionTimeoutMs`. False for
   * a node that has never sent one, and so always without `sleep`.
   */
  isSilent(node: string): boolean {
    return this.#neighbours?.isSilent(node) ?? false;
  }

  /** Whether another node has sent a heartbeat within 1.5 election timeouts. Needs `sleep`. */
  isHeard(node: string): boolean {
    return this.#neighbours?.heard.has(node) ?? false;
  }

  /**
   * The other nodes of the groups that have confirmed no heartbeat of this one for ten election
   * timeouts. Always empty without `sleep`.
   */
  get unreachable(): readonly string[] {
    return [...this.#nodes].filter((node) => this.#neighbours?.isUnreachable(node));
  }

  /** This node's member of a group; `undefined` unless it is open. */
  groupOf(id: string): RaftGroup | undefined {
    return this.#groups.get(id)?.group ?? undefined;
  }

  /** The open groups that do not sleep. */
  get awakeGroups(): readonly RaftGroup[] {
    return this.#awake.all;
  }

  /**
   * Closes all groups, including those being opened. Call `transfer` first to hand over leadership.
   */
  async stop(): Promise<void> {
    if (this.#isStarted) {
      this.#isStarted = false;
      this.#timer?.cancel();
      this.#disk.stop();
      this.#transport.listen(null);
    }
    await Promise.all([...this.#groups.keys()].map((id) => this.close(id)));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /**
   * Opens this node's member of a group: loads its disk, restores its state machine, and starts to
   * take part. The member may fail before the caller has it: see its `state` and `failure`.
   *
   * @throws TypeError if the group is open or still closing, because a disk has one member at a
   * time; or if the machine has only one of `snapshot` and `restore`
   * @throws RangeError if a setting is invalid
   * @throws RaftError `ERR_RAFT_STORAGE` if the disk does not contain what it lists;
   * `ERR_RAFT_STOPPED` if it was closed meanwhile
   */
  async open(id: string, init: GroupInit, components: Omit<GroupComponents, 'clock'>): Promise<RaftGroup> {
    checkInit(init, this.#tickMs);
    checkMachine(components.machine);
    if (this.#groups.has(id)) throw new TypeError(`group ${id} is open on this node already`);
    const links = {
      send: (message: Message) => this.#send(id, message),
      wakeOthers: (members: readonly MemberId[]) => this.#wakeOthers(id, members),
      disk: this.#disk,
      notices: this.#notices,
      configured: () => {
        this.#isSearchNeeded = true;
      },
      woken: () => {
        if (opened.group !== null) this.#awake.add(opened.group);
        this.#stopSkipping();
      },
    };
    const opening = RaftGroup.load(id, init, links, {
      onProblem: this.#report,
      commits: this.#commits,
      ...components,
      clock: this.#clock,
    });
    const opened: Opened = { group: null, opening, closing: null };
    this.#groups.set(id, opened);
    let group: RaftGroup;
    try {
      group = await opening;
    } catch (error) {
      if (opened.closing === null) this.#groups.delete(id);
      throw error;
    }
    if (opened.closing !== null) {
      throw new RaftError('ERR_RAFT_STOPPED', `group ${id} was closed while it was being opened`);
    }
    opened.group = group;
    this.#awake.add(group);
    this.#stopSkipping();
    this.#isSearchNeeded = true;
    const early = this.#early.take(id, this.#clock.monotonicMs());
    if (early !== undefined && this.#isStarted) group.receive(early);
    return group;
  }

  /**
   * Closes one group. Resolves when its disk and its state machine are idle (see `RaftGroup.stop`).
   */
  async close(id: string): Promise<void> {
    const opened = this.#groups.get(id);
    if (opened === undefined) return;
    opened.closing ??= this.#close(id, opened);
    await opened.closing;
  }

  async #close(id: string, { opening }: Opened): Promise<void> {
    // A group that could not be opened has nothing to stop. Its caller gets the error.
    const group = await opening.catch(() => null);
    await group?.stop();
    if (group !== null) this.#awake.delete(group);
    this.#groups.delete(id);
    this.#isSearchNeeded = true;
  }

  /**
   * Set again after each run instead of at a fixed rate: after a pause it fires once, not once for
   * every missed tick.
   */
  #arm(): void {
    const ticks = this.#ticksToSkip + 1;
    this.#skippingSinceMs = ticks > 1 ? this.#clock.monotonicMs() : undefined;
    this.#tickAfter(ticks * this.#tickMs, ticks);
  }

  /** While all groups sleep, nothing is due before this node's next heartbeats. */
  get #ticksToSkip(): number {
    if (!this.#awake.isEmpty || this.#neighbours === undefined) return 0;
    return Math.max(0, Math.ceil(this.#heartbeatDueTick - this.#ticks) - 1);
  }

  /** Something needs the next tick. */
  #stopSkipping(): void {
    if (this.#skippingSinceMs === undefined || !this.#isStarted) return;
    const passedMs = this.#clock.monotonicMs() - this.#skippingSinceMs;
    const ticks = Math.min(Math.floor(passedMs / this.#tickMs) + 1, this.#plannedTicks);
    this.#skippingSinceMs = undefined;
    this.#tickAfter(Math.max(0, ticks * this.#tickMs - passedMs), ticks);
  }

  #tickAfter(ms: number, ticks: number): void {
    this.#timer?.cancel();
    this.#plannedTicks = ticks;
    const setAtMs = this.#clock.monotonicMs();
    this.#timer = this.#clock.after(ms, () => {
      if (!this.#isStarted) return;
      this.#lateness.note(ms, this.#clock.monotonicMs() - setAtMs);
      this.#skippingSinceMs = undefined;
      for (let skipped = 1; skipped < ticks; skipped += 1) this.#tickNeighbours();
      const heard = this.#tickNeighbours();
      this.#awake.tick(this.#clock.monotonicMs(), heard, heard && this.#view());
      // A listener for role changes may have stopped and restarted this host.
      if (this.#isStarted) this.#arm();
    });
  }

  #view(): NodeView | undefined {
    if (this.#neighbours === undefined || this.#awake.isEmpty) return undefined;
    const { alive } = this.#neighbours;
    const backlogMs = Math.min(this.#lateness.backlogMs, backlogTimeoutsMax * this.#electionTimeoutMs);
    return { ranMs: this.#ticks * this.#tickMs, alive, diskSilentMs: this.#disk.silentTicks * this.#tickMs, backlogMs };
  }

  #newNeighbours(random: Random): Neighbours {
    return new Neighbours(
      { electionTimeoutMs: this.#electionTimeoutMs, tickMs: this.#tickMs },
      {
        random,
        events: {
          lost: (node) => this.#lost(node),
          restarted: (node) => {
            for (const { group } of this.#groups.values()) group?.peerRestarted(node);
          },
          changed: (node) => {
            for (const { group } of this.#groups.values()) group?.peerChanged(node, this.#neighbours?.heard);
          },
          left: (node, id) => this.#groups.get(id)?.group?.peerLeft(node),
        },
      },
    );
  }

  /**
   * Sends this node's heartbeats when they are due.
   *
   * @returns the nodes that are heard at present; undefined if no group may sleep
   */
  #tickNeighbours(): ReadonlySet<string> | undefined {
    const neighbours = this.#neighbours;
    if (neighbours === undefined) return undefined;
    const isSearchDue = this.#ticks % ticksPerSearch === 0;
    this.#ticks += 1;
    neighbours.tick(this.#lateness.tickWeight);
    this.#disk.tick();
    if (isSearchDue && this.#isSearchNeeded) {
      this.#nodes = this.#findNodes();
      this.#isSearchNeeded = false;
    }
    if (this.#ticks >= this.#heartbeatDueTick) this.#sendHeartbeats();
    else this.#sendLateHeartbeats();
    return neighbours.heard;
  }

  #sendHeartbeats(): void {
    const everyMs = this.#electionTimeoutMs / heartbeatsPerTimeout;
    this.#heartbeatDueTick = this.#ticks + everyMs / this.#tickMs;
    this.#heartbeatLateAtMs = this.#clock.monotonicMs() + everyMs + this.#tickMs;
    const reporting = { group: null, report: this.#report };
    for (const [node, heartbeat] of this.#neighbours?.heartbeats(this.#nodes) ?? []) {
      callSafely('send', reporting, () => this.#transport.sendHeartbeat?.(node, heartbeat));
    }
  }

  /**
   * On an overloaded node, one turn of the event loop can take seconds, and no timer fires in it.
   * So each packet is an occasion to show that this node is alive.
   */
  #sendLateHeartbeats(): void {
    if (this.#isStarted && this.#clock.monotonicMs() >= this.#heartbeatLateAtMs) this.#sendHeartbeats();
  }

  #findNodes(): ReadonlySet<string> {
    const found = new Set<string>();
    for (const { group } of this.#groups.values()) for (const node of group?.otherNodes ?? []) found.add(node);
    return found;
  }

  #lost(node: string): void {
    for (const { group } of this.#groups.values()) group?.peerLost(node);
  }

  #heard(node: string, heartbeat: NodeHeartbeat): void {
    const reason = heartbeatProblem(heartbeat);
    if (reason !== null) {
      this.#report({ group: null, kind: 'message-dropped', reason });
      return;
    }
    this.#neighbours?.receive(node, heartbeat);
  }

  #wakeOthers(group: string, members: readonly MemberId[]): void {
    for (const member of members) this.#neighbours?.leave(group, nodeOf(member));
    // With the next tick.
    if (members.length === 0) return;
    this.#heartbeatDueTick = 0;
    this.#stopSkipping();
  }

  #receive(packet: readonly Envelope[]): void {
    this.#sendLateHeartbeats();
    if (!Array.isArray(packet)) {
      this.#report({ group: null, kind: 'message-dropped', reason: 'a packet must be a list of envelopes' });
      return;
    }
    for (const envelope of packet as readonly (Envelope | null | undefined)[]) {
      const group = this.#groups.get(envelope?.group as string)?.group;
      // A message for a group that is not on this node is not an error.
      if (group) group.receive(envelope!.message);
      else if (typeof envelope?.group === 'string') this.#early.add(envelope, this.#clock.monotonicMs());
    }
  }

  #send(group: string, message: Message): void {
    this.#packets.add(group, message);
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    // `queueMicrotask` is slower: in Node.js it creates an async resource.
    void Promise.resolve().then(() => this.#flush());
  }

  #flush(): void {
    this.#notices.beforeSending();
    this.#isFlushing = false;
    this.#sendLateHeartbeats();
    this.#packets.take((node, lane, packet) => {
      callSafely('send', { group: null, report: this.#report }, () => this.#transport.send(node, lane, packet));
    });
  }
}
