import type { Sometimes } from '@commitlog/simulation';
import { describe, type Slowness, Violation, type World } from '@commitlog/simulation/cluster';
import { Fleet } from '../fleet.js';
import type { Writer } from '../operations/writer.js';
import type { Plan } from '../plan.js';
import { bearsFailure } from '../status.js';

/** Time within which a cluster without faults is healthy, or answers a client. */
const withinMs = 30_000;

export const slow: Slowness = { callbackMs: 5, turnMsMax: 300 };

/** A cluster in which nothing fails. */
export class HealthyCluster {
  readonly fleet: Fleet;
  readonly #world: World<Plan>;

  constructor(world: World<Plan>, sometimes: Sometimes) {
    this.fleet = new Fleet({ world, sometimes, mayBeGone: () => false, onStarted: () => {} });
    this.#world = world;
  }

  /** Starts the nodes, and gives each log its first record. */
  async form(writers: readonly Writer[]): Promise<void> {
    this.fleet.gossip.start();
    while (this.fleet.nodes.length < this.#world.plan.nodes) await this.fleet.add();
    await this.#untilHealthy();
    await this.untilAnswered(Promise.all(writers.map((writer) => writer.append())));
    await this.#untilHealthy();
  }

  async untilAnswered(calls: Promise<unknown>): Promise<void> {
    let isAnswered = false;
    calls.then(
      () => {
        isAnswered = true;
      },
      (error: unknown) => this.#world.violated('no exception', describe(error)),
    );
    if (await this.#world.until(() => isAnswered, withinMs)) return;
    throw new Violation('every call is answered', this.fleet.describe());
  }

  async #untilHealthy(): Promise<void> {
    const endMs = this.#world.nowMs + withinMs;
    while (!(await bearsFailure(this.fleet, this.#world))) {
      if (this.#world.nowMs >= endMs) throw new Violation('the cluster becomes healthy', this.fleet.describe());
      await this.#world.pass(100);
    }
  }
}
