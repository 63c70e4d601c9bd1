import type { ServedLog } from '@commitlog/replicated-log';
import type { Clock } from '@commitlog/runtime';
import { ClientWindow, type Flow, grantedBytes, SharedWindow } from './windows.js';

const kib = 1024;
/** Number of small sets in one turn of the event loop. They share a frame to each other node. */
const setsPerTurn = 32;
/** A larger set counts as several, because a connection drops what exceeds its queue. */
const setWeight = { bytesPerUnit: 32 * kib, max: setsPerTurn / 4 };
/** With this many sets in flight, a node is busy. */
const busySets = 4;
/** A queue with this much does not wait for more. Java's five batches in flight are less. */
const fullSetBytes = 128 * kib;
/** While batches wait, this is how often the pacer looks for stalled groups and full disks. */
const checkMs = 125;

export interface PacedQueue {
  readonly pace: ClientPace;
  readonly waitingBytes: number;
  /** Sends as many batches as `Pacer.delay` allows. */
  drain(): void;
}

/** A Raft group that this node leads, while it has batches in flight. */
interface Group {
  readonly member: ServedLog['member'];
  setsInFlight: number;
  newest: BatchSet | undefined;
  /** The queues that join its next set. */
  readonly waiting: Set<PacedQueue>;
  stopWatching: (() => void) | undefined;
}

/** The batches that a group gets in one run of the loop. They share a proposal and an fsync. */
interface BatchSet {
  readonly group: Group;
  readonly run: number;
  weight: number;
  unanswered: number;
}

/** A batch in flight. */
export interface PacedBatch {
  readonly set: BatchSet;
  readonly bytes: number;
  readonly sentMs: number;
}

/** The pacer's state for one client. */
export class ClientPace {
  readonly ready: Set<PacedQueue> = new Set();
  /** The queues that wait for the window, the oldest first. */
  readonly delayed: Set<PacedQueue> = new Set();
  readonly flows: Map<Group, Flow> = new Map();
  readonly window: ClientWindow = new ClientWindow();
  /** Its queue in the line of the shared window. Meanwhile, its other queues wait for this one. */
  inLine: PacedQueue | undefined;
  /** Kept until such a batch is stored, so that the waits for its blocked logs do not add up. */
  inLineSinceMs: number | undefined;
  /** Whether a timer will look for its stalled flows. */
  isWatched = false;

  get hasRoom(): boolean {
    return this.inLine === undefined && this.window.hasRoom;
  }
}

/**
 * The scheduler's loop, which decides when each queue sends. Once proposed, a batch is ahead of all
 * later ones: on the connections between the nodes, and on the disks. So a backlog must stay in its
 * queue, where it delays no other client. A batch waits for three things:
 *
 * - `turn`: clients take turns, and a turn of the event loop begins a limited number of sets. If a
 *   thousand groups wrote at once, Raft would take their delay for a stalled disk.
 * - `window`: a client has limited bytes in flight, and the limit shrinks while answers are slow.
 *   Batches that are larger than that limit wait in line for a window that all clients share.
 * - `commit`: on a busy node, small batches wait for their group's previous set, and form the next.
 */
