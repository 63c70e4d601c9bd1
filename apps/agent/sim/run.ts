import { Sometimes } from '@commitlog/simulation';
import { describe, type RunComponents, runWorld, Violation, World } from '@commitlog/simulation/cluster';
import type { SeedResult } from '@commitlog/simulation/swarm';
import { Administrator } from './administrator.js';
import { ArchiveRun, drawArchivePlan } from './archive/archive-run.js';
import { CopiesRun } from './archive/copies-run.js';
import { Checks } from './checks.js';
import { DamageRun, damageStates, drawDamagePlan } from './damage/damage-run.js';
import { Faults } from './faults.js';
import { Fleet } from './fleet.js';
import { drawGrowthPlan, GrowthRun, growthStates } from './growth/growth-run.js';
import { drawSlowFencePlan, SlowFenceRun } from './growth/slow-fence-run.js';
import { dayMs, KnownLog } from './known-log.js';
import { LogUser } from './log-user.js';
import type { SimulatedNode } from './node.js';
import { drawOperationsPlan, OperationsRun } from './operations/operations-run.js';
import { drawStalledMovePlan, StalledMoveRun, stalledMoveStates } from './operations/stalled-move-run.js';
import { drawStatusPlan, StatusRun, statusStates } from './operations/status-run.js';
import { drawOrderPlan, OrderRun } from './overload/order-run.js';
import { drawOverloadPlan, OverloadRun } from './overload/overload-run.js';
import { drawSlowDisksPlan, SlowDisksRun } from './overload/slow-disks-run.js';
import { drawPlan, type Plan, randomOf } from './plan.js';
import { Sleepers } from './sleepers.js';
import { AgeingRun, ageingStates, drawAgeingPlan } from './space/ageing-run.js';
import { drawFullNodePlan, FullNodeRun, fullNodeStates } from './space/full-node-run.js';
import { drawSpacePlan, SpaceRun } from './space/space-run.js';
import { states } from './states.js';
import { drawTransactionsPlan, TransactionsRun, transactionStates } from './transactions/transactions-run.js';

export interface RunResult extends SeedResult {
  /** Number of acknowledged batches in all logs. */
  readonly acknowledged: number;
  /** Number of logs that took any. */
  readonly logs: number;
}

/** A run with fewer acknowledged batches proves nothing. */
const acknowledgedMin = 50;
const formedWithinMs = 60_000;
/** Time after the last fault in which the clients of all logs get their answers. */
const answeredWithinMs = 180_000;
/** The same for replicas. Balancing begins a minute after the last change of the store's leader. */
const placedWithinMs = 600_000;
/** Enough time to purge logs, and too little to replace the node. */
const absentMs = 5000;

/** One run of a cluster. `seed` determines everything that happens in it. */
export async function runSeed(seed: string, components: RunComponents): Promise<RunResult> {
  const sometimes = new Sometimes([
    ...states,
    ...statusStates,
    ...growthStates,
    ...stalledMoveStates,
    ...ageingStates,
    ...transactionStates,
    ...damageStates,
    ...fullNodeStates,
  ]);
  // These have small clusters of their own.
  const sideRuns = [
    { name: 'full node', plan: drawFullNodePlan(seed), Run: FullNodeRun },
    { name: 'damage to the only node', plan: drawDamagePlan(seed, 1), Run: DamageRun },
    { name: 'damage', plan: drawDamagePlan(seed, 3), Run: DamageRun },
    { name: 'transactions', plan: drawTransactionsPlan(seed), Run: TransactionsRun },
    { name: 'copies', plan: drawArchivePlan(seed), Run: CopiesRun },
    { name: 'archive', plan: drawArchivePlan(seed), Run: ArchiveRun },
    { name: 'status', plan: drawStatusPlan(seed), Run: StatusRun },
    { name: 'growth', plan: drawGrowthPlan(seed), Run: GrowthRun },
    { name: 'slow fence', plan: drawSlowFencePlan(seed), Run: SlowFenceRun },
    { name: 'stalled move', plan: drawStalledMovePlan(seed), Run: StalledMoveRun },
    { name: 'space', plan: drawSpacePlan(seed), Run: SpaceRun },
    { name: 'ageing', plan: drawAgeingPlan(seed), Run: AgeingRun },
    { name: 'order', plan: drawOrderPlan(seed), Run: OrderRun },
    { name: 'overload', plan: drawOverloadPlan(seed), Run: OverloadRun },
    { name: 'slow disks', plan: drawSlowDisksPlan(seed), Run: SlowDisksRun },
    ...(drawPlan(seed).hasOperations
      ? [{ name: 'operations', plan: drawOperationsPlan(seed), Run: OperationsRun }]
      : []),
  ];
  for (const { name, plan, Run } of sideRuns) {
    const { run: _, ...side } = await runWorld((others) => {
      const world = new World(plan, { random: randomOf(seed).fork(name), ...others });
      return { world, run: new Run(world, sometimes) };
    }, components);
    if (side.violation !== null)
      return { seed, ...side, acknowledged: 0, logs: 0, vacuous: null, sometimes: sometimes.counts() };
  }
  const { run, ...result } = await runWorld((others) => {
    const world = new World(drawPlan(seed), { random: randomOf(seed).fork('world'), ...others });
    return { world, run: new ClusterRun(world, sometimes) };
  }, components);
  const counts = run.users.map(({ log }) => log.history.acknowledgedCount).filter((count) => count > 0);
  const acknowledged = counts.reduce((sum, count) => sum + count, 0);
  return {
    ...{ seed, ...result, acknowledged, logs: counts.length },
    vacuous: acknowledged < acknowledgedMin ? `only ${acknowledged} batches were acknowledged` : null,
    sometimes: sometimes.counts(),
  };
}

