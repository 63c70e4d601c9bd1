import { baseOffsetOf, records } from '@commitlog/record';
import { sleep } from '@commitlog/runtime';
import type { SeedResult, Traced } from '@commitlog/simulation/swarm';
import { Cluster } from './cluster.js';
import { Leader } from './leader.js';
import { tokenOf } from './ledger.js';
import { hasInterruptedSnapshot, LoadedState, storedBytesOf } from './loaded-state.js';
import { type Plan, planOf } from './plan.js';
import { Users } from './users.js';
import { World } from './world.js';

export interface RunResult extends SeedResult {
  readonly deliveries: number;
}

/** The faults go on after `min` while the run is still vacuous. */
const faultsMs = { min: 20_000, max: 300_000 } as const;
/** Long enough for late requests, former leaders, a takeover and the backoff of rounds. */
const recoveryMs = 15_000;
/** Long enough for the backoff of snapshots. */
const restMs = 400_000;

/** @param nextTurn resolves when all pending promise callbacks have run */
export async function runSeed(seed: string, { onTrace }: Traced, nextTurn: () => Promise<void>): Promise<RunResult> {
  const world = new World(seed, onTrace);
  const run = new Run(planOf(world.random.fork('plan')), world);
  const end = { isReached: false };
  run.play().then(
    () => (end.isReached = true),
    (error: unknown) => world.violate('the end has no errors', String(error)),
  );
  for (await nextTurn(); !end.isReached && world.violation === null; await nextTurn()) {
    world.clock.runNext();
    run.checkBudget();
    if (world.clock.monotonicMs() > 10 * restMs) world.violate('every call returns', 'the run has not ended');
  }
  const { violation, clock, sometimes } = world;
  const { vacuous, deliveries } = run;
  return { seed, violation, vacuous, deliveries, simulatedMs: clock.monotonicMs(), sometimes: sometimes.counts() };
}

/** Users and faults at first, and then the checks that need a healthy cluster. */
class Run {
  readonly #plan: Plan;
  readonly #world: World;
  readonly #users: Users;
  readonly #counts = { takeovers: 0, takeoversInRounds: 0, trims: 0, lists: 0 };
  #cluster: Cluster;
  #loaded: LoadedState;
  #leader: Leader | undefined;

  constructor(plan: Plan, world: World) {
    this.#plan = plan;
    this.#world = world;
    this.#users = new Users(plan, world);
    this.#cluster = Cluster.empty(plan.partitions, world);
    this.#loaded = new LoadedState(this.#cluster.schedule, world);
    world.trace(() => plan);
  }

  get deliveries(): number {
    return this.#cluster.ledger.deliveryCount;
  }

  get vacuous(): string | null {
    const { takeovers, takeoversInRounds, trims, lists } = this.#counts;
    const isEnough = this.deliveries >= 30 && takeovers >= 3 && takeoversInRounds >= 1 && trims >= 2 && lists >= 1;
    return isEnough ? null : `only ${JSON.stringify({ deliveries: this.deliveries, ...this.#counts })}`;
  }

  checkBudget(): void {
    const { freeBytes = 0 } = this.#leader?.budget ?? {};
    if (freeBytes >= 0 && freeBytes <= this.#plan.budgetBytes) return;
    this.#world.violate('the budget is kept', `${freeBytes} bytes are free`);
  }

  async play(): Promise<void> {
    const world = this.#world;
    const { clock } = world;
    world.start(this.#lead());
    this.#repeat(300, () => world.start(this.#users.change(this.#cluster)));
    this.#repeat(1000, () => this.#users.declareLastTick(this.#cluster));
    this.#repeat(400, () => this.#users.forward(this.#cluster));
    this.#repeat(3000, () => world.start(this.#list()));
    this.#repeat(3000, () => this.#disturbLogs());
    this.#repeat(8000, () => this.#backUp());
    await sleep(faultsMs.min, clock);
    // A restore that is under way can still take deliveries back.
    const isEnough = (): boolean => this.vacuous === null && !this.#cluster.isNeededByBackup;
    while (!isEnough() && clock.monotonicMs() < faultsMs.max) await sleep(500, clock);
    world.hasFaults = false;
    if (hasInterruptedSnapshot(this.#cluster.schedule)) world.reached('a snapshot is interrupted');
    await sleep(recoveryMs, clock);
    await this.#checkPending();
    await this.#checkRest();
    await this.#checkSize();
  }

  #repeat(pauseMsMax: number, action: () => void | Promise<void>): void {
    const world = this.#world;
    const repeat = async (): Promise<void> => {
      for (await world.pause(pauseMsMax); world.hasFaults; await world.pause(pauseMsMax)) await action();
    };
    world.start(repeat());
  }

  /** Starts a scheduler whenever the cluster has none. */
  async #lead(): Promise<void> {
    const world = this.#world;
    const cluster = this.#cluster;
    const leader = new Leader(this.#plan, {
      world,
      cluster,
      onFault: (faulty) => faulty === this.#leader && this.#replaceLeader(),
      onTrim: () => this.#checkTrim(),
    });
    world.trace(() => ({ term: cluster.term }));
    this.#leader = leader;
    this.#counts.takeovers += 1;
    if (cluster.round !== undefined) this.#counts.takeoversInRounds += 1;
    try {
      await leader.run();
    } finally {
      await world.pause(world.random.pick([10, 10, 500, 5000]));
      if (this.#leader === leader) world.start(this.#lead());
    }
  }

  #replaceLeader(): void {
    const world = this.#world;
    const former = this.#leader!;
    const fault = world.random.pick(['restart', 'crash', 'election', 'election']);
    if (fault === 'restart') world.reached('a scheduler restarts in its term');
    else this.#cluster.term += 1;
    if (fault === 'election') {
      world.clock.after(world.random.below(4000), () => former.stop());
      world.start(this.#lead());
    } else former.stop();
  }

  #disturbLogs(): void {
    const { random, clock } = this.#world;
    const cluster = this.#cluster;
    const partition = random.pick(cluster.partitions);
    const fault = random.pick(['outage', 'trim', 'growth']);
    const unavailable = random.pick([partition, partition, cluster.schedule]);
    if (fault === 'outage') unavailable.availableMs = clock.monotonicMs() + random.below(2000);
    else if (fault === 'trim') partition.trim(random.pick([partition.endOffset, partition.endOffset >> 1]));
    else if (cluster.isPartitioned && cluster.partitions.length < 6) cluster.grow();
  }

  /** Takes a cut, copies it a little later, and may restore it. */
  async #backUp(): Promise<void> {
    const world = this.#world;
    const cluster = this.#cluster;
    // A cut within a round is the hard case.
    for (let tries = 0; tries < 20 && cluster.round === undefined; tries += 1) await world.pause(20);
    if (!world.hasFaults) return;
    const restored = cluster.cut();
    cluster.isNeededByBackup = true;
    await world.pause(2000);
    cluster.isNeededByBackup = false;
    // The copy has the records that are still stored, and may have older ones from earlier runs.
    const { schedule } = restored;
    const older = schedule.batches.slice(0, schedule.indexAt(cluster.schedule.firstOffset)).slice(-60);
    const starts = [cluster.schedule.firstOffset, ...older.map((batch) => baseOffsetOf(batch))];
    const loaded = new LoadedState(schedule, world);
    schedule.firstOffset = starts[0]!;
    await loaded.check(schedule.firstOffset);
    schedule.firstOffset = world.random.pick(starts);
    await loaded.check(schedule.firstOffset);
    if (!world.isFaulty(0.7)) return;
    world.trace(() => ({ restore: schedule.endOffset, from: schedule.firstOffset }));
    if (restored.round !== undefined) world.reached('a restore interrupts a round');
    cluster.isGone = true;
    this.#cluster = restored;
    this.#loaded = loaded;
    this.#leader!.stop();
    world.start(this.#lead());
  }

  async #list(): Promise<void> {
    const { scheduler, isStopped } = this.#leader!;
    if (scheduler === undefined || isStopped) return;
    await this.#users.list(scheduler, this.#cluster);
    this.#counts.lists += 1;
  }

