import type { Clock, Files } from '@commitlog/runtime';
import { type Fault, faults } from '../disk/fault.js';
import { type DiskSpeed, DiskThreads, SimulatedDisk } from '../disk/index.js';
import type { SeededRandom } from '../random.js';
import type { Sometimes } from '../world/sometimes.js';
import { type Slowness, Turns } from './turns.js';
import type { Mortal, Transport, World, WorldPlan } from './world.js';

/** A member of a Raft group, as far as the simulation needs it: see `RaftGroup`. */
export interface RaftMember {
  readonly self: string;
  readonly isLeader: boolean;
  readonly appliedIndex: number;
  readonly status: {
    readonly lastIndex: number;
    readonly commitIndex: number;
    readonly configuration: {
      readonly index: number;
      readonly configuration: {
        readonly voters: readonly string[];
        readonly outgoing: readonly string[];
        readonly learners: readonly string[];
      };
    };
    readonly members: readonly { readonly member: string; readonly match: number; readonly isCaughtUp: boolean }[];
  };
  changeMembers(expects: number, voters: readonly string[], learners: readonly string[]): Promise<unknown>;
  transfer(to: string): Promise<boolean>;
}

/** What a process serves: a replicated log, or a store. */
export interface Service {
  readonly member: RaftMember;
  close(): Promise<void>;
}

/** Drives the service's timers and messages: a `RaftHost`. */
interface Host {
  start(): void;
  stop(): Promise<void>;
}

/** What a process gets from its node. All of it ends with the process. */
export interface ProcessComponents {
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly files: Files;
  readonly transport: Transport;
  readonly onFailed: (error: unknown) => void;
  readonly onRole: (role: string, term: number, leader: string | null) => void;
}

/** Why a call has no answer: the process ended, or the caller gave up after its timeout. */
export type NoAnswer = 'ended' | 'given up';

/** Timeout of a caller in ms. */
const patienceMs = 2500;

/** Returns the storage id of a node's first, second, third… disk. */
export function storageIdOf(disk: number): string {
  return String(disk).padStart(32, '0');
}

/** One process of a node. */
class Process<S extends Service> implements Mortal {
  isDead = false;
  failure: unknown;
  service: S | undefined;
  /** Resolves at the end of a pause. */
  pause: Promise<void> | undefined;
  host: Host | undefined;
  readonly ended: Promise<'ended'>;
  turns: Turns | undefined;
  threads: DiskThreads | undefined;
  #end = (): void => {};
  /** Timers and packets that wait for the end of a pause. */
  #held: (() => void)[] | undefined;

  constructor() {
    this.ended = new Promise((resolve) => {
      this.#end = () => resolve('ended');
    });
  }

  run(callback: () => void): void {
    if (this.turns === undefined) this.#runNow(callback);
    else this.turns.run(() => this.#runNow(callback));
  }

  #runNow(callback: () => void): void {
    if (this.isDead) return;
    if (this.#held === undefined) callback();
    else this.#held.push(callback);
  }

  hold(): void {
    this.#held ??= [];
  }

  release(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const callback of held) this.run(callback);
  }

  die(): void {
    this.isDead = true;
    this.#end();
  }
}

/** A node: its disk and its clock, which outlive its processes, and its current process. */
export abstract class SimulatedMember<S extends Service, Plan extends WorldPlan = WorldPlan> {
  readonly node: string;
  disk: SimulatedDisk = new SimulatedDisk();
  /** Number of times that its disk was wiped. */
  wipes = 0;
  /** Difference between its wall clock and the world's. */
  wallAheadMs = 0;
  protected readonly world: World<Plan>;
  protected readonly sometimes: Sometimes;
  #process: Process<S> = new Process();
  #starts = 0;

  constructor(node: string, components: { readonly world: World<Plan>; readonly sometimes: Sometimes }) {
    this.node = node;
    this.world = components.world;
    this.sometimes = components.sometimes;
  }

