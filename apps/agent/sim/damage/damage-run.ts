import { type ApiChannel, defaultLog } from '@commitlog/api';
import { describe, Violation } from '@commitlog/simulation/cluster';
import { ignoreRefusal } from '../fleet.js';
import { drawHealthyPlan, HealthyRun } from '../healthy-run.js';
import type { SimulatedNode } from '../node.js';
import type { NodeService } from '../node-service.js';
import { type Plan, randomOf } from '../plan.js';
import { type Chore, chores, recordsBefore, relocation, setDraining, smallBytesMax } from './chores.js';
import { damageJournal, damageKinds, journalOn } from './journal-damage.js';
import { LogClients } from './log-clients.js';
import { brokenRule, mayBeTorn, mayShorten, needsAccepted, type Outage } from './outage.js';
import { Power, powerStates } from './power.js';
import { operatorStates, QuarantineOperator } from './quarantine-operator.js';
import { TrackedLog, type TrackedLogInit } from './tracked-log.js';

const settledWithinMs = 30_000;

const runStates = {
  intact: 'a node replayed an intact journal',
  cleaned: 'a node lost power after a carrier had copied records',
  lost: 'a damaged journal cost records, and the node reported that',
  minority: 'one node of three had a damaged journal',
  majority: 'a majority of the nodes had damaged journals',
  rewound: 'an acceptance moved a cursor back',
  aborted: 'an acceptance aborted a transaction',
  renewed: 'a producer had to be opened again after an acceptance',
} as const;
const stateOfKind = (kind: string): string => `a journal was damaged: ${kind}`;
const stateOfChore = ({ name }: Chore): string => `a journal was damaged after the start of ${name}`;

export const damageStates: readonly string[] = [
  ...Object.values({ ...runStates, ...operatorStates, ...powerStates }),
  ...damageKinds.map(stateOfKind),
  ...[...chores, relocation].map(stateOfChore),
];

/** Segments and the journal are so large that most records are durable only in the journal. */
export function drawDamagePlan(seed: string, nodes: 1 | 3): Plan {
  const random = randomOf(seed).fork(`damage plan ${nodes}`);
  return {
    ...drawHealthyPlan(seed),
    ...{ nodes, nodesMax: nodes, rounds: nodes === 1 ? 6 : 3, hasDiskThreads: true },
    // No node is replaced while it is down or in quarantine.
    graceMs: 60_000,
    replicas: nodes > 1 && random.chance(0.4) ? [1, 3] : [3],
    segmentBytes: random.pick([16_384, 65_536]),
    journal: { bytes: random.pick([256, 1024]) * 1024, overlapsMin: 0 },
    ...{ smallBytesMax, smallLogLimits: { moveLimits: { stepBytes: 4000 } }, retentionCheckMs: 500 },
    carrierSettings: { carriedRangeBytes: 2048, cleaning: { surplusParts: 2, eraseAfterMs: 500 } },
  };
}

/**
 * In each round, nodes lose power during appends and a chore, and their journals are damaged. An
 * operator ends the quarantines. Then the logs, cursors, producers and transactions are checked.
 */
export class DamageRun extends HealthyRun {
  readonly #with = { world: this.world, fleet: this.fleet, sometimes: this.sometimes };
  readonly #power = new Power(this.#with);

  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    fleet.gossip.start();
    while (fleet.nodes.length < world.plan.nodes) await fleet.add();
    for (const node of fleet.nodes) this.#power.slowDown(node);
    await this.#untilSettled();
    const lasting = [this.#newLog({ name: defaultLog }), this.#newLog({ name: 'tenant', valueBytes: 20 })];
    await this.untilAnswered(lasting[1]!.create());
    let logs = lasting;
    for (let round = 0; round < world.plan.rounds; round += 1) {
      const mayRelocate = world.plan.replicas.includes(1) && world.random.chance(0.6);
      const chore = mayRelocate ? relocation : world.random.pick(chores);
      const subject = this.#newLog({ name: `log-${round}`, ...chore.log });
      await this.untilAnswered(subject.create().then(() => subject.append(recordsBefore)));
      // The log of the last round shows whether the next crash undoes its recovery.
      logs = [...lasting, ...logs.slice(lasting.length).slice(-1), ...(chore.isFinal ? [] : [subject])];
      await this.#round(logs, chore, subject);
    }
  }

