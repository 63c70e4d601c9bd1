import { sleep } from '@commitlog/runtime';
import { Sometimes } from '@commitlog/simulation';
import { describe, type RunComponents, runWorld, Violation, World } from '@commitlog/simulation/cluster';
import { HealthyRun } from '../healthy-run.js';
import { dayMs } from '../known-log.js';
import type { SimulatedNode } from '../node.js';
import { randomOf } from '../plan.js';
import type { RunResult } from '../run.js';
import { states as clusterStates } from '../states.js';
import { DueJobs, endsWithinMs, jobStates } from './due-jobs.js';
import { Faults, faultStates } from './faults.js';
import { LogWriter } from './log-writer.js';
import {
  crowdPlans,
  drawHousekeepingPlan,
  freeBytes,
  type HousekeepingPlan,
  type LogPlan,
  largePlan,
  loadMs,
  replicaBytes,
} from './plan.js';
import { Promises, promiseStates } from './promises.js';

const jobFailed = 'a node reported a failing job';
const states = [...jobStates, ...faultStates, ...promiseStates, jobFailed];
const checkEveryMs = 500;
const calmMsMax = 10_000;
const crowdedMs = 3000;
const endlessStepMs = 100;
/** A run proves nothing unless the logs have taken this many times the free space. */
const turnoverMin = 1.25;

/** One run of a cluster with small disks. `seed` determines everything that happens in it. */
export async function runSeed(seed: string, components: RunComponents): Promise<RunResult> {
  // The nodes also count the states of `pnpm sim cluster`, most of which cannot occur here.
  const sometimes = new Sometimes([...clusterStates, ...states]);
  const { run, ...result } = await runWorld((others) => {
    const world = new World(drawHousekeepingPlan(seed), { random: randomOf(seed).fork('housekeeping'), ...others });
    return { world, run: new HousekeepingRun(world, sometimes) };
  }, components);
  const { writers } = run;
  const bytes = writers.reduce((sum, { acknowledged, plan }) => sum + acknowledged.length * plan.valueBytes, 0);
  return {
    ...result,
    seed,
    acknowledged: writers.reduce((sum, { acknowledged }) => sum + acknowledged.length, 0),
    logs: writers.length,
    vacuous: bytes < turnoverMin * freeBytes ? `only ${bytes} bytes were acknowledged` : null,
    sometimes: Object.fromEntries(Object.entries(sometimes.counts()).filter(([state]) => states.includes(state))),
  };
}

/** Logs of every kind share three small disks, which stay usable only if all jobs work. */
class HousekeepingRun extends HealthyRun {
  readonly writers: LogWriter[] = [];
  readonly #plan: HousekeepingPlan;
  readonly #faults: Faults;
  readonly #jobs: DueJobs;

  constructor(world: World<HousekeepingPlan>, sometimes: Sometimes) {
    super(world, sometimes);
    const { fleet } = this;
    this.#plan = world.plan;
    this.#faults = new Faults({ world, fleet, sometimes, onStarted: (node) => this.#prepare(node) });
    this.#jobs = new DueJobs({ world, fleet, sometimes, writers: this.writers });
  }

  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    await this.form([]);
    const loaded = await this.#create(this.#plan.logPlans);
    const crowd = await this.#create(crowdPlans);
    await this.untilHealthy();
    for (const node of fleet.nodes) {
      node.disk.capacityBytes = node.disk.usedBytes + freeBytes;
      this.#prepare(node);
    }
    this.#watch();
    await this.#load(loaded);
    await this.#crowdMoves(crowd);
    await this.#settle();
    // Compaction and erasure are now due because of their age, and the remaining moves fit.
    for (const { disk } of fleet.nodes) disk.capacityBytes += freeBytes;
    world.clock.jumpWall(dayMs);
    await this.#settle();
    if (this.#plan.hasEndlessMove) await this.#moveWithoutUrgency();
    world.trace('longest jobs', this.#jobs.longestMs);
  }

  async #create(plans: readonly LogPlan[]): Promise<readonly LogWriter[]> {
    const { world, fleet } = this;
    const mayRefuse = (): boolean => this.#faults.hasFilledDisk;
    const writers = plans.map((plan) => new LogWriter(plan, { world, fleet, mayRefuse }));
    for (const writer of writers) await this.untilAnswered(writer.create());
    this.writers.push(...writers);
    return writers;
  }