/** A cluster, the users of its logs, and what happens to both. */
class ClusterRun {
  readonly sometimes: Sometimes;
  readonly users: LogUser[] = [];
  readonly #world: World<Plan>;
  readonly #fleet: Fleet;
  readonly #faults: Faults;
  readonly #administrator: Administrator;
  readonly #checks: Checks;

  constructor(world: World<Plan>, sometimes: Sometimes) {
    const { users } = this;
    this.sometimes = sometimes;
    this.#world = world;
    const mayBeGone = (group: string): boolean => {
      if (users.some(({ log }) => log.groups.shared === group)) return false;
      const user = users.find(({ log }) => log.created?.group === group || log.groups.own === group);
      // A group that has answered no client may be an attempt to move a log that was given up.
      return user?.log.mayBePurged ?? true;
    };
    const onStarted = (node: SimulatedNode): void => {
      for (const user of users) this.#begin({ run: () => user.checkStarted(node) });
    };
    const fleet = new Fleet({ world, sometimes, mayBeGone, onStarted });
    this.#fleet = fleet;
    this.#faults = new Faults({ world, sometimes, fleet });
    this.#administrator = new Administrator({ world, sometimes, fleet });
    this.#checks = new Checks({ world, fleet, users, restart: () => this.#faults.restart() });
  }

  async run(): Promise<void> {
    const { plan } = this.#world;
    await this.#form();
    new Sleepers({ world: this.#world, sometimes: this.sometimes, fleet: this.#fleet }).start();
    for (let at = 0; at < plan.logs; at += 1) this.#addUser(`log-${at}`);
    this.#begin(this.#administrator);
    for (let round = 0; round < plan.rounds; round += 1) {
      // Regular pauses without faults, in which replicas can move, and data can be lost again.
      if (round % 40 < 25) await this.#faults.round();
      else await this.#faults.heal();
      await this.#administrator.round();
      if (plan.hasNights && round % 50 === 49) this.#passNight();
      await this.#world.pass(this.#world.random.pick([50, 300, 1500]));
    }
    await this.#end();
  }

  /** The first node creates the cluster, and the others join it. */
  async #form(): Promise<void> {
    const { plan } = this.#world;
    this.#fleet.gossip.start();
    for (let at = 0; at < plan.nodes; at += 1) await this.#fleet.add();
    const isFormed = (): boolean => {
      const stores = this.#fleet.members.map(({ service }) => service!.system.opened?.member);
      const { voters = [] } = stores.find((member) => member?.isLeader)?.status.configuration.configuration ?? {};
      return voters.length === plan.targetVoters && !stores.includes(undefined);
    };
    if (await this.#world.until(isFormed, formedWithinMs)) return;
    throw new Violation('nodes form a cluster', this.#fleet.describe());
  }

  #addUser(name: string): void {
    const log = new KnownLog(name, { world: this.#world, nodes: () => this.#fleet.nodes });
    const user = new LogUser(log, {
      ...{ world: this.#world, sometimes: this.sometimes },
      nodes: () => this.#fleet.members,
      cutFromCatalog: (node) => this.#faults.cutFromCatalog(node),
    });
    this.users.push(user);
    this.#begin(user);
  }

  #begin(actor: { run(): Promise<void> }): void {
    actor.run().catch((error: unknown) => this.#world.violated('no exception', describe(error)));
  }

  /** A day passes in which nothing happens. */
  #passNight(): void {
    this.#world.clock.jumpWall(dayMs);
    this.#world.trace('a day has passed', {});
  }

  /** Without further faults, everything must get to where it should be. */
  async #end(): Promise<void> {
    const world = this.#world;
    await this.#faults.heal();
    world.isHealed = true;
    world.trace('healed', {});
    const busy = (): readonly string[] => [
      ...(this.#administrator.isDone ? [] : ['the administrator']),
      ...this.users.filter(({ isDone }) => !isDone).map(({ log }) => `the users of "${log.name}" (${log.expected})`),
    ];
    await this.#checks.until('every call is answered', answeredWithinMs, async () => busy());
    await this.#checks.until('replicas are in their places', placedWithinMs, () => this.#checks.rest());
    await this.#checks.readEverything();
    const hasMoved = this.users.some(({ log }) => log.groups.shared !== undefined && log.groups.own !== undefined);
    if (hasMoved) this.sometimes.reached('a log moved out of a shared group');
    await this.#purge();
    for (const node of this.#fleet.nodes) if (node.service !== undefined) await node.stop();
  }

  /**
   * The data of the logs that are still deleted disappears after a day, also on a node that was
   * down when they were purged.
   */
  async #purge(): Promise<void> {
    const deleted = this.users.filter(({ log }) => log.expected === 'deleted');
    const absent = this.#world.random.pick(this.#fleet.members);
    await absent.kill();
    this.#passNight();
    for (const { log } of deleted) log.expected = 'purged';
    if (deleted.length > 0) this.sometimes.reached('a deleted log was purged');
    const isShared = deleted.some(({ log }) => log.groups.shared !== undefined && log.groups.own === undefined);
    if (isShared) this.sometimes.reached('a log in a shared group was purged');
    await this.#world.pass(absentMs);
    await this.#fleet.start(absent);
    await this.#checks.until('deleted data is gone', placedWithinMs, () => this.#checks.rest());
  }
}
