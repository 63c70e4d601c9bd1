import { type Journal, type LogComponents, LogError, openJournal } from '@commitlog/log';
import { type Operation, type SeededRandom, SimulatedClock, type SimulatedDisk } from '@commitlog/simulation';
import { Violation } from '@commitlog/simulation/cluster';
import { blockBytes, markBlocks } from '../../src/journal/format.js';
import type { Remains } from './judge.js';
import { LogUser, type Process } from './log-user.js';
import { type DiskFault, dir, journalPath, type LifePlan } from './plan.js';
import { withSlowSyncs } from './slow-files.js';

/** Removed records must leave the journal within this time. */
const erasedAfterMs = 60_000;
/** A process that takes longer than this has stalled. */
const lifeMsMax = 600_000;
const changing = new Set(['open', 'rename', 'remove', 'write', 'resize', 'sync', 'syncDirectory']);

export interface LifeComponents extends Pick<Process, 'plan' | 'sometimes' | 'nextValue' | 'onAcknowledged'> {
  readonly disk: SimulatedDisk;
  readonly random: SeededRandom;
  readonly drain: () => Promise<void>;
  /** Called with each moment at which a power cut is to be tried. */
  readonly onCrashPoint: (remains: Remains) => void;
}

/** One process: opens the journal and the logs, uses them, meets a fault, and ends. */
export class Life {
  readonly #plan: LifePlan;
  readonly #with: LifeComponents;
  readonly #clock = new SimulatedClock();
  readonly #before: Remains;
  #users: readonly LogUser[] = [];
  #isExpected: boolean;
  #isStopping = false;
  #hasBegunFault = false;
  /** When the journal has failed, which ends its process like a crash. */
  #failedAtMs: number | undefined;
  #pausedUntilMs = 0;
  #operations = 0;
  #lastRoundAt = 0;
  /** Set by a kill or a power cut. What the process does afterwards has no effect. */
  #remains: Remains | undefined;
  #violation: Error | undefined;

  constructor(plan: LifePlan, before: Remains, components: LifeComponents) {
    this.#plan = plan;
    this.#before = before;
    this.#with = components;
    this.#isExpected = before.isExpected;
  }

  get simulatedMs(): number {
    return this.#clock.monotonicMs();
  }