  /** Call this for each new process. */
  #prepare(node: SimulatedNode): void {
    const { world, sometimes } = this;
    node.slowDownDisk({ threads: 4, syncMs: this.#plan.syncMs });
    new Promises(node.node, node.service!.node.disk, { world, sometimes }).watch();
    if (!this.#plan.hasEndlessMove) return;
    this.#imitateEndlessMove(node).catch((error: unknown) => world.violated('no exception', describe(error)));
  }

  /** Always asks for the next turn, as the copy of a huge log does, but writes nothing. */
  async #imitateEndlessMove({ service }: SimulatedNode): Promise<never> {
    const { housekeeper } = service!.logs.replicas;
    const { signal } = new AbortController();
    const step = (): Promise<void> => sleep(endlessStepMs, this.world.clock);
    for (;;) await housekeeper.inTurn({ kind: 'moving', urgency: 0.5 }, signal, step);
  }

  /** The jobs whose last attempt has failed although they are due, in words. */
  get #failures(): readonly string[] {
    return this.fleet.members.flatMap(({ node, service }) =>
      service!.logs.replicas.housekeeper.failures
        .filter((failure) => !this.#jobs.mayFail(failure))
        .map(({ kind, log, error }) => `${kind} of "${log}" on ${node}: ${error}`),
    );
  }

  #watch(): void {
    const { world, fleet } = this;
    const failures = this.#failures;
    this.#jobs.check();
    if (failures.length > 0) this.sometimes.reached(jobFailed);
    world.trace('disks', { free: fleet.nodes.map(({ disk }) => disk.capacityBytes - disk.usedBytes), failures });
    world.clock.after(checkEveryMs, () => this.#watch());
  }

  async #load(writers: readonly LogWriter[]): Promise<void> {
    const { world } = this;
    const endMs = world.nowMs + loadMs;
    const writing = Promise.all(writers.map((writer) => writer.run()));
    writing.catch((error: unknown) => world.violated('no exception', describe(error)));
    while (world.nowMs < endMs) {
      await this.#faults.next();
      await world.pass(world.random.below(calmMsMax));
    }
    world.isHealed = true;
    await this.untilAnswered(writing);
  }

  /** Several logs must move at once, while the disks have space for only one copy at a time. */
  async #crowdMoves(writers: readonly LogWriter[]): Promise<void> {
    const { world, fleet } = this;
    await this.untilAnswered(Promise.all(writers.map((writer) => writer.fill())));
    const disks = fleet.nodes.map(({ disk }) => ({ disk, capacityBytes: disk.capacityBytes }));
    for (const { disk } of disks) disk.capacityBytes = disk.usedBytes + replicaBytes + 2.75 * crowdPlans[0]!.totalBytes;
    await this.untilAnswered(Promise.all(writers.map((writer) => writer.leaveCarrier())));
    await world.pass(crowdedMs);
    for (const { disk, capacityBytes } of disks) disk.capacityBytes = capacityBytes;
  }

  /** This move is less urgent than the endless one, so it gets its turn only for having waited. */
  async #moveWithoutUrgency(): Promise<void> {
    const [writer] = await this.#create([largePlan]);
    await this.untilAnswered(writer!.fill());
    await this.#settle();
  }

  /** Waits until no job is due or fails, and reads all logs. One job may make another one due. */
  async #settle(): Promise<void> {
    const { world } = this;
    this.#jobs.check();
    if (!(await world.until(() => this.#jobs.areDone, 2 * endsWithinMs))) {
      throw new Violation('background work ends', 'jobs are still due long after the last append');
    }
    if (!(await world.until(() => this.#failures.length === 0, endsWithinMs))) {
      throw new Violation('no job keeps failing', this.#failures.join('; '));
    }
    await this.untilAnswered(Promise.all(this.writers.map((writer) => writer.check())));
  }
}
