import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { Writer } from '../operations/writer.js';
import { type Plan, randomOf } from '../plan.js';
import { HealthyCluster, slow } from './healthy-cluster.js';
import { drawOverloadPlan } from './overload-run.js';
import { PipeliningProducer } from './pipelining-producer.js';

const rounds = 4;
const roundMs = 1000;

/** Logs that have little room for waiting appends, and soon outgrow their carriers. */
export function drawOrderPlan(seed: string): Plan {
  // The fourth node has no replicas at first, and then gets some.
  const nodes = randomOf(seed).fork('order plan').pick([3, 4]);
  return { ...drawOverloadPlan(seed), nodes, nodesMax: nodes, logs: 2, smallBytesMax: 12_000, pendingBytesMax: 2000 };
}

/**
 * Producers without ids offer more than their logs take, while these move and change their leaders.
 * Nothing fails, so each batch must be stored once and in order.
 */
export class OrderRun {
  readonly #world: World<Plan>;
  readonly #sometimes: Sometimes;
  readonly #cluster: HealthyCluster;

  constructor(world: World<Plan>, sometimes: Sometimes) {
    this.#world = world;
    this.#sometimes = sometimes;
    this.#cluster = new HealthyCluster(world, sometimes);
  }

  async run(): Promise<void> {
    const world = this.#world;
    const cluster = this.#cluster;
    const { fleet } = cluster;
    const logs = Array.from({ length: world.plan.logs }, (_, at) => new Writer(`log-${at}`, 3, { world, fleet }));
    await cluster.form(logs);
    const producers = logs.flatMap((log) =>
      [0, 1].map((at) => new PipeliningProducer(`p${at}`, log, { world, node: world.random.pick(fleet.nodes) })),
    );
    const producing = Promise.all(producers.map((producer) => producer.run()));
    for (let round = 0; round < rounds; round += 1) {
      for (const node of fleet.nodes) node.slowDown(world.random.pick([slow, undefined, undefined]));
      await world.pass(roundMs);
      if (round > 0) this.#transferLeaderships();
    }
    for (const node of fleet.nodes) node.slowDown(undefined);
    world.isHealed = true;
    await cluster.untilAnswered(producing);
    await cluster.untilAnswered(Promise.all(producers.map((producer) => producer.check())));
    for (const node of fleet.nodes) await node.stop();
  }

  /** As the cluster does when it balances its leaders. */
  #transferLeaderships(): void {
    for (const { service } of this.#cluster.fleet.nodes) {
      for (const [{ isCarrier }, { member }] of service!.logs.replicas.groups()) {
        if (!member.isLeader) continue;
        if (!isCarrier) this.#sometimes.reached('a log moved and changed its leader under producers without ids');
        const others = member.status.configuration.configuration.voters.filter((voter) => voter !== member.self);
        // A transfer that fails refuses appends for a while, too.
        if (others.length > 0) member.transfer(this.#world.random.pick(others)).catch(() => {});
      }
    }
  }
}