export class Pacer {
  readonly #clock: Clock;
  readonly #shared: SharedWindow<PacedQueue>;
  /** The clients that may have something to send. The one that was served last is at the end. */
  readonly #clients = new Set<ClientPace>();
  readonly #groups = new Map<Group['member'], Group>();
  /** The queues that join a set which has just begun. */
  readonly #joining: PacedQueue[] = [];
  #setsInFlight = 0;
  /** Number of clients that wait for their windows. They share the minimum of one window. */
  #delayedClients = 0;
  #weightOfTurn = 0;
  #run = 0;
  #isRunDue = false;
  #isWatchingDisks = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#shared = new SharedWindow(clock);
  }

  /** Drains a queue in its turn. On an idle node, that is in the next microtask. */
  schedule(queue: PacedQueue): void {
    queue.pace.ready.add(queue);
    this.#wake(queue.pace);
  }

  /** @returns why a queue must keep its next batch, if it must. It is drained again after that */
  delay(queue: PacedQueue, replica: ServedLog, bytes: number): 'window' | 'commit' | undefined {
    const { pace } = queue;
    const { member } = replica;
    // The replica refuses the batch at once.
    if (!member.isLeader) return undefined;
    const group = this.#groups.get(member);
    const flow = group && pace.flows.get(group);
    // With full disks, the sets in flight may wait for hours, and Raft refuses new ones at once.
    if (group !== undefined && (flow?.isStalled || this.#collects(group, queue)) && !member.status.isRefusingData) {
      this.#leaveLine(queue);
      group.waiting.add(queue);
      group.stopWatching ??= replica.watchAppends(() => {
        if (!member.isLeader) this.#scheduleWaiting(group);
      });
      this.#watchForFullDisks();
      return 'commit';
    }
    if ((flow?.bytes ?? 0) + bytes <= grantedBytes || this.#fitsWindows(queue, bytes)) return undefined;
    pace.delayed.add(queue);
    this.#watchForStalls(pace);
    return 'window';
  }

  /** Call this when the batch that was delayed for a replica no longer waits for it. */
  cancel(queue: PacedQueue, { member }: ServedLog): void {
    queue.pace.delayed.delete(queue);
    this.#leaveLine(queue);
    const group = this.#groups.get(member);
    if (group?.waiting.delete(queue)) this.#forgetIfIdle(group);
  }

  /** Counts a batch until {@link answered}. */
  sent({ pace }: PacedQueue, { member }: ServedLog, bytes: number): PacedBatch {
    const sentMs = this.#clock.monotonicMs();
    const set = this.#currentSetOf(member);
    set.unanswered += 1;
    this.#addWeight(set, bytes / setWeight.bytesPerUnit);
    const flow = pace.flows.get(set.group) ?? { batches: 0, bytes: 0, progressMs: sentMs, isStalled: false };
    pace.flows.set(set.group, flow);
    flow.batches += 1;
    pace.window.update(flow, bytes, flow.isStalled);
    const batch = { set, bytes, sentMs };
    if (bytes > pace.window.bytes) this.#shared.add(batch, sentMs + pace.window.stallMs);
    return batch;
  }

  answered({ pace }: PacedQueue, batch: PacedBatch, isStored: boolean): void {
    const { set, bytes, sentMs } = batch;
    const flow = pace.flows.get(set.group)!;
    const nowMs = this.#clock.monotonicMs();
    // A refusal is no progress: a group with full disks refuses new batches and keeps the old ones.
    if (isStored) {
      if (flow.isStalled) pace.window.update(flow, 0, false);
      flow.progressMs = nowMs;
      pace.window.stored(nowMs - sentMs);
    }
    this.#resizeWindows(pace, batch, pace.window.isSlow(nowMs - sentMs), isStored);
    flow.batches -= 1;
    pace.window.update(flow, -bytes, flow.isStalled);
    if (flow.batches === 0) pace.flows.delete(set.group);
    if (pace.delayed.size > 0) this.#wake(pace);
    // The client's next logs may be on more distant nodes.
    else if (pace.flows.size === 0) pace.window.forgetFastest();
    set.unanswered -= 1;
    if (set.unanswered === 0) this.#endSet(set.group);
  }

  #fitsWindows(queue: PacedQueue, bytes: number): boolean {
    const { pace } = queue;
    if (pace.inLine !== queue && (!pace.hasRoom || bytes <= pace.window.bytes)) return pace.hasRoom;
    pace.inLine = queue;
    pace.inLineSinceMs ??= this.#clock.monotonicMs();
    const fits = this.#shared.admits(queue, bytes, pace.inLineSinceMs);
    if (fits) this.#leaveLine(queue);
    return fits;
  }

  #leaveLine(queue: PacedQueue): void {
    const { pace } = queue;
    if (pace.inLine !== queue) return;
    pace.inLine = undefined;
    this.#shared.leave(queue);
    if (pace.delayed.size > 0) this.#wake(pace);
    this.#advanceLine();
  }

  #advanceLine(): void {
    const first = this.#shared.firstInLine;
    if (first !== undefined) this.schedule(first);
  }

  /** While clients wait in line, only the shared window grows, so that no client passes them. */
  #resizeWindows(pace: ClientPace, batch: PacedBatch, isSlow: boolean, isStored: boolean): void {
    const { window, delayed } = pace;
    const hasLine = this.#shared.firstInLine !== undefined;
    const isNeeded = isStored && !hasLine && (delayed.size > 0 || window.isHalfFull);
    window.resize(batch.bytes, isSlow, isNeeded, Math.max(this.#delayedClients, 1));
    if (!this.#shared.remove(batch)) return;
    if (isStored) pace.inLineSinceMs = undefined;
    this.#shared.resize(batch.bytes, isSlow, isStored && hasLine, 1);
    this.#advanceLine();
  }

  #wake(pace: ClientPace): void {
    this.#clients.add(pace);
    if (this.#isRunDue) return;
    this.#isRunDue = true;
    void Promise.resolve().then(this.#loop);
  }

  /** It is synchronous, so a replica proposes all that it gets here together. */
  readonly #loop = (): void => {
    this.#run += 1;
    for (const pace of this.#clients) {
      if (this.#weightOfTurn >= setsPerTurn) break;
      this.#clients.delete(pace);
      const queues = pace.hasRoom && pace.delayed.size > 0 ? pace.delayed : pace.ready;
      const queue = queues.values().next().value;
      if (queue === undefined) continue;
      queues.delete(queue);
      this.#clients.add(pace);
      queue.drain();
      for (const joining of this.#joining) joining.drain();
      this.#joining.length = 0;
    }
    this.#isRunDue = false;
  };

  readonly #nextTurn = (): void => {
    this.#weightOfTurn = 0;
    this.#loop();
  };

  #collects({ setsInFlight, newest }: Group, queue: PacedQueue): boolean {
    // It would lose its place in line.
    if (queue.pace.inLine === queue) return false;
    const isBusy = setsInFlight > 0 && this.#setsInFlight >= busySets;
    return isBusy && newest?.run !== this.#run && queue.waitingBytes < fullSetBytes;
  }

  #currentSetOf(member: Group['member']): BatchSet {
    let group = this.#groups.get(member);
    if (group === undefined) {
      group = { member, setsInFlight: 0, newest: undefined, waiting: new Set(), stopWatching: undefined };
      this.#groups.set(member, group);
    }
    if (group.newest?.run === this.#run) return group.newest;
    group.newest = { group, run: this.#run, weight: 0, unanswered: 0 };
    group.setsInFlight += 1;
    this.#setsInFlight += 1;
    this.#addWeight(group.newest, 1);
    for (const queue of group.waiting) this.#joining.push(queue);
    return group.newest;
  }

  #addWeight(set: BatchSet, weight: number): void {
    if (this.#weightOfTurn === 0) this.#clock.after(0, this.#nextTurn);
    const added = Math.min(weight, setWeight.max - set.weight);
    set.weight += added;
    this.#weightOfTurn += added;
  }

  #endSet(group: Group): void {
    group.setsInFlight -= 1;
    this.#setsInFlight -= 1;
    this.#scheduleWaiting(group);
    this.#forgetIfIdle(group);
  }

  #scheduleWaiting({ waiting }: Group): void {
    for (const queue of waiting) this.schedule(queue);
  }

  #forgetIfIdle({ member, setsInFlight, waiting, stopWatching }: Group): void {
    if (setsInFlight > 0 || waiting.size > 0) return;
    stopWatching?.();
    this.#groups.delete(member);
  }

  /** No event reports a full disk, and the batches that wait for a commit need their refusal. */
  #watchForFullDisks(): void {
    if (this.#isWatchingDisks) return;
    this.#isWatchingDisks = true;
    this.#clock.after(checkMs, () => {
      this.#isWatchingDisks = false;
      for (const group of this.#groups.values()) {
        if (group.waiting.size === 0) continue;
        if (group.member.status.isRefusingData) this.#scheduleWaiting(group);
        this.#watchForFullDisks();
      }
    });
  }

  /** A group without a quorum must not keep the window from the client's other logs. */
  #watchForStalls(pace: ClientPace): void {
    if (pace.isWatched) return;
    pace.isWatched = true;
    this.#delayedClients += 1;
    this.#clock.after(checkMs, () => {
      pace.isWatched = false;
      this.#delayedClients -= 1;
      if (pace.delayed.size === 0) return;
      for (const flow of pace.flows.values()) {
        if (flow.isStalled || this.#clock.monotonicMs() - flow.progressMs < pace.window.stallMs) continue;
        pace.window.update(flow, 0, true);
      }
      this.#wake(pace);
      if (pace.inLine !== undefined) this.schedule(pace.inLine);
      this.#watchForStalls(pace);
    });
  }
}
