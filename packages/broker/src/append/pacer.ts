import type { Member, ServedLog } from '@commitlog/replicated-log';
import type { Clock } from '@commitlog/runtime';
import { type BatchSet, Rounds } from './rounds.js';
import { ClientWindow, type Flow, grantedBytes, SharedWindow } from './windows.js';

/** While batches wait, this is how often the pacer looks for stalled groups and full disks. */
const checkMs = 125;

export interface PacedQueue {
  /** The name of its log. */
  readonly log: string;
  readonly pace: ClientPace;
  readonly waitingBytes: number;
  /** Sends as many batches as `Pacer.delay` allows. */
  drain(): void;
}

/** A batch in flight. */
export interface PacedBatch {
  readonly set: BatchSet;
  readonly flow: Flow;
  readonly bytes: number;
  readonly sentMs: number;
}

/** The pacer's state for one client. */
export class ClientPace {
  readonly ready: Set<PacedQueue> = new Set();
  /** The queues that wait for the window, the oldest first. */
  readonly delayed: Set<PacedQueue> = new Set();
  /** The queues that wait for a group which has stalled. */
  readonly stalled: Set<PacedQueue> = new Set();
  readonly flows: Map<Member, Flow> = new Map();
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
 * - `turn`: the loop runs at the end of a turn of the event loop, and forms one round of limited
 *   size. Clients take turns in it.
 * - `window`: a client has limited bytes in flight, and the limit shrinks while answers are slow.
 *   Batches that are larger than that limit wait in line for a window that all clients share.
 * - `commit`: small batches wait for the round in flight (`rounds.ts`), and a client's batches for
 *   a stalled group wait until it stores one.
 */
export class Pacer {
  readonly #clock: Clock;
  readonly #shared: SharedWindow<PacedQueue>;
  /** The clients that may have something to send. The one that was served last is at the end. */
  readonly #clients = new Set<ClientPace>();
  readonly #rounds: Rounds<PacedQueue>;
  /** Number of clients that wait for their windows. They share the minimum of one window. */
  #delayedClients = 0;
  #isRunDue = false;
  /** The queues that wait for each hold. */
  readonly #holds = new Map<(log: string) => boolean, Set<PacedQueue>>();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#shared = new SharedWindow(clock);
    this.#rounds = new Rounds(clock, (queue) => this.schedule(queue));
  }

  /** Drains a queue in its turn. On an idle node, that is at the end of the event loop's turn. */
  schedule(queue: PacedQueue): void {
    queue.pace.ready.add(queue);
    this.#wake(queue.pace);
  }

