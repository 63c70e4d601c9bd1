import type { Plan } from '../plan.js';
import { drawGrowthPlan, GrowthRun } from './growth-run.js';
import type { KeyedProducer } from './keyed-producer.js';

/** A sync takes longer than the slowest round trip. */
const slowDisk = { threads: 4, syncMs: 80 };

export function drawSlowFencePlan(seed: string): Plan {
  return { ...drawGrowthPlan(seed), hasDiskThreads: true };
}

/**
 * A log grows without crashes, but the disks are slow while its partitions are fenced.
 *
 * A leader accepts moved keys until it has applied the fence, so some batches follow the fence. It
 * then confirms the fence with a read, which needs no sync. Fast disks commit those batches before
 * the read returns. Only slow disks show whether the end of the generation waits for them.
 */
export class SlowFenceRun extends GrowthRun {
  protected override async grow(partitions: number, producers: readonly KeyedProducer[]): Promise<void> {
    const { world, fleet } = this;
    for (const producer of producers) producer.hurry();
    await world.pass(200);
    const growing = this.requestGrowth(partitions);
    await this.firstWith('the new count', partitions);
    for (const node of fleet.nodes) node.slowDownDisk(slowDisk);
    for (const producer of producers) producer.hurry();
    await this.firstWith('the end of a generation', partitions);
    for (const node of fleet.nodes) node.slowDownDisk(undefined);
    await this.untilAnswered(growing);
  }
}
