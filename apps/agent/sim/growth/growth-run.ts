import { type ApiChannel, logsV1, logV1, type ServiceClient } from '@commitlog/api';
import { enforcedPartitioning } from '@commitlog/catalog';
import { batches, records } from '@commitlog/record';
import { drawHealthyPlan, HealthyRun } from '../healthy-run.js';
import type { SimulatedNode } from '../node.js';
import { type Plan, randomOf } from '../plan.js';
import { checkKeys, type GrownLog } from './key-history.js';
import { KeyedProducer } from './keyed-producer.js';

const name = 'orders';
const settings = { timeoutMs: 2000 };
/** A step that takes longer has waited for an earlier fault, and gets none of its own. */
const stepMs = 4000;

const steps = ['the new partitions', 'the new count', 'a fence', 'the end of a generation'] as const;
type Step = (typeof steps)[number];

export const growthStates: readonly string[] = [...steps.map(stateOf), 'a fence refused a key that had moved'];

/** Partitions have groups of their own, stay in carriers, or move during the run. */
export function drawGrowthPlan(seed: string): Plan {
  return { ...drawHealthyPlan(seed), smallBytesMax: randomOf(seed).fork('growth plan').pick([0, 6000, 500_000]) };
}

/** A partitioned log grows twice under load. Nodes crash right after the steps of each growth. */
export class GrowthRun extends HealthyRun {
  protected async exercise(): Promise<void> {
    const { world, fleet, sometimes } = this;
    // More than 16 partitions need several transactions.
    const counts = world.random.pick([
      [1, 2, 4],
      [2, 4, 20],
      [1, 3, 18],
    ]);
    await this.form([]);
    const creation = logsV1.CreatePartitionedLogRequest.fromPartial({ name, partitions: counts[0]! });
    await this.untilAnswered(fleet.onAnyNode((channel) => logsOn(channel).createPartitionedLog(creation, settings)));
    const producers = (['told', 'told', 'told', 'told', 'asking', 'asking', 'kafka'] as const).map(
      (kind, at) =>
        new KeyedProducer({ name: `p${at}`, log: name, count: counts[0]!, kind }, { world, fleet, sometimes }),
    );
    const producing = Promise.all(producers.map((producer) => producer.run()));
    for (const count of counts.slice(1)) {
      await world.pass(world.random.pick([0, 2000, 2000]));
      await this.grow(count, producers);
    }
    await world.pass(1500);
    world.isHealed = true;
    await this.untilAnswered(producing);
    const reading = this.#read(counts);
    await this.untilAnswered(reading);
    checkKeys(
      producers.flatMap(({ appends }) => appends),
      await reading,
    );
  }

  protected async grow(partitions: number, producers: readonly KeyedProducer[]): Promise<void> {
    const { world, fleet, sometimes } = this;
    if (world.random.chance(0.5)) await this.#cutFromCatalog();
    for (const producer of producers) producer.hurry();
    await world.pass(200);
    const growing = this.requestGrowth(partitions);
    for (const step of steps) {
      const node = await this.firstWith(step, partitions);
      if (node === undefined || world.random.chance(0.6)) continue;
      sometimes.reached(stateOf(step));
      await (world.random.chance(0.5) ? node.kill() : node.cutPower());
      await fleet.start(node);
    }
    await world.pass(world.random.pick([0, 1000]));
    world.healLinks();
    await this.untilAnswered(growing);
  }

  protected requestGrowth(partitions: number): Promise<unknown> {
    const request = { name, partitions, unordered: false, dryRun: false };
    return this.fleet.onAnyNode((channel) => logsOn(channel).growPartitionedLog(request, settings));
  }

  /** The leader of the first partition still accepts appends, and does not learn of the growth. */
  async #cutFromCatalog(): Promise<void> {
    const { members } = this.fleet;
    const { node: leader, service } = members.find((each) => each.service!.system.isLeader) ?? {};
    const first = await service?.logs.catalog.find(`${name}/0`);
    const node = first && members.find((each) => each.service!.logs.replicas.leaderOf(first.log))?.node;
    if (leader === undefined || node === undefined || leader === node) return;
    this.world.cut(leader, node);
    this.world.cut(node, leader);
  }

  /** Waits for the first node that has applied a step. That is the leader that has committed it. */
  protected async firstWith(step: Step, count: number): Promise<SimulatedNode | undefined> {
    for (const endMs = this.world.nowMs + stepMs; this.world.nowMs < endMs; await this.world.pass(2)) {
      // A node that has just started has no catalog yet.
      for (const node of this.fleet.members)
        if (node.service!.system.opened && (await hasApplied(step, count, node))) return node;
    }
    return undefined;
  }

  async #read(counts: readonly number[]): Promise<GrownLog> {
    const { world, fleet } = this;
    for (; ; await world.wait(200)) {
      const { logs } = await fleet.onAnyNode((channel) => logsOn(channel).describePartitionedLog({ name }, settings));
      const ends = logs.map(({ partition }) => partition!.growth!.generationEnds.map(Number));
      if (ends.some(({ length }) => length < counts.length - 1)) continue;
      const values = await Promise.all(logs.map(({ log }) => fleet.onAnyNode((channel) => valuesOf(log, channel))));
      return { counts, partitions: ends.map((generationEnds, at) => ({ generationEnds, values: values[at]! })) };
    }
  }
}

function stateOf(step: Step): string {
  return `a node of a growing log crashed after ${step}`;
}

async function hasApplied(step: Step, count: number, { service }: SimulatedNode): Promise<boolean> {
  const { catalog, replicas } = service!.logs;
  const log = (await catalog.find(`${name}/${step === 'the new partitions' ? count - 1 : 0}`))?.log;
  if (log?.partition?.count !== count) return false;
  if (step === 'the new partitions' || step === 'the new count') return true;
  const metadata = step === 'a fence' ? (replicas.openReplicaOf(log)?.metadata ?? '') : '';
  return enforcedPartitioning(metadata, log.partition)?.count === count;
}

function logsOn(channel: ApiChannel): ServiceClient<typeof logsV1.LogsDefinition> {
  return channel.client(logsV1.LogsDefinition);
}

async function valuesOf(log: string, channel: ApiChannel): Promise<readonly string[]> {
  const request = logV1.ReadRequest.fromPartial({ log, consistency: logV1.Consistency.LINEARIZABLE });
  const values: string[] = [];
  for await (const response of channel.client(logV1.LogDefinition).read(request, settings)) {
    for (const batch of batches(Buffer.from(response.batches)))
      values.push(...Array.from(records(batch), ({ value }) => `${value}`));
  }
  return values;
}