  /** Opens what the node serves, from its disk. */
  protected abstract open(components: ProcessComponents): {
    readonly host: Host;
    readonly opening: Promise<S>;
  };

  /** Says why a start may fail with this error; `undefined` if it may not. */
  protected abstract problemOf(error: unknown): 'full' | 'ruined' | undefined;

  get id(): string {
    return `${this.node}@${storageIdOf(this.wipes)}`;
  }

  /** What it serves, while it runs. */
  get service(): S | undefined {
    return this.#process.isDead ? undefined : this.#process.service;
  }

  get isLeader(): boolean {
    return this.service?.member.isLeader === true;
  }

  get isPaused(): boolean {
    return this.#process.pause !== undefined;
  }

  get failure(): unknown {
    return this.#process.isDead ? undefined : this.#process.failure;
  }

  /**
   * @returns `full` if its disk has no space for the files that a start writes; `ruined` if damage
   * hides data that a member must not forget
   */
  async start(): Promise<'started' | 'full' | 'ruined'> {
    const { world } = this;
    const process = new Process<S>();
    this.#process = process;
    this.#starts += 1;
    const clock = this.#clockOf(process);
    if (world.plan.hasDiskThreads) process.threads = new DiskThreads(this.disk.files, clock);
    const { host, opening } = this.open({
      clock,
      random: world.random.fork(`${this.node} ${this.#starts}`),
      files: (process.threads ?? this.disk).files,
      transport: world.transport(this.node, process),
      onFailed: (error) => {
        process.failure = error;
        world.trace('failed', { node: this.node, error: String(error) });
      },
      onRole: (role, term, leader) => world.trace('role', { node: this.node, role, term, leader }),
    });
    process.host = host;
    let problem: 'full' | 'ruined' | undefined;
    opening.then(
      (service) => {
        process.service = service;
        world.trace('started', { node: this.node, id: this.id });
      },
      (error: unknown) => {
        problem = this.problemOf(error);
        if (problem === undefined)
          world.violated('a member starts on what its disk holds', `${this.node}: ${describe(error)}`);
      },
    );
    if (!(await world.until(() => process.service !== undefined || problem !== undefined, 10_000))) {
      world.violated('a member starts', `${this.node} does not open`);
    }
    if (problem === undefined) host.start();
    else process.die();
    return problem ?? 'started';
  }

  /**
   * Calls the service as a client does that gives up after a while.
   *
   * @param isExpected whether the service may throw this error. It is returned as an answer. Default:
   * none
   */
  async ask<T, E extends Error = never>(
    call: (service: S, signal: AbortSignal) => Promise<T>,
    isExpected?: (error: unknown) => error is E,
  ): Promise<T | E | NoAnswer> {
    const patience = new AbortController();
    const timer = this.world.clock.after(patienceMs, () => patience.abort());
    try {
      return await this.#answer((service) => call(service, patience.signal));
    } catch (error) {
      if (isExpected?.(error)) return error;
      if (error !== patience.signal.reason) this.world.violated('typed errors', describe(error));
      return 'given up';
    } finally {
      timer.cancel();
    }
  }

  /** Cuts the power, which may lose unsynced data. */
  async cutPower(): Promise<void> {
    const { world, disk } = this;
    const fault: Fault = world.random.pick(faults);
    world.trace('power cut', { node: this.node, fault });
    this.sometimes.reached('the power was cut');
    disk.cutPower();
    await this.#die();
    this.disk = disk.crash(fault, world.random);
  }

  /** Kills the process. Everything it wrote is still in the page cache. */
  async kill(): Promise<void> {
    const { disk } = this;
    this.world.trace('kill', { node: this.node });
    this.sometimes.reached('a process was killed');
    this.disk = disk.clone();
    disk.cutPower();
    await this.#die();
  }

