import type { Sometimes } from '@commitlog/simulation';
import { describe, type Slowness, Violation, type World } from '@commitlog/simulation/cluster';
import { Fleet } from './fleet.js';
import type { Writer } from './operations/writer.js';
import { drawPlan, type Plan } from './plan.js';
import { bearsFailure } from './status.js';

/** Time within which a cluster without faults is healthy, or answers a client. */
const withinMs = 30_000;

export const slow: Slowness = { callbackMs: 5, turnMsMax: 300 };

/**
 * A cluster that loses no packets, and whose logs have groups of their own. With more than three
 * nodes, balancing would move replicas, and their leaderships with them.
 */
export function drawHealthyPlan(seed: string): Plan {
  return {
    ...drawPlan(seed),
    ...{ nodes: 3, nodesMax: 3, targetVoters: 3, smallBytesMax: 0 },
    ...{ lossRate: 0, breakRate: 0, hasRests: false },
  };
}

/** A run on a cluster in which nothing fails by itself. */
export abstract class HealthyRun {
  protected readonly fleet: Fleet;
  protected readonly world: World<Plan>;
  protected readonly sometimes: Sometimes;

  constructor(world: World<Plan>, sometimes: Sometimes) {
    this.fleet = new Fleet({ world, sometimes, mayBeGone: (group) => this.mayBeGone(group), onStarted: () => {} });
    this.world = world;
    this.sometimes = sometimes;
  }

  async run(): Promise<void> {
    await this.exercise();
    for (const node of this.fleet.nodes) await node.stop();
  }

  protected abstract exercise(): Promise<void>;

  /** Whether a group may delete the data of its voters. */
  protected mayBeGone(group: string): boolean {
    return !this.fleet.serves(group);
  }

  /** Starts the nodes, and gives each log its first record. */
  protected async form(writers: readonly Writer[]): Promise<void> {
    this.fleet.gossip.start();
    while (this.fleet.nodes.length < this.world.plan.nodes) await this.fleet.add();
    await this.untilHealthy();
    await this.untilAnswered(Promise.all(writers.map((writer) => writer.append())));
    await this.untilHealthy();
  }

  /** Appends until the world is healed. */
  protected async keepAppending(writer: Writer, pauseMsMax: number): Promise<void> {
    while (!this.world.isHealed) {
      await writer.append();
      await this.world.wait(pauseMsMax);
    }
  }

  /** The highest term of each group on the running nodes. */
  protected terms(): ReadonlyMap<string, number> {
    const terms = new Map<string, number>();
    for (const { service } of this.fleet.members) {
      for (const [id, { status }] of service!.host.groups) terms.set(id, Math.max(terms.get(id) ?? 0, status.term));
    }
    return terms;
  }

  protected requireTerms(terms: ReadonlyMap<string, number>): void {
    for (const [group, term] of this.terms()) {
      if (term === terms.get(group)) continue;
      throw new Violation('without a fault, no group elects', `${group} went from term ${terms.get(group)} to ${term}`);
    }
  }

  protected async untilAnswered(calls: Promise<unknown>): Promise<void> {
    if (!(await this.isAnswered(calls))) throw new Violation('every call is answered', this.fleet.describe());
  }

  protected async isAnswered(calls: Promise<unknown>): Promise<boolean> {
    let isAnswered = false;
    calls.then(
      () => {
        isAnswered = true;
      },
      (error: unknown) => this.world.violated('no exception', describe(error)),
    );
    return await this.world.until(() => isAnswered, withinMs);
  }

  protected async untilHealthy(): Promise<void> {
    const endMs = this.world.nowMs + withinMs;
    while (!(await bearsFailure(this.fleet, this.world))) {
      if (this.world.nowMs >= endMs) throw new Violation('the cluster becomes healthy', this.fleet.describe());
      await this.world.pass(100);
    }
  }
}
