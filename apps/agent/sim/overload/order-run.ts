import { HealthyRun, slow } from '../healthy-run.js';
import { Writer } from '../operations/writer.js';
import { type Plan, randomOf } from '../plan.js';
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
export class OrderRun extends HealthyRun {
  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    const logs = Array.from({ length: world.plan.logs }, (_, at) => new Writer(`log-${at}`, 3, { world, fleet }));
    await this.form(logs);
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
    await this.untilAnswered(producing);
    await this.untilAnswered(Promise.all(producers.map((producer) => producer.check())));
  }

  /** As the cluster does when it balances its leaders. */
  #transferLeaderships(): void {
    for (const { service } of this.fleet.nodes) {
      for (const [{ isCarrier }, { member }] of service!.logs.replicas.groups()) {
        if (!member.isLeader) continue;
        if (!isCarrier) this.sometimes.reached('a log moved and changed its leader under producers without ids');
        const others = member.status.configuration.configuration.voters.filter((voter) => voter !== member.self);
        // A transfer that fails refuses appends for a while, too.
        if (others.length > 0) member.transfer(this.world.random.pick(others)).catch(() => {});
      }
    }
  }
}