  /** Drains no queue of some logs. @returns a function that ends this */
  hold(isHeld: (log: string) => boolean): () => void {
    const queues = new Set<PacedQueue>();
    this.#holds.set(isHeld, queues);
    return () => {
      if (this.#holds.delete(isHeld)) for (const queue of queues) this.schedule(queue);
    };
  }

  /** @returns why a queue must keep its next batch, if it must. It is drained again after that */
  delay(queue: PacedQueue, { member }: ServedLog, bytes: number): 'window' | 'commit' | undefined {
    const { pace } = queue;
    // The replica refuses the batch at once.
    if (!member.isLeader) return undefined;
    const flow = pace.flows.get(member);
    // With full disks, the batches in flight may wait for hours, and Raft refuses new ones at once.
    if (flow?.isStalled && !member.status.isRefusingData) {
      this.#leaveLine(queue);
      pace.stalled.add(queue);
      this.#watch(pace);
      return 'commit';
    }
    if (this.#rounds.holds(queue, member)) return 'commit';
    if ((flow?.bytes ?? 0) + bytes <= grantedBytes || this.#fitsWindows(queue, bytes)) return undefined;
    pace.delayed.add(queue);
    this.#watch(pace);
    return 'window';
  }

  /** Call this when the batch that was delayed no longer waits for its replica. */
  cancel(queue: PacedQueue): void {
    queue.pace.delayed.delete(queue);
    queue.pace.stalled.delete(queue);
    this.#rounds.forget(queue);
    this.#leaveLine(queue);
  }

  /** Counts a batch until {@link answered}. */
  sent({ pace }: PacedQueue, replica: ServedLog, bytes: number): PacedBatch {
    const sentMs = this.#clock.monotonicMs();
    const flow = pace.flows.get(replica.member) ?? { batches: 0, bytes: 0, progressMs: sentMs, isStalled: false };
    if (flow.batches === 0) pace.flows.set(replica.member, flow);
    flow.batches += 1;
    pace.window.update(flow, bytes, flow.isStalled);
    const batch = { set: this.#rounds.add(replica, bytes, sentMs), flow, bytes, sentMs };
    if (bytes > pace.window.bytes) this.#shared.add(batch, sentMs + pace.window.stallMs);
    return batch;
  }

  answered({ pace }: PacedQueue, batch: PacedBatch, isStored: boolean): void {
    const { set, flow, bytes, sentMs } = batch;
    const nowMs = this.#clock.monotonicMs();
    if (flow.isStalled && (isStored || flow.batches === 1)) this.#scheduleStalled(pace);
    // A refusal is no progress: a group with full disks refuses new batches and keeps the old ones.
    if (isStored) {
      if (flow.isStalled) pace.window.update(flow, 0, false);
      flow.progressMs = nowMs;
      pace.window.stored(nowMs - sentMs);
    }
    this.#resizeWindows(pace, batch, pace.window.isSlow(nowMs - sentMs), isStored);
    flow.batches -= 1;
    pace.window.update(flow, -bytes, flow.isStalled);
    if (flow.batches === 0) pace.flows.delete(set.replica.member);
    if (pace.delayed.size > 0) this.#wake(pace);
    // The client's next logs may be on more distant nodes.
    else if (pace.flows.size === 0) pace.window.forgetFastest();
    this.#rounds.answered(set, isStored, nowMs);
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
    this.#clock.after(0, this.#loop);
  }

  readonly #loop = (): void => {
    for (const pace of this.#clients) {
      if (this.#rounds.isFull) break;
      this.#clients.delete(pace);
      const queues = pace.hasRoom && pace.delayed.size > 0 ? pace.delayed : pace.ready;
      const queue = queues.values().next().value;
      if (queue === undefined) continue;
      queues.delete(queue);
      this.#clients.add(pace);
      if (this.#holds.size === 0 || !this.#waitsForHold(queue)) queue.drain();
    }
    this.#isRunDue = this.#clients.size > 0;
    if (this.#isRunDue) this.#clock.after(0, this.#loop);
    this.#rounds.propose();
  };

  #waitsForHold(queue: PacedQueue): boolean {
    const hold = this.#holds.entries().find(([isHeld]) => isHeld(queue.log));
    hold?.[1].add(queue);
    return hold !== undefined;
  }

  #scheduleStalled({ stalled }: ClientPace): void {
    for (const queue of stalled) this.schedule(queue);
    stalled.clear();
  }

  /**
   * A group without a quorum must not keep the window from the client's other logs. And no event
   * reports a full disk, after which the batches that wait for a stalled group need their refusal.
   */
  #watch(pace: ClientPace): void {
    if (pace.isWatched) return;
    pace.isWatched = true;
    const sharers = pace.delayed.size > 0 ? 1 : 0;
    this.#delayedClients += sharers;
    this.#clock.after(checkMs, () => {
      pace.isWatched = false;
      this.#delayedClients -= sharers;
      this.#scheduleStalled(pace);
      if (pace.delayed.size === 0) return;
      for (const flow of pace.flows.values()) {
        if (flow.isStalled || this.#clock.monotonicMs() - flow.progressMs < pace.window.stallMs) continue;
        pace.window.update(flow, 0, true);
      }
      this.#wake(pace);
      if (pace.inLine !== undefined) this.schedule(pace.inLine);
      this.#watch(pace);
    });
  }
}
