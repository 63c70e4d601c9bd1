import { Sometimes } from '@commitlog/simulation';
import { type Caller, Cluster, type RunComponents, runWorld, Violation, World } from '@commitlog/simulation/cluster';
import type { SeedResult } from '@commitlog/simulation/swarm';
import {
  acknowledgedMin,
  type CallerComponents,
  ConditionalAppender,
  History,
  LogReader,
  Producer,
  Requester,
} from '../src/conformance/index.js';
import { randomProducerId } from '../src/index.js';
import { ArchivedMember } from './archive/member.js';
import { ArchiveStages } from './archive/stages.js';
import { Store } from './archive/store.js';
import { ArchiveUser } from './archive/user.js';
import { CarrierLimits } from './carrier-limits.js';
import { CompactedRun } from './compaction/run.js';
import { Decay } from './decay.js';
import { fillTogether } from './full-disks.js';
import { KafkaProducer } from './kafka-producer.js';
import { forCallers, Member } from './member.js';
import { Neighbour } from './neighbour.js';
import { drawPlan, type Plan, randomOf } from './plan.js';
import { ReturningProducer } from './returning-producer.js';
import { states } from './states.js';
import { TransactionRun } from './transactions/run.js';
import { Trimmer } from './trimmer.js';

export interface RunResult extends SeedResult {
  /** Number of acknowledged batches. */
  readonly acknowledged: number;
}

/** One run of a cluster of replicated logs. `seed` determines everything that happens in it. */
export async function runSeed(seed: string, components: RunComponents): Promise<RunResult> {
  const { run, ...result } = await runWorld((others) => {
    const world = new World(drawPlan(seed), { random: randomOf(seed).fork('world'), ...others });
    return { world, run: runOf(world) };
  }, components);
  const { acknowledgedCount: acknowledged } = run;
  return {
    ...{ seed, ...result, acknowledged },
    vacuous: acknowledged < acknowledgedMin ? `only ${acknowledged} batches were acknowledged` : null,
    sometimes: run.sometimes.counts(),
  };
}

function runOf(world: World<Plan>): LogRun | CompactedRun | TransactionRun {
  const { compaction, transactions } = world.plan;
  if (transactions !== undefined) return new TransactionRun(transactions, world);
  return compaction === undefined ? new LogRun(world) : new CompactedRun(compaction, world);
}

/** The members, their callers, and the checks at the end. */
class LogRun {
  readonly sometimes: Sometimes = new Sometimes(states);
  readonly history: History;
  readonly #world: World<Plan>;
  readonly #members: readonly Member[];
  readonly #cluster: Cluster<Member>;
  readonly #callers: readonly Caller[];
  readonly #decay: Decay;
  readonly #trimmer: Trimmer;
  /** Only for an archived log. */
  readonly #store: Store | undefined;

  constructor(world: World<Plan>) {
    const { sometimes } = this;
    const { plan, random } = world;
    this.#world = world;
    this.history = new History(world);
    const nodes = ['a', 'b', 'c', 'd', 'e'].slice(0, plan.members);
    const store = plan.archive && new Store(plan.archive, world, sometimes);
    this.#store = store;
    this.#members = nodes.map((node) =>
      store ? new ArchivedMember(node, store) : new Member(node, { world, sometimes }),
    );
    this.#decay = new Decay(this.#members, { world, sometimes });
    this.#cluster = new Cluster({ members: this.#members, ...this.#decay.ofCluster }, { world, sometimes });
    const members = this.#members.map(forCallers);
    const components: CallerComponents = { world, history: this.history, sometimes, members };
    this.#trimmer = new Trimmer(components);
    const returningIds = plan.hasExpiry
      ? [undefined, undefined, randomProducerId(random), randomProducerId(random)]
      : [];
    this.#callers = [
      ...Array.from({ length: plan.producers }, (_, at) => new Producer(`p${at}`, components)),
      ...Array.from({ length: plan.readers }, () => new LogReader(components)),
      new ConditionalAppender('c', components),
      ...(plan.http === 'none' ? [] : [new Requester('h', components)]),
      ...(plan.hasKafka ? [new KafkaProducer(randomProducerId(random), components)] : []),
      ...returningIds.map((kafkaId, at) => new ReturningProducer(`r${at}`, kafkaId, components)),
      ...(plan.hasExactTrims ? [this.#trimmer] : []),
      ...(store ? [new ArchiveUser(store, components)] : []),
      ...(plan.isCarried
        ? [new Neighbour(this.#members, world, sometimes), new CarrierLimits(this.#members, world, sometimes)]
        : []),
    ];
  }

  get acknowledgedCount(): number {
    return this.history.acknowledgedCount;
  }

  async run(): Promise<void> {
    const { sometimes } = this;
    await this.#cluster.disturb(this.#callers, {
      more: (happens) => this.#decay.strike(() => happens(0.03)),
      checked: () => {
        this.#watchStarts();
        this.#decay.watch();
        this.#store?.strike();
        if (this.#cluster.leader?.log?.member.status.isAsleep) sometimes.reached('the log had no work, and slept');
      },
    });
    if (this.#store !== undefined) this.#store.outage = undefined;
    await this.#cluster.healAndConverge(this.#callers);
    await this.#decay.awaitScrub(this.#cluster);
    const stages = this.#store && new ArchiveStages(this.#store, this.#cluster);
    await stages?.drain();
    await this.#readEverything();
    await stages?.run(this.history.isClosed);
    // This trims the group's own log, which is refused while other logs share the group.
    const canBeFull = !this.history.isClosed && !this.#world.plan.isCarried;
    if (canBeFull) await fillTogether(this.#cluster, { world: this.#world, sometimes });
    for (const member of this.#members) await member.stop();
  }

  /** The start of a log never moves back, on any member. */
  #watchStarts(): void {
    for (const { log, served } of this.#members) {
      if (log === undefined || served === undefined) continue;
      const isWhole = served.firstOffset === 0 && served.endOffset > 0;
      if (log !== served && isWhole && log.describe().firstIndex > 1) {
        this.sometimes.reached('the group was trimmed, and a log that shares it was not');
      }
      if (served.firstOffset <= this.history.trimmedTo) continue;
      this.history.trimmedTo = served.firstOffset;
      this.sometimes.reached('the log was trimmed');
    }
  }

  /** Reads every batch on every member. A damaged one is read again until it is repaired. */
  async #readEverything(): Promise<void> {
    const world = this.#world;
    let done = 0;
    for (const member of this.#members) {
      const { node } = member;
      const read = async (): Promise<void> => {
        for (; ; await world.wait(200)) {
          const { served: log } = member;
          if (log === undefined) continue;
          try {
            for await (const { bytes } of log.read({ from: 'start' })) this.history.read(node, bytes);
            this.#trimmer.requireStart(node, log.firstOffset);
            this.history.trimmedTo = Math.max(this.history.trimmedTo, log.firstOffset);
            break;
          } catch (error) {
            // A repair may be the first write after a failed sync. The cluster checks that cause.
            if (!['damaged', 'failed'].includes((error as { code: string }).code)) throw error;
          }
        }
        done += 1;
      };
      read().catch((error: unknown) => world.violated('all can be read', `${node}: ${String((error as Error).stack)}`));
    }
    if (!(await this.#cluster.until(() => done === this.#members.length, 30_000))) {
      throw new Violation('holes are mended', `some cannot be read: ${this.#cluster.describe()}`);
    }
    this.history.requireAll();
    if (world.plan.retainedBytes === 0 && this.#store === undefined) {
      this.history.requireOrder();
      this.history.requireEnds();
    }
    await world.pass(0);
  }
}