  #newLog(init: Partial<TrackedLogInit> & { readonly name: string }): TrackedLog {
    return new TrackedLog({ replicas: 3, valueBytes: 300, ...init }, this.#with);
  }

  async #round(logs: readonly TrackedLog[], chore: Chore, subject: TrackedLog): Promise<void> {
    const { world, fleet } = this;
    world.trace('round', { chore: chore.name });
    const clients = logs.map((log) => new LogClients(log, this.#with));
    await this.untilAnswered(Promise.all(clients.map((each) => each.open())));
    const syncedMs = world.nowMs;
    await this.#power.syncSegments();
    // Not in every round, because an open transaction holds up trims and compactions.
    if (world.random.chance(0.4)) await this.untilAnswered(world.random.pick(clients).begin());
    const { damaged, cut } = this.#drawVictims();
    const stopLoad = await this.#load({
      calls: logs.flatMap((log, at) => [(channel) => log.send(channel), (channel) => clients[at]!.consume(channel)]),
      chore: (channel) => chore.begin(subject, channel, fleet),
    });
    const { isCritical } = chore;
    await this.#power.untilStep(cut, isCritical && (() => isCritical(subject, fleet)));
    const [cutMs, moving] = [world.nowMs, logs.filter(({ isLeavingCarrier }) => isLeavingCarrier)];
    if (fleet.nodes.some(hasCleaned)) this.sometimes.reached(runStates.cleaned);
    const stopped = stopLoad();
    for (const node of cut) await this.#power.cut(node);
    await this.untilAnswered(stopped);
    const journals = await this.#damage(damaged, chore);
    const operator = new QuarantineOperator(journals, this.#with);
    operator.run().catch((error: unknown) => world.violated('no exception', describe(error)));
    await this.#restart(cut, journals);
    const reports = [...operator.reports.values()];
    const isRelocating = chore === relocation;
    const outage = {
      nodes: fleet.nodes.length,
      cut: cut.length,
      damaged: journals.size,
      cutMs,
      syncedMs,
      moving,
      isRelocating,
      reports,
    };
    await this.untilAnswered(Promise.all(logs.map((log, at) => this.#check(outage, log, clients[at]!))));
    if (isRelocating) {
      const ends = fleet.nodes.map(({ node }) => fleet.onAnyNode((channel) => setDraining(node, false, channel)));
      await this.untilAnswered(Promise.all(ends));
    }
    await this.#untilSettled();
    operator.stop();
  }

  /** The damaged nodes come last among those that lose power. */
  #drawVictims(): { damaged: readonly SimulatedNode[]; cut: readonly SimulatedNode[] } {
    const { random } = this.world;
    const { nodes } = this.fleet;
    const first = random.below(nodes.length);
    const all = [...nodes.slice(first), ...nodes.slice(0, first)];
    const count = Math.min(all.length, random.pick([0, 1, 1, 1, 2, 2, 3]));
    const damaged = all.slice(all.length - count);
    return { damaged, cut: count === 0 || random.chance(0.3) ? all : damaged };
  }

  /** Repeats the calls, and soon begins the chore. @returns stops them, and waits for their ends */
  async #load({ calls, chore }: { calls: readonly Call[]; chore: Call }): Promise<() => Promise<unknown>> {
    const { world, fleet } = this;
    let isStopped = false;
    const once = (call: Call): Promise<unknown> => call(world.random.pick(fleet.nodes).channel).catch(ignoreRefusal);
    const load = calls.map(async (call) => {
      for (; !isStopped; await world.wait(600)) await once(call);
    });
    await world.pass(world.random.pick([100, 1500]));
    const ended = Promise.all([...load, once(chore)]);
    return () => {
      isStopped = true;
      return ended;
    };
  }

  /** @returns what is left of each damaged journal */
  async #damage(nodes: readonly SimulatedNode[], chore: Chore): Promise<Journals> {
    const { world, fleet, sometimes } = this;
    const journals = new Map<SimulatedNode, Buffer | undefined>();
    for (const node of nodes) {
      const kind = world.random.pick(damageKinds);
      if (!(await damageJournal(node.disk, kind, world.random))) continue;
      world.trace('journal damaged', { node: node.node, kind });
      journals.set(node, journalOn(node.disk));
      for (const state of [stateOfKind(kind), stateOfChore(chore)]) sometimes.reached(state);
    }
    for (const node of fleet.nodes) node.expectsDamage ||= journals.size > 0;
    if (nodes.length === 0 && fleet.nodes.some(({ disk }) => journalOn(disk))) sometimes.reached(runStates.intact);
    if (fleet.nodes.length > 1 && journals.size > 0)
      sometimes.reached(journals.size === 1 ? runStates.minority : runStates.majority);
    return journals;
  }