  /**
   * Suspends the process, as happens to a virtual machine. When it continues, it answers the calls
   * that have arrived before it learns from timers and packets what has changed.
   */
  pause(ms: number): void {
    const process = this.#process;
    if (process.isDead || process.pause !== undefined) return;
    this.world.trace('pause', { node: this.node, ms });
    this.sometimes.reached('a process was paused');
    process.hold();
    process.pause = new Promise((resolve) => {
      this.world.clock.after(ms, () => {
        process.pause = undefined;
        resolve();
        this.world.clock.after(0, () => process.release());
      });
    });
  }

  /** Gives the process less processor time, or with `undefined` all that it needs. */
  slowDown(slowness: Slowness | undefined): void {
    this.world.trace('slowness', { node: this.node, ...slowness });
    this.#process.turns ??= new Turns(this.world.clock);
    this.#process.turns.slowness = slowness;
  }

  /** Makes the disk slow for the current process, or with `undefined` fast again. */
  slowDownDisk(speed: DiskSpeed | undefined): void {
    const { threads } = this.#process;
    if (threads === undefined) throw new TypeError('a slow disk needs a plan with `hasDiskThreads`');
    this.world.trace('disk speed', { node: this.node, ...speed });
    threads.slowDown(speed);
  }

  async stop(): Promise<void> {
    const { world } = this;
    const process = this.#process;
    world.trace('stop', { node: this.node });
    this.sometimes.reached('a member was stopped and started');
    let isStopped = false;
    const stopped = async (): Promise<void> => {
      await process.service?.close();
      await process.host?.stop();
      isStopped = true;
    };
    stopped().catch((error: unknown) => {
      // The last sync may be the one that fails.
      const isSync = (error as { readonly code?: string }).code === 'fenced';
      if (process.failure === undefined && !isSync) world.violated('stop ends', `${this.node}: ${describe(error)}`);
      isStopped = true;
    });
    if (!(await world.until(() => isStopped, 10_000))) world.violated('stop ends', `${this.node} does not stop`);
    process.die();
    this.disk = this.disk.clone();
  }

  /** Wipes the disk. The next process gets another storage id, and is not a member. */
  async wipe(): Promise<void> {
    if (!this.#process.isDead) await this.kill();
    this.world.trace('wipe', { node: this.node });
    this.sometimes.reached('a disk was wiped');
    this.disk = new SimulatedDisk();
    this.wipes += 1;
  }

  /** Flips a random bit in one of these files. */
  flipBitOf(paths: readonly string[]): void {
    const { world, disk } = this;
    if (paths.length === 0) return;
    const path = world.random.pick(paths);
    const { length } = disk.bytesOf(path);
    // A power cut may leave an empty file.
    if (length === 0) return;
    const bit = world.random.below(length * 8);
    world.trace('bit flipped', { node: this.node, path, bit });
    this.sometimes.reached('a bit flipped');
    disk.flipBit(path, bit);
  }

  /** Returns the answer to a call after a delay, or `ended` if the process ends first. */
  async #answer<T>(call: (service: S) => Promise<T>): Promise<T | 'ended'> {
    const process = this.#process;
    if (process.pause !== undefined) await process.pause;
    if (process.isDead || process.service === undefined) return 'ended';
    const answered = call(process.service).then(
      (value) => ({ value }),
      (error: unknown) => ({ error }),
    );
    const outcome = await Promise.race([answered, process.ended]);
    if (outcome === 'ended') return 'ended';
    await this.world.wait(this.world.plan.answerMsMax);
    if (process.isDead) return 'ended';
    if ('error' in outcome) throw outcome.error;
    return outcome.value;
  }

  /** The node's clock, whose timers end with the process. */
  #clockOf(process: Mortal): Clock {
    const { clock } = this.world;
    return {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs() + this.wallAheadMs,
      after: (delayMs, callback) => clock.after(delayMs, () => process.run(callback)),
    };
  }

  async #die(): Promise<void> {
    const process = this.#process;
    process.die();
    void process.host?.stop();
    await this.world.pass(1);
  }
}

/** An error with its stack and its causes. */
export function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause === undefined ? String(error.stack) : `${error.stack}\n${describe(error.cause)}`;
}
