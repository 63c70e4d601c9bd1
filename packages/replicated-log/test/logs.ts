import { MemoryNetwork, memberId, RaftHost } from '@commitlog/raft';
import { encodeBatch } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import { type Fault, SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import {
  type ArchiveComponents,
  type CompactionComponents,
  DiskBudget,
  Housekeeper,
  type LogMoves,
  type OpenedProducer,
  type OutcomeOfOverdue,
  type ReadFrom,
  ReplicatedLog,
  type ReplicatedLogSettings,
  type ServedLog,
} from '../src/index.js';
import type { Reserve } from '../src/storage/reserve.js';

const nodes = ['a', 'b', 'c'] as const;
/** Nodes that are not founders. */
const others = ['d'] as const;
const storageId = '0'.repeat(32);
const electionTimeoutMs = 300;
const founders = { voters: nodes.map((node) => memberId(node, storageId)), learners: [] };

/** Three members of one replicated log, on simulated disks and in virtual time. */
export class Logs {
  readonly clock = new SimulatedClock();
  readonly network = new MemoryNetwork({ clock: this.clock });
  readonly disks: SimulatedDisk[] = [...nodes, ...others].map(() => new SimulatedDisk());
  readonly logs: (ReplicatedLog | null)[] = [null, null, null];
  readonly failures: unknown[] = [];
  readonly random: SeededRandom;
  /** Set this before the members start. */
  moves: LogMoves | undefined;
  /** Shared by all members. Set this before they start. */
  housekeeper: Housekeeper | undefined;
  /** Set this before the members start. */
  compaction: CompactionComponents | undefined;
  /** Called for each member that starts. */
  newArchive: (() => ArchiveComponents) | undefined;
  /** Whether members ask each other for their disks. Set this before they start. */
  asksForSpace: 'never' | 'freeBytes' | 'withClaims' = 'never';
  readonly housekeepers: Housekeeper[] = [];
  readonly budgets: DiskBudget[] = [];
  /** For the member that starts next. */
  reserve: Reserve | undefined;
  isRestoring = false;
  /** Set this before the members start. */
  outcomeOfOverdue: OutcomeOfOverdue | undefined;
  readonly #hosts: RaftHost[] = [];
  readonly #paused: Set<number> = new Set();
  readonly #settings: Partial<ReplicatedLogSettings>;
  readonly #canSleep: boolean;
  #starts = 0;

  /** @param options.canSleep whether the log sleeps while it has no work */
  constructor(seed: string, settings: Partial<ReplicatedLogSettings> = {}, { canSleep = false } = {}) {
    this.random = new SeededRandom(seed);
    this.#settings = settings;
    this.#canSleep = canSleep;
  }

  async start(at: number): Promise<ReplicatedLog> {
    const clock = this.#clockOf(at);
    const node = [...nodes, ...others][at]!;
    this.#starts += 1;
    const sleep = this.#canSleep && { sleep: { random: this.random.fork(`host ${this.#starts}`) } };
    const host = new RaftHost({ electionTimeoutMs }, { clock, transport: this.network.transport(node), ...sleep });
    const settings = {
      ...{ id: 'log', node, dir: '/member', segmentBytes: 8192, ...(at < nodes.length && { founders }) },
      ...this.#settings,
      raft: { electionTimeoutMs, readTimeoutMs: 2000, ...this.#settings.raft },
    };
    const housekeeper = this.housekeeper ?? new Housekeeper({ clock });
    const diskBudget = new DiskBudget({
      clock,
      housekeeper,
      ask: (other, ...claim) => this.#ask(other, node, ...claim),
    });
    this.housekeepers[at] = housekeeper;
    this.budgets[at] = diskBudget;
    let opened: ReplicatedLog | null = null;
    const log: ReplicatedLog = await ReplicatedLog.open(settings, {
      host,
      clock,
      files: this.disks[at]!.files,
      random: this.random.fork(`start ${this.#starts}`),
      reserve: this.reserve,
      archive: this.newArchive?.(),
      housekeeper,
      diskBudget,
      isRestoring: () => this.isRestoring,
      outcomeOfOverdue: this.outcomeOfOverdue,
      ...(this.moves && { moves: this.moves }),
      ...(this.compaction && { compaction: this.compaction }),
      onFailed: (error) => {
        if (this.logs[at] === opened) this.failures.push(error);
      },
      onProblem: (problem) => {
        // Ignore failures of a process whose power was cut.
        if (this.logs[at] === opened) this.failures.push(problem);
      },
    });
    opened = log;
    host.start();
    this.#hosts[at] = host;
    this.logs[at] = log;
    return log;
  }

  async #ask(node: string, self: string, claimBytes: number, leftOutOf?: string) {
    const at = ([...nodes, ...others] as string[]).indexOf(node);
    if (this.asksForSpace === 'never') return undefined;
    if (this.asksForSpace === 'withClaims') return await this.budgets[at]?.answer(self, claimBytes, leftOutOf);
    return { freeBytes: await this.disks[at]!.files.freeBytes!('/') };
  }

  async startAll(): Promise<this> {
    for (const at of nodes.keys()) if (this.logs[at] === null) await this.start(at);
    return this;
  }

  /** Cuts the power, which may lose unsynced data. */
  async cutPower(at: number, fault: Fault = 'lost'): Promise<void> {
    const disk = this.disks[at]!;
    this.logs[at] = null;
    disk.cutPower();
    this.disks[at] = disk.crash(fault, this.random);
    await this.#hosts[at]!.stop();
  }

  cutOff(at: number): void {
    this.network.disconnect(nodes[at]!);
  }

  /**
   * Pauses a process: it receives nothing, and its timers do not fire. When it resumes, received
   * packets may be handled before the timers.
   */
  pause(at: number): void {
    this.cutOff(at);
    this.#paused.add(at);
  }

  goOn(at: number): void {
    this.#paused.delete(at);
    this.network.reconnect(nodes[at]!);
  }

  heal(): void {
    this.network.onPacket = undefined;
    for (const node of nodes) this.network.reconnect(node);
  }

  /**
   * Cuts a node off as soon as another member acknowledges entries to it. The entries are on other
   * disks, and the node does not know it.
   */
  cutOffBeforeItHears(at: number): void {
    this.network.onPacket = (packet, _from, to) => {
      if (to === nodes[at] && packet.some(({ message }) => message.kind === 'append-accepted')) this.cutOff(at);
    };
  }

  /** Cuts off each node that is sent entries. */
  cutOffBeforeItIsToldToAppend(): void {
    this.network.onPacket = (packet, _from, to) => {
      if (packet.some(({ message }) => message.kind === 'append')) this.network.disconnect(to);
    };
  }

  #clockOf(at: number): Clock {
    const { clock } = this;
    return {
      wallMs: () => clock.wallMs(),
      monotonicMs: () => clock.monotonicMs(),
      after: (ms, run) => {
        const fire = (): void => {
          if (this.#paused.has(at)) timer = clock.after(1, fire);
          else run();
        };
        let timer = clock.after(ms, fire);
        return { cancel: () => timer.cancel() };
      },
    };
  }

  async pass(ms: number): Promise<void> {
    for (let gone = 0; gone < ms; gone += 10) {
      this.clock.advance(10);
      for (let turn = 0; turn < 200; turn += 1) await Promise.resolve();
    }
  }

  async until(what: string, isDone: () => boolean): Promise<void> {
    for (let waitedMs = 0; waitedMs < 30_000; waitedMs += 10) {
      if (isDone()) return;
      await this.pass(10);
    }
    const members = this.logs.map((log) => log && JSON.stringify(log.member.status));
    throw new Error(
      `${what}: not within 30 virtual seconds\n${members.join('\n')}\n${this.failures.map(String).join('\n')}`,
    );
  }

  /** Returns the result of a promise, and advances the time until it settles. */
  async settled<T>(promise: Promise<T>): Promise<T> {
    let isOver = false;
    const over = (): void => {
      isOver = true;
    };
    promise.then(over, over);
    await this.until('an answer', () => isOver);
    return await promise;
  }

  /** Returns the position of the leader among the members that are not cut off. */
  async leader(except?: number): Promise<number> {
    const leaderAt = (): number => this.logs.findIndex((log, at) => at !== except && log?.member.isLeader === true);
    await this.until('a leader', () => leaderAt() >= 0);
    return leaderAt();
  }

  async leading(except?: number): Promise<ReplicatedLog> {
    return this.logs[await this.leader(except)]!;
  }

  /** Waits until all members have applied all entries. */
  async settle(): Promise<void> {
    await this.pass(10);
    await this.until('all members have all entries', () => {
      const ends = this.logs.map((log) => `${log!.member.appliedIndex} ${log!.endOffset}`);
      const leader = this.logs.find((log) => log!.member.isLeader);
      return (
        leader !== undefined && ends.every((end) => end === `${leader!.member.status.lastIndex} ${leader!.endOffset}`)
      );
    });
  }

  async stop(): Promise<void> {
    for (const log of this.logs) await log?.close();
  }
}

/**
 * Returns a new batch of these values. A retry needs a new call, because the log owns the bytes of
 * an appended batch.
 */
export function batchOf(values: readonly string[], producer?: OpenedProducer, baseSequence = 0): Buffer {
  return encodeBatch(
    values.map((value) => ({ value: Buffer.from(value) })),
    { ...producer, baseSequence },
  );
}

/** Returns the values of a log, each with its offset, as one member serves them. */
export async function valuesIn(log: ServedLog, from: ReadFrom = 'start'): Promise<string[]> {
  const found: string[] = [];
  for await (const { offset, value } of log.records({ from })) found.push(`${offset} ${value}`);
  return found;
}