  #checkTrim(): void {
    this.#counts.trims += 1;
    this.#world.start(this.#loaded.check(this.#cluster.schedule.firstOffset));
  }

  /** Everything that was due is delivered, and everything else is listed. Cancels the crons. */
  async #checkPending(): Promise<void> {
    const world = this.#world;
    const cluster = this.#cluster;
    const late = cluster.ledger.pending().find(({ dueMs }) => dueMs < world.clock.wallMs() - 3000);
    if (late !== undefined) world.violate('everything due is delivered', `${late.id}, due at ${late.dueMs}`);
    const crons = cluster.ledger.pending().filter(({ content }) => content.cron !== undefined);
    for (const { id } of crons) this.#users.send([{ id, kind: 'cancel' }], cluster);
    await sleep(recoveryMs, world.clock);
    const listed = await this.#users.list(this.#leader!.scheduler!, cluster);
    const expected = new Set(cluster.ledger.pending().map(({ content }) => content.token));
    const [different] = expected.symmetricDifference(new Set(listed.map(({ value }) => tokenOf(value))));
    if (different !== undefined) world.violate('a list has the pending entries', `${different} is missing or extra`);
  }

  /** With nothing due, a scheduler erases old values, frees its memory, and then makes no calls. */
  async #checkRest(): Promise<void> {
    const world = this.#world;
    const { schedule, ledger } = this.#cluster;
    const { snapshotRules } = this.#plan;
    const leader = this.#leader!;
    await sleep(restMs, world.clock);
    const pending = new Set(ledger.pending().map(({ content }) => content.token));
    const stored = schedule.stableFrom(schedule.firstOffset).flatMap((batch) => [...records(batch)]);
    const old = stored.map(({ value }) => tokenOf(value)).find((one) => one.startsWith('value') && !pending.has(one));
    if (old !== undefined && snapshotRules.garbageAgeMs < restMs) world.violate('old values are erased', old);
    leader.requireFreeBudget('idle');
    const { calls } = leader;
    await sleep(restMs, world.clock);
    if (leader.calls > calls) world.violate('an idle scheduler makes no calls', `it made ${leader.calls - calls}`);
  }

  /** After a large entry is cancelled, the log shrinks to the size that its rules allow. */
  async #checkSize(): Promise<void> {
    const world = this.#world;
    const cluster = this.#cluster;
    const { liveBytes } = this.#leader!.scheduler!.schedule;
    // Copies are larger than the records of users.
    const bytesMax = 3 * liveBytes + this.#plan.snapshotRules.garbageBytes;
    const large = { id: 'large', kind: 'once', dueMs: 2 * world.clock.wallMs(), valueBytes: bytesMax } as const;
    this.#users.send([large, { id: large.id, kind: 'cancel' }], cluster);
    await sleep(recoveryMs, world.clock);
    const bytes = storedBytesOf(cluster.schedule, cluster.schedule.firstOffset);
    if (bytes > bytesMax) world.violate("the log's size is bounded", `it has ${bytes} bytes for ${liveBytes}`);
  }
}
