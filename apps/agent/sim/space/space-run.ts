import { logsV1 } from '@commitlog/api';
import { drawHealthyPlan, HealthyRun } from '../healthy-run.js';
import type { SimulatedNode } from '../node.js';
import type { Plan } from '../plan.js';
import { KeyWriter, valueBytes } from './key-writer.js';

const partitions = 3;
const segmentBytes = 32 * 1024;
/** The free space of a small disk, before the keys are written. */
const freeBytes = 40 * segmentBytes;
/** The writers append this many times as much. */
const turnover = 2;

/** Three nodes, each of which has every log. */
export function drawSpacePlan(seed: string): Plan {
  return { ...drawHealthyPlan(seed), segmentBytes };
}

/**
 * The keys of a partitioned, compacted log are written again and again to small disks, while
 * another log gets a few records. A node may lose power during a run.
 */
export class SpaceRun extends HealthyRun {
  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    await this.form([]);
    await this.untilAnswered(this.#create());
    const keys = Math.floor((world.random.pick([0.05, 0.3, 0.55]) * freeBytes) / partitions / valueBytes);
    const writers = Array.from({ length: partitions }, (_, at) => new KeyWriter(`state/${at}`, keys, { world, fleet }));
    const other = new KeyWriter('orders', 1, { world, fleet });
    await this.untilAnswered(Promise.all([other, ...writers].map((writer) => writer.write(1))));
    await world.pass(2000);
    for (const { disk } of fleet.nodes.slice(world.random.below(2))) disk.capacityBytes = disk.usedBytes + freeBytes;
    const rounds = 12;
    const records = Math.ceil((turnover * freeBytes) / valueBytes / partitions / rounds);
    let isCutDue = world.random.chance(0.5);
    for (let round = 0; round < rounds; round += 1) {
      const writing = Promise.all([other.write(1), ...writers.map((writer) => writer.write(records))]);
      if (isCutDue) isCutDue = !(await this.#cutDuringRun());
      await this.untilAnswered(writing);
    }
    this.sometimes.reached('compacted logs took more than their disks hold');
    await this.untilAnswered(Promise.all([other, ...writers].map((writer) => writer.check())));
  }

  async #create(): Promise<void> {
    const client = this.fleet.nodes[0]!.channel.client(logsV1.LogsDefinition);
    const state = logsV1.CreatePartitionedLogRequest.fromPartial({ name: 'state', partitions, compaction: {} });
    await client.createPartitionedLog(state, { timeoutMs: 20_000 });
    await client.createLog(logsV1.CreateLogRequest.fromPartial({ log: 'orders' }), { timeoutMs: 20_000 });
  }

  /** @returns false if no run copies records soon */
  async #cutDuringRun(): Promise<boolean> {
    const { fleet } = this;
    if (!(await this.world.until(() => fleet.nodes.some(isCopying), 500))) return false;
    const node = fleet.nodes.find(isCopying)!;
    await this.world.pass(this.world.random.below(4 * this.world.plan.networkMsMax));
    if (isCopying(node)) this.sometimes.reached('a run on a small disk lost its leader');
    await node.cutPower();
    await fleet.start(node);
    return true;
  }
}

function isCopying({ service }: SimulatedNode): boolean {
  return [...(service?.logs.replicas.open() ?? [])].some(
    ([, log]) => log.compactionStatus?.running?.phase === 'copying',
  );
}