  async #restart(nodes: readonly SimulatedNode[], journals: Journals): Promise<void> {
    for (const node of nodes) {
      if (journals.has(node) && this.world.random.chance(0.5)) await this.#power.interruptStart(node);
      await this.#power.start(node);
    }
  }

  async #check(outage: Outage, log: TrackedLog, clients: LogClients): Promise<void> {
    const { world, sometimes } = this;
    const violated = (rule: string, what: string): void => world.violated(rule, `log "${log.name}": ${what}`);
    const isAccepted = needsAccepted(outage, log);
    const survey = await log.survey();
    const { endOffset, lost } = survey;
    const broken = brokenRule(outage, log, survey);
    if (broken !== undefined) return violated(broken.rule, broken.what);
    if (lost.length > 0 && isAccepted) sometimes.reached(runStates.lost);
    const cursor = await clients.storedCursor();
    const moved = `the cursor went from ${clients.cursor} to ${cursor}, and the end is ${endOffset}`;
    if (cursor > endOffset && !mayBeTorn(outage, log)) violated('a group gets every new record', moved);
    if (cursor < clients.cursor) {
      sometimes.reached(runStates.rewound);
      if (!mayShorten(outage, log) || (outage.nodes === 1 && cursor < endOffset))
        violated('a cursor moves back only to a lost end', moved);
    }
    const isCommitted = await clients.commit();
    if (isCommitted === false) sometimes.reached(runStates.aborted);
    if (isCommitted && isAccepted) violated('an acceptance aborts open transactions', 'one has committed');
    const isContinued = await clients.continueProducer();
    if (!isContinued) sometimes.reached(runStates.renewed);
    // A frozen log takes no new producers. It has all its records, because the freezing is synced.
    const mayBeFrozen = outage.moving.includes(log) && lost.length === 0;
    if (isContinued && isAccepted && outage.nodes === 1 && !mayBeFrozen)
      violated('an acceptance renews producers', 'one has continued');
    if (!isContinued && !mayShorten(outage, log)) violated('producers go on', 'one was refused');
  }

  async #untilSettled(): Promise<void> {
    if (this.fleet.nodes.length > 1) await this.untilHealthy();
    await this.#until('nodes become ready', ({ node }) => node.hasCaughtUp);
    await this.#until('no transaction stays open', ({ node, logs }) =>
      [node.log, ...Array.from(logs.replicas.open(), ([, log]) => log)].every(
        (log) => log.openTransactions.length === 0,
      ),
    );
  }

  async #until(rule: string, holds: (service: NodeService) => boolean): Promise<void> {
    const { world, fleet } = this;
    if (await world.until(() => fleet.nodes.every(({ service }) => holds(service!)), settledWithinMs)) return;
    throw new Violation(rule, fleet.describe());
  }
}

function hasCleaned({ service }: SimulatedNode): boolean {
  const { costs } = service!.logs.replicas.housekeeper;
  return costs.get('cleaning')!.bytes + costs.get('erasing')!.bytes > 0;
}

/** @throws ApiError */
type Call = (channel: ApiChannel) => Promise<unknown>;
type Journals = ReadonlyMap<SimulatedNode, Buffer | undefined>;
