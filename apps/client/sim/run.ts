import { createHash } from 'node:crypto';
import { decodeGroup, groupKeys } from '@commitlog/groups';
import { Sometimes } from '@commitlog/simulation';
import { type RunComponents, runWorld, World } from '@commitlog/simulation/cluster';
import type { SeedResult } from '@commitlog/simulation/swarm';
import { Application, groupName, growingInput, inputPrefix } from './application.js';
import { Coordinators } from './coordinators.js';
import { CursorView } from './cursor-view.js';
import { GrowingLog } from './growing-log.js';
import { History } from './history.js';
import { FreeSlots } from './lanes/free-slots.js';
import { checkStuckKey } from './lanes/stuck-key.js';
import { drawKey } from './lanes/workload.js';
import { type LogModel, placeOf } from './log-model.js';
import { Logs } from './logs.js';
import { Operator } from './operator.js';
import { checkOutput, outputName } from './output.js';
import { drawLanePlan, drawPlan, type Plan, randomOf, withAttempts } from './plan.js';
import { states } from './states.js';
import { StoreModel } from './store-model.js';

export interface RunResult extends SeedResult {
  /** Number of handler calls that succeeded. */
  readonly processed: number;
  /** Number of times that a log got a new owner. */
  readonly handovers: number;
}

/** A run with fewer processed records proves nothing. */
const processedMin = 10;
/** Maximum number of times that the faults of a plan are repeated to process that many. */
const repeatsMax = 10;

/** Time within which a group without further faults processes everything, in virtual ms. */
const finishedMsMax = 300_000;
/** Time after which no process is paused or stopping any more, and the logs are shared, in ms. */
const settledMs = 25_000;
/** Time within which others take over the logs of a killed process, in ms. */
const handoverMsMax = 5000;
/** The same for a lost machine, whose connection stays open. */
const vanishedMsMax = 17_000;
/** Time for which a process is blocked at the end, in ms. It must keep its logs. */
const blockedMs = 8000;
/** Time within which consumers without slow handlers close, in ms: below `closeTimeoutMs`. */
const restartMsMax = 6000;

/** Two runs of a group, the second one with hard keys. `seed` determines all that happens. */
export async function runSeed(seed: string, components: RunComponents): Promise<RunResult> {
  const sometimes = new Sometimes(states);
  const first = await runPlan(seed, withAttempts(seed, drawPlan(seed)), sometimes, components);
  if (first.violation !== null) return first;
  const second = await runPlan(seed, withAttempts(seed, drawLanePlan(seed)), sometimes, components);
  return {
    ...second,
    vacuous: first.vacuous ?? second.vacuous,
    processed: first.processed + second.processed,
    handovers: first.handovers + second.handovers,
    simulatedMs: first.simulatedMs + second.simulatedMs,
    traceHash: first.traceHash
      ? createHash('sha256').update(`${first.traceHash}${second.traceHash}`).digest('hex')
      : null,
  };
}

async function runPlan(seed: string, plan: Plan, sometimes: Sometimes, components: RunComponents): Promise<RunResult> {
  const { run, ...result } = await runWorld((others) => {
    const world = new World(plan, { random: randomOf(seed).fork('world'), ...others });
    return { world, run: new GroupRun(world, sometimes) };
  }, components);
  const { processed, handovers } = run.history;
  return {
    ...{ seed, ...result, processed, handovers },
    vacuous: processed < processedMin ? `only ${processed} records were processed` : null,
    sometimes: sometimes.counts(),
  };
}

/** The cluster, the processes of the group, and what happens to them. */
class GroupRun {
  readonly sometimes: Sometimes;
  readonly history: History;
  readonly #world: World<Plan>;
  readonly #logs: Logs;
  readonly #coordinators: Coordinators;
  readonly #operator: Operator;
  readonly #applications: Application[] = [];
  #input: GrowingLog | undefined;
  #output: GrowingLog | undefined;
  #started = 0;

