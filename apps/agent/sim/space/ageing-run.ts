import { logsV1 } from '@commitlog/api';
import { drawHealthyPlan, HealthyRun } from '../healthy-run.js';
import { dayMs } from '../known-log.js';
import { Writer } from '../operations/writer.js';
import type { Plan } from '../plan.js';
import { KeyWriter, valueBytes } from './key-writer.js';

const segmentBytes = 32 * 1024;
/** The free space of a small disk, after each log has got one record. */
const freeBytes = 40 * segmentBytes;
const rounds = 24;
/** The trimmed logs get this many times the free space. */
const turnover = 1.5;
const kinds = ['gathering', 'cleaning', 'erasing'] as const;

export const ageingStates: readonly string[] = kinds.map((kind) => `a carrier on a small disk copied records: ${kind}`);

/** Three nodes, whose logs stay in their carriers. */
export function drawAgeingPlan(seed: string): Plan {
  return {
    ...drawHealthyPlan(seed),
    segmentBytes,
    smallBytesMax: 2 ** 30,
    smallLogLimits: {},
    retentionCheckMs: 2000,
  };
}

/**
 * Small logs keep their records, while others in the same carriers are filled and trimmed until
 * they have taken more than the disks hold. A node loses power on the way, and a day passes.
 */
export class AgeingRun extends HealthyRun {
  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    const lasting = Array.from({ length: 6 }, (_, at) => new Writer(`tenants/${at}`, 3, { world, fleet }));
    const trimmed = Array.from({ length: 3 }, (_, at) => new Writer(`visits/${at}`, 3, { world, fleet }));
    await this.form([...lasting, ...trimmed]);
    await world.pass(2000);
    for (const { disk } of fleet.nodes) disk.capacityBytes = disk.usedBytes + freeBytes;
    const records = Math.ceil((turnover * freeBytes) / valueBytes / trimmed.length / rounds);
    const cutRound = world.random.below(rounds);
    for (let round = 0; round < rounds; round += 1) {
      const writing = Promise.all([
        ...lasting.map((writer) => writer.append()),
        ...trimmed.map(({ name }) => this.#fillAndTrim(name, records, round * records)),
      ]);
      if (round === cutRound) await this.#cutPower();
      await this.untilAnswered(writing);
    }
    world.clock.jumpWall(dayMs);
    await world.pass(3 * world.plan.retentionCheckMs);
    await this.untilAnswered(Promise.all(lasting.map((writer) => writer.read())));
    for (const [at, kind] of kinds.entries()) {
      const hasCopied = fleet.nodes.some(
        ({ service }) => service!.logs.replicas.housekeeper.costs.get(kind)!.bytes > 0,
      );
      if (hasCopied) this.sometimes.reached(ageingStates[at]!);
    }
  }

  /** An append that is refused for lack of space is a violation. */
  async #fillAndTrim(log: string, records: number, beforeOffset: number): Promise<void> {
    const { world, fleet } = this;
    await new KeyWriter(log, 1, { world, fleet }).write(records);
    const request = logsV1.TrimLogRequest.fromPartial({ log, beforeOffset: BigInt(beforeOffset) });
    await fleet.onAnyNode((channel) => channel.client(logsV1.LogsDefinition).trimLog(request, { timeoutMs: 5000 }));
  }

  async #cutPower(): Promise<void> {
    const { world, fleet } = this;
    await world.pass(world.random.below(10 * world.plan.networkMsMax));
    const node = world.random.pick(fleet.nodes);
    await node.cutPower();
    await fleet.start(node);
  }
}