  /** @returns what the next process finds, before any power cut */
  async run(): Promise<Remains> {
    const { disk, drain } = this.#with;
    disk.onOperation = (operation) => this.#onOperation(operation);
    const fail = (error: unknown): void => {
      if (this.#remains === undefined) this.#violation ??= error as Error;
    };
    this.#main().catch(fail);
    for (await drain(); this.#remains === undefined && this.#violation === undefined; await drain()) {
      const dueMs = this.#clock.nextTimerMs() ?? Number.POSITIVE_INFINITY;
      if (dueMs > lifeMsMax) throw new Violation('every call ends', `nothing happens after ${this.simulatedMs} ms`);
      this.#clock.advanceTo(dueMs);
    }
    if (this.#violation !== undefined) throw this.#violation;
    return this.#remains!;
  }

  async #main(): Promise<void> {
    const { plan, disk, random, sometimes, nextValue, onAcknowledged } = this.#with;
    const clock = this.#clock;
    const files = withSlowSyncs(disk.files, plan.syncMsMax, clock, random.fork('syncs'));
    const journal = await this.#openJournal({ files, clock });
    const process: Process = {
      ...{ plan, sometimes, nextValue, onAcknowledged },
      components: { files, clock, journal },
      isStopping: () => this.#isStopping,
      pausedUntilMs: () => this.#pausedUntilMs,
    };
    this.#users = this.#before.logs.map((known, at) => new LogUser(known, process, random.fork(at)));
    await Promise.all(this.#users.map((user) => user.run()));
    const isClean = await journal.close().then(
      () => this.#failedAtMs === undefined,
      (error: unknown) => {
        if (!(error instanceof LogError && error.code === 'fenced')) throw error;
        return false;
      },
    );
    this.#remains = { ...this.#now(), isStopped: isClean };
  }

  #openJournal({ files, clock }: LogComponents): Promise<Journal> {
    const { plan, disk, random, sometimes } = this.#with;
    const { fault } = this.#plan;
    const scarce = { ...files, freeBytes: async () => 2 * plan.journalBytes };
    return openJournal(
      { dir, bytes: plan.journalBytes, overlapsMin: 0, isExpected: this.#isExpected },
      {
        files: fault === 'no space for the journal' ? scarce : files,
        clock,
        onUse: async (isInUse) => {
          // As the write of a file would, this fails once the process has ended.
          await disk.files.list(dir);
          this.#isExpected = isInUse;
          if (isInUse && fault === 'no space for the journal')
            this.#violation ??= new Violation('the journal waits for space', `it began with: ${fault}`);
        },
        onProblem: () => {
          if (fault !== 'no space for the journal') sometimes.reached('a write of the journal fails');
        },
        onFailed: () => {
          if (this.#remains !== undefined) return;
          sometimes.reached('the journal fails');
          this.#failedAtMs = clock.monotonicMs();
          // The users go on until the process has noticed.
          clock.after(random.pick([0, 300, 40_000]), () => this.#end());
          this.#pausedUntilMs = random.chance(0.3) ? clock.monotonicMs() + 35_000 : 0;
        },
      },
    );
  }

  #onOperation({ method, path, position = 0 }: Operation): void {
    const { plan, random, sometimes, onCrashPoint } = this.#with;
    if (this.#remains !== undefined || !changing.has(method)) return;
    this.#operations += 1;
    const isReplaying = this.#users.length === 0;
    if (random.chance(isReplaying ? 10 * plan.crashShare : plan.crashShare)) onCrashPoint(this.#now());
    if (method === 'write' && path === journalPath) {
      const isSecondHalf = position === markBlocks * blockBytes + plan.journalBytes / 2;
      if (isSecondHalf && this.#lastRoundAt < position) sometimes.reached('the halves change');
      this.#lastRoundAt = position;
    }
    if (!isReplaying && this.#operations >= this.#plan.faultAfter && !this.#hasBegunFault)
      this.#beginFault(this.#plan.fault);
    if (this.#operations !== this.#plan.operations) return;
    if (isReplaying && this.#plan.ending !== 'stop') sometimes.reached('a replay is interrupted');
    this.#end();
  }

  #beginFault(fault: DiskFault): void {
    const { disk, random } = this.#with;
    this.#hasBegunFault = true;
    if (this.#plan.hasPause) this.#pause();
    const after = random.below(5);
    if (fault === 'failed write of the journal') {
      disk.inject({ method: 'write', path: journalPath, code: 'ENOSPC', after, writtenBytes: random.below(6000) });
    } else if (fault === 'failed sync of the journal')
      disk.inject({ method: 'sync', path: journalPath, code: 'EIO', after });
    else if (fault === 'failed sync of a segment') disk.inject({ method: 'sync', path: /\.log$/, code: 'EIO', after });
    else if (fault === 'full disk') {
      disk.capacityBytes = disk.usedBytes + random.below(20_000);
      this.#clock.after(random.below(1000), () => {
        disk.capacityBytes = Number.POSITIVE_INFINITY;
      });
    }
  }

  /** The users end their calls within seconds. A minute later, the journal must have no record. */
  #pause(): void {
    const { disk, sometimes } = this.#with;
    this.#pausedUntilMs = this.simulatedMs + erasedAfterMs + 1;
    this.#clock.after(erasedAfterMs, () => {
      if (!disk.paths().includes(journalPath)) return;
      sometimes.reached('an idle journal is erased');
      const at = Buffer.from(disk.bytesOf(journalPath)).indexOf('<value');
      if (at >= 0)
        this.#violation ??= new Violation('records leave the journal', `one is at byte ${at} after a minute`);
    });
  }

  #end(): void {
    if (this.#plan.ending === 'stop') this.#isStopping = true;
    else {
      this.#remains ??= this.#now();
      this.#with.disk.cutPower();
    }
  }

  #now(): Remains {
    const nowMs = this.#failedAtMs ?? this.simulatedMs;
    const logs = this.#users.length === 0 ? this.#before.logs : this.#users.map((user) => user.knownAt(nowMs));
    return { image: this.#with.disk.image(), logs, isExpected: this.#isExpected, isStopped: false };
  }
}