  constructor(world: World<Plan>, sometimes: Sometimes) {
    this.sometimes = sometimes;
    const store = new StoreModel();
    this.#world = world;
    this.history = new History({ world, sometimes });
    this.#logs = new Logs({ world, store, history: this.history });
    this.#coordinators = new Coordinators({ world, store, sometimes, history: this.history, logs: this.#logs });
    this.#operator = new Operator({
      world,
      sometimes,
      history: this.history,
      coordinators: this.#coordinators,
      inputs: () => this.#inputs,
    });
    const cursors = new CursorView(groupName);
    store.onChange = ({ events }) => {
      this.#coordinators.changed();
      for (const { key, current } of events) {
        if (current === undefined) continue;
        if (key === groupKeys.latest(groupName)) sometimes.reached('cursors were stored together');
        if (key === groupKeys.group(groupName))
          this.history.firstEpoch = Math.floor(decodeGroup(current).createdMs / 1000);
      }
      for (const [log, cursor] of cursors.apply(events)) {
        world.trace('stored', { log, cursor: JSON.stringify(cursor) });
        this.history.stored(log, cursor);
      }
    };
  }

  async run(): Promise<void> {
    const { plan } = this.#world;
    if (plan.inputCounts.length > 0) this.#input = new GrowingLog(growingInput, plan.inputCounts, this.#logs);
    if (plan.outputCounts.length > 0) this.#output = new GrowingLog(outputName, plan.outputCounts, this.#logs);
    const outputs = this.#output?.partitions ?? [this.#logs.create(outputName)];
    const growing = [this.#input, this.#output].filter((log) => log !== undefined);
    for (let at = 0; at < plan.logs; at += 1) this.#logs.create(`${inputPrefix}${at}`);
    if (plan.startsLate && this.#input !== undefined) this.#growBeforeStart(this.#input);
    for (let at = 0; at < plan.processes; at += 1) this.#start();
    // While owners and coordinators change faster than a lease ends, a group processes little.
    const isOver = (round: number): boolean =>
      round >= plan.rounds * (this.history.processed < processedMin ? repeatsMax : 1);
    for (let round = 0; !isOver(round); round += 1) {
      if (!plan.isBursty || round % 50 < 25) this.#write();
      this.#supervise();
      this.#disturb();
      for (const log of growing) this.#grow(log, round);
      await this.#world.pass(this.#world.random.pick([20, 100, 500]));
    }
    for (const log of growing) log.finish();
    await this.#heal();
    if (!plan.hasHardKeys) await this.#handOver();
    for (const log of this.#inputs) this.history.requireAll(log.id, log.end);
    const { history, sometimes } = this;
    if (plan.use === 'transform') checkOutput(this.#inputs, outputs, { world: this.#world, history, sometimes });
    if (plan.hasHardKeys) await this.#checkHealthyKeys();
    await this.#stop();
  }

  async #checkHealthyKeys(): Promise<void> {
    const restart = async (): Promise<void> => {
      await this.#stop(restartMsMax);
      this.#supervise();
    };
    // Afterwards all members have the same settings.
    await restart();
    const { history, sometimes } = this;
    const components = {
      world: this.#world,
      logs: this.#logs,
      history,
      sometimes,
      restart,
      supervise: () => this.#supervise(),
      members: () => this.#applications.flatMap(({ members }) => members),
      join: () => this.#start(),
      replay: () => this.#replay(),
    };
    const [log, lanes] = [this.#inputs[0]!, this.#applications[0]!.lanes!];
    const slots = new FreeSlots(log, lanes, components);
    await slots.checkLongJobs();
    await checkStuckKey(log, lanes, components);
    await slots.checkFailures();
  }

  get #inputs() {
    return this.#logs.all.filter(({ name, deadLettersOf }) => name.startsWith(inputPrefix) && !deadLettersOf);
  }

  #start(): void {
    const { sometimes, history } = this;
    this.#started += 1;
    const components = { world: this.#world, coordinators: this.#coordinators, logs: this.#logs, sometimes, history };
    this.#applications.push(new Application(`app${this.#started}`, { ...components, output: this.#output }));
  }

  #write(): void {
    const { random, plan } = this.#world;
    for (const log of this.#inputs.filter(({ place }) => place === undefined)) {
      if (plan.hasHardKeys) this.#writeHardKeys(log);
      else for (let count = random.below(3); count > 0; count -= 1) this.#logs.write(log);
    }
    if (this.#input === undefined) return;
    const key = Buffer.from(`key ${random.below(8)}`);
    const log = this.#input.homeOf(key);
    if (log === undefined) return;
    this.history.keys.appended(`${key}`, { logId: log.id, offset: log.end });
    this.#logs.write(log, [`${key}`]);
  }

  #writeHardKeys(log: LogModel): void {
    const { random, plan } = this.#world;
    const keys = Array.from({ length: random.pick([0, 1, 1, 5]) }, () => drawKey(random));
    // The model compacts only whole batches.
    if (plan.isCompacted) for (const key of keys) this.#logs.write(log, [key]);
    else if (keys.length > 0) this.#logs.write(log, keys);
  }

  #growBeforeStart(input: GrowingLog): void {
    for (let count = 0; count < 5; count += 1) this.#write();
    input.grow();
    input.finish();
  }

  /** Takes some steps of a growth. A member or the coordinator may crash after each. */
  #grow(log: GrowingLog, round: number): void {
    const { random, plan } = this.#world;
    if (plan.growthRounds.includes(round)) log.grow();
    // So a step of `transform` is incomplete while its output grows.
    if (plan.growthRounds.includes(round + 5) && log === this.#output) log.stalled = random.pick(log.partitions);
    if (plan.growthRounds.includes(round - 15)) log.stalled = undefined;
    while (log.steps.length > 0 && random.chance(0.5)) {
      random.pick(log.steps)();
      this.#world.trace('growth', { places: JSON.stringify(log.partitions.map(({ place }) => place)) });
      if (random.chance(0.05 * plan.faultRate)) this.#kill(random.pick(this.#applications));
      if (random.chance(0.05 * plan.faultRate)) this.#changeLeader();
    }
  }

  #changeLeader(): void {
    this.#coordinators.changeLeader(this.#applications.map(({ process }) => process.name));
  }

  #disturb(): void {
    const { random, plan } = this.#world;
    const happens = (probability: number): boolean => random.chance(probability * plan.faultRate);
    const application = random.pick(this.#applications);
    if (happens(0.03)) {
      application.process.pause(random.pick([500, 2000, 4000, 8000]));
      this.sometimes.reached('a process was paused');
    }
    if (happens(0.03)) this.#kill(application);
    if (happens(0.01) && !application.process.isDead) {
      application.process.vanish();
      this.sometimes.reached('a machine was lost');
    }
    if (happens(plan.hasHardKeys ? 0.08 : 0.03) && !application.process.isDead) {
      void application.close();
      this.sometimes.reached('a process was stopped and started');
      this.#replace(application);
    }
    if (happens(0.03)) this.#changeLeader();
    if (happens(0.05)) this.#changeLogs();
    // After a reset, results are written again.
    if (happens(0.02) && plan.use === 'run') this.#reset();
    if (happens(0.1) && this.#output !== undefined) this.#logs.compact(random.pick(this.#inputs));
    if (plan.isCompacted && happens(0.03)) this.#logs.compact(random.pick(this.#inputs));
    if (plan.hasSeeks && random.chance(0.15)) {
      const log = random.pick(this.#inputs);
      application.seek(log, Math.max(0, log.end - random.below(40)));
    }
    if (plan.hasPauses && random.chance(0.03)) void this.#operator.pause();
    if (random.chance(0.1)) this.#replay();
    if (plan.use === 'run' && plan.hangOffset === undefined) this.#repeatLetter();
  }

  /** An operator moves the group back to a record with a pending letter. */
  #repeatLetter(): void {
    for (const { id, name } of this.#inputs) {
      const record = this.history.letters.pendingOf(id).at(-1);
      if (record === undefined || !this.#world.random.chance(0.05)) continue;
      const to = { $case: 'offset', value: BigInt(placeOf(record).offset) } as const;
      void this.#coordinators.reset({ group: groupName, logs: [name], to, isDryRun: false });
    }
  }

  /** An operator replays the pending dead letters. */
  #replay(): void {
    for (const { id, name: log } of this.#inputs) {
      if (this.history.letters.pendingOf(id).length === 0) continue;
      const request = { group: groupName, log, isToSource: false, after: '' };
      // After a failure, the letters stay pending for the next replay.
      this.#coordinators.letters('operator', (letters, from) => letters.replay(request, from)).catch(() => {});
    }
  }

  #kill(application: Application): void {
    application.process.kill();
    this.sometimes.reached('a process was killed');
    this.#replace(application);
  }

  /** Replaces the processes that have died, and decides on jobs with unlimited attempts. */
  #supervise(): void {
    if (this.#world.plan.hasDefaultAttempts) this.#operator.decide();
    for (const dead of this.#applications.filter(({ process }) => process.isDead)) this.#replace(dead);
  }

  /** An operator moves the group past the records whose handlers were reported. */
  #skipReported(): void {
    for (const { reported } of this.#applications) {
      for (const log of reported) {
        const to = { $case: 'offset', value: BigInt(this.#world.plan.hangOffset! + 1) } as const;
        reported.delete(log);
        this.sometimes.reached('a reset skipped a reported handler');
        void this.#coordinators.reset({ group: groupName, logs: [log], to, isDryRun: false }).then((isDone) => {
          if (!isDone && this.#inputs.some(({ name }) => name === log)) reported.add(log);
        });
      }
    }
  }

  /** Another process starts in its place. */
  #replace(application: Application): void {
    this.#applications.splice(this.#applications.indexOf(application), 1);
    this.#start();
  }

  #reset(): void {
    const { random } = this.#world;
    const { name, end, place } = random.pick(this.#inputs);
    const offset = { $case: 'offset', value: BigInt(random.below(end + 1)) } as const;
    const to = random.pick([{ $case: 'start', value: true } as const, { $case: 'end', value: true } as const, offset]);
    const logs = [place !== undefined && random.chance(0.5) ? growingInput : name];
    void this.#coordinators.reset({ group: groupName, logs, to, isDryRun: false });
  }

  #changeLogs(): void {
    const { random } = this.#world;
    const log = random.pick(this.#inputs);
    if (random.chance(0.4) || this.#world.plan.hasHardKeys) {
      this.#logs.trim(log, random.below(log.end + 1));
      return;
    }
    if (random.chance(0.5)) {
      this.#logs.create(`${inputPrefix}new${this.#world.nowMs}`);
      this.sometimes.reached('a log was created');
      return;
    }
    this.#logs.delete(log);
    this.sometimes.reached('a log was deleted');
    if (this.#inputs.length > 0 && (log.place !== undefined || random.chance(0.5))) return;
    // The name of a partition stays reserved.
    this.#logs.create(log.place === undefined ? log.name : `${inputPrefix}0`);
    this.sometimes.reached('a log was created again under its old name');
  }

  /**
   * Without further faults, each record is processed, perhaps in a replay, unless a reset, trim or
   * deletion has skipped it. A handler without a time limit may hold it up, if it is reported.
   * Records that hang or end their process keep doing so.
   */
  async #heal(): Promise<void> {
    const world = this.#world;
    world.isHealed = true;
    world.trace('healed', {});
    const open = (): string[] =>
      this.#inputs.flatMap(({ id, end }) =>
        this.history.isFinished(id, end) ? this.history.letters.pendingOf(id) : `${id}#${end}`,
      );
    const endMs = world.nowMs + finishedMsMax;
    for (let busyMs = world.nowMs; world.nowMs < busyMs + settledMs; await world.pass(500)) {
      this.#supervise();
      this.#skipReported();
      this.#replay();
      if (open().length > 0) busyMs = world.nowMs;
      if (busyMs > endMs) world.violated('the group continues', `it does not finish ${open().join(', ')}`);
    }
    await world.pass(0);
  }

  /**
   * Blocks a process, which must keep its logs, and then ends it. Others must take over soon, and
   * no other log may move.
   */
  async #handOver(): Promise<void> {
    const { history } = this;
    const owners = new Map(this.#inputs.map(({ id }) => [id, history.ownersOf(id)]));
    const killed = this.#applications.find(({ members }) => members.includes([...owners.values()].flat()[0]!))!;
    const isKilled = (owner: string): boolean => owner === '' || killed.members.includes(owner);
    if (killed.process.isForwarded) this.sometimes.reached('a process behind a forwarding node was replaced');
    else await this.#block(killed, owners);
    const isVanishing = !killed.process.isForwarded && this.#world.random.chance(0.3);
    if (isVanishing) killed.process.vanish();
    else killed.process.kill();
    this.#applications.splice(this.#applications.indexOf(killed), 1);
    const open = (): string[] => [...owners.keys()].filter((id) => history.ownersOf(id).some(isKilled));
    if (!(await this.#world.until(() => open().length === 0, isVanishing ? vanishedMsMax : handoverMsMax)))
      this.#world.violated('others take over in time', `${open().join(', ')} still belong to ${killed.process.name}`);
    // The members of a shared log may have to help elsewhere.
    const wasShared = [...owners.values()].some(({ length }) => length > 1);
    for (const [id, [owner]] of wasShared ? [] : owners) {
      if (!isKilled(owner!) && history.ownersOf(id).join() !== owner)
        this.#world.violated('other logs stay', `${id} went from ${owner} to ${history.ownersOf(id).join()}`);
    }
    await this.#world.pass(0);
  }

  async #block({ process }: Application, owners: ReadonlyMap<string, readonly string[]>): Promise<void> {
    process.pause(blockedMs);
    const hasMoved = (): boolean => [...owners].some(([id, all]) => this.history.ownersOf(id).join() !== all.join());
    if (await this.#world.until(hasMoved, blockedMs + 2000))
      this.#world.violated('a blocked process keeps its logs', `a log has moved while ${process.name} was blocked`);
    this.sometimes.reached('a blocked process kept its logs');
  }

  async #stop(withinMs = 10_000): Promise<void> {
    let isClosed = false;
    void Promise.all(this.#applications.map((application) => application.close())).then(() => {
      isClosed = true;
    });
    if (!(await this.#world.until(() => isClosed, withinMs))) this.#world.violated('consumers close', 'one does not');
    await this.#world.pass(0);
  }
}
