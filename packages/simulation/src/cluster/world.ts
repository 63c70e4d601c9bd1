import { sleep } from '@commitlog/runtime';
import { SimulatedClock } from '../clock.js';
import type { SeededRandom } from '../random.js';

/** The violation of an invariant. */
export class Violation extends Error {
  constructor(
    readonly invariant: string,
    what: string,
  ) {
    super(what);
  }
}

/** The network and the answers of members. */
export interface WorldPlan {
  readonly networkMsMax: number;
  /** Probability that a packet is lost, or delivered twice. */
  readonly lossRate: number;
  /** Maximum delay of an answer from a member to its caller. */
  readonly answerMsMax: number;
  /** Whether all callers rest at the same times, so that the members have no work. */
  readonly hasRests?: boolean;
  /** Whether processes use their disks through `DiskThreads`, so that these can be slow. */
  readonly hasDiskThreads?: boolean;
}

/** All callers rest at the end of each period. */
const period = { ms: 4000, restMs: 1600 };

export interface WorldComponents {
  readonly random: SeededRandom;
  /** Resolves when all pending promise callbacks have run. */
  readonly drain: () => Promise<void>;
  /** Receives all events in order. The same seed gives the same events. */
  readonly trace: (event: Readonly<Record<string, unknown>>) => void;
}

/** A process as seen by the world. */
export interface Mortal {
  readonly isDead: boolean;
  /** Runs a timer, or delivers a packet, unless the process has ended. */
  run(callback: () => void): void;
}

type Receive = (packet: never) => void;
type Heard = (node: string, heartbeat: never) => void;

/** Connects a process to the network: a `RaftTransport` of `@commitlog/raft`. */
export interface Transport {
  send(to: string, lane: string, packet: unknown): void;
  sendHeartbeat(to: string, heartbeat: unknown): void;
  /** The receiver gets the packets of its group, whose type the world does not know. */
  listen(receive: Receive | null, lost?: (node: string) => void, heard?: Heard): void;
}

/**
 * Virtual time, a network that loses, duplicates and delays packets and can be cut in one or both
 * directions, and the first violation.
 */
export class World<Plan extends WorldPlan = WorldPlan> {
  readonly clock: SimulatedClock = new SimulatedClock();
  readonly plan: Plan;
  readonly random: SeededRandom;
  /** From now on there are no faults, and callers start nothing new. */
  isHealed = false;
  readonly #with: WorldComponents;
  readonly #receivers: Map<string, { readonly receive: Receive; readonly heard: Heard | undefined }> = new Map();
  /** Links that drop all packets, as `from>to`, or those of one lane, as `from>to lane`. */
  readonly #cut: Set<string> = new Set();
  #violation: Violation | null = null;

  constructor(plan: Plan, components: WorldComponents) {
    this.plan = plan;
    this.random = components.random;
    this.#with = components;
  }

  get nowMs(): number {
    return this.clock.monotonicMs();
  }

  trace(event: string, fields: Readonly<Record<string, unknown>>): void {
    this.#with.trace({ atMs: this.nowMs, event, ...fields });
  }

  /** Records a violation. It is thrown as soon as the run has control again. */
  violated(invariant: string, what: string): void {
    this.#violation ??= new Violation(invariant, what);
  }

  /** Advances the time. Events that are due at the same time settle before the next moment. */
  async pass(ms: number): Promise<void> {
    const untilMs = this.nowMs + ms;
    await this.#settle();
    for (let dueMs = this.#dueMs; dueMs <= untilMs; dueMs = this.#dueMs) {
      this.clock.advanceTo(dueMs);
      await this.#settle();
    }
    this.clock.advanceTo(untilMs);
  }

  async until(isDone: () => boolean, withinMs: number): Promise<boolean> {
    for (let waitedMs = 0; waitedMs < withinMs && !isDone(); waitedMs += 20) await this.pass(20);
    return isDone();
  }

  /** Waits for up to `msMax`, in whole milliseconds. */
  wait(msMax: number): Promise<void> {
    return new Promise((resolve) => void this.clock.after(this.random.below(msMax + 1), resolve));
  }

  /** Waits for up to `msMax` between two calls of a caller, and rests if it is time for that. */
  pause(msMax: number): Promise<void> {
    const waited = this.wait(msMax);
    return this.plan.hasRests ? waited.then(() => this.#rest()) : waited;
  }

  transport(node: string, life: Mortal): Transport {
    return {
      send: (to, lane, packet) => {
        if (life.isDead || (this.#cut.size > 0 && this.#cut.has(`${node}>${to} ${lane}`))) return;
        this.send(node, to, () => this.#receivers.get(to)?.receive(packet as never));
      },
      sendHeartbeat: (to, heartbeat) => {
        if (!life.isDead) this.send(node, to, () => this.#receivers.get(to)?.heard?.(node, heartbeat as never));
      },
      listen: (receive, _lost, heard) => {
        if (receive === null) this.#receivers.delete(node);
        else {
          this.#receivers.set(node, {
            receive: (packet) => life.run(() => receive(packet)),
            heard: heard && ((from, heartbeat) => life.run(() => heard(from, heartbeat))),
          });
        }
      },
    };
  }

  /** Sends a message, which may be lost, delayed, or delivered twice. */
  send(from: string, to: string, deliver: () => void): void {
    const { networkMsMax, lossRate } = this.plan;
    const rate = this.isHealed ? 0 : lossRate;
    if (this.isCut(from, to) || this.random.chance(rate)) return;
    for (let copies = this.random.chance(rate) ? 2 : 1; copies > 0; copies -= 1) {
      const delayMs = 1 + this.random.below(this.random.chance(rate) ? 500 : networkMsMax);
      this.clock.after(delayMs, deliver);
    }
  }

  /** @param lane drops only the packets of this lane of a transport. Default: everything */
  cut(from: string, to: string, lane?: string): void {
    this.#cut.add(lane === undefined ? `${from}>${to}` : `${from}>${to} ${lane}`);
  }

  isCut(from: string, to: string): boolean {
    return this.#cut.size > 0 && this.#cut.has(`${from}>${to}`);
  }

  healLinks(): void {
    this.#cut.clear();
  }

  async #rest(): Promise<void> {
    const leftMs = period.ms - (this.nowMs % period.ms);
    if (this.isHealed || leftMs > period.restMs) return;
    await sleep(leftMs, this.clock);
  }

  get #dueMs(): number {
    return this.clock.nextTimerMs() ?? Number.POSITIVE_INFINITY;
  }

  async #settle(): Promise<void> {
    await this.#with.drain();
    if (this.#violation !== null) throw this.#violation;
  }
}
