import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { Fleet } from '../fleet.js';
import type { SimulatedNode } from '../node.js';
import type { HousekeepingPlan } from './plan.js';

export interface FaultsComponents {
  readonly world: World<HousekeepingPlan>;
  readonly fleet: Fleet;
  readonly sometimes: Sometimes;
  readonly onStarted: (node: SimulatedNode) => void;
}

const faults = [
  'a node was restarted',
  'a node gave up its leaderships',
  'the bucket was slow',
  'the bucket was down',
  'another program took half of the free space',
  'another program filled one disk',
] as const;
type Fault = (typeof faults)[number];

export const faultStates: readonly string[] = faults;

const faultMsMax = 8000;
/** A node notices within this time that its disk has space again. */
const noticedWithinMs = 5000;

/** Causes one fault at a time, so that a quorum always has space for the live records. */
export class Faults {
  readonly #with: FaultsComponents;
  #fullUntilMs = Number.NEGATIVE_INFINITY;

  constructor(components: FaultsComponents) {
    this.#with = components;
  }

  /** Whether a node may consider its disk full because of another program. */
  get hasFilledDisk(): boolean {
    return this.#with.world.nowMs < this.#fullUntilMs;
  }

  /** Causes a random fault, and resolves when it is over. */
  async next(): Promise<void> {
    const { world, fleet, sometimes } = this.#with;
    const fault = world.random.pick(faults);
    const node = world.random.pick(fleet.nodes);
    const durationMs = world.random.below(faultMsMax);
    world.trace('fault', { fault, node: node.node, durationMs });
    sometimes.reached(fault);
    await this.#cause(fault, node, durationMs);
  }

  #cause(fault: Fault, node: SimulatedNode, durationMs: number): Promise<void> {
    switch (fault) {
      case 'a node was restarted':
        return this.#restart(node, durationMs);
      case 'a node gave up its leaderships':
        return this.#transferLeaderships(node);
      case 'the bucket was slow':
        return this.#slowDownBucket(durationMs);
      case 'the bucket was down':
        return this.#failBucket(durationMs);
      case 'another program took half of the free space':
        return this.#takeSpace(this.#with.fleet.nodes, 1 / 2, durationMs);
      case 'another program filled one disk':
        this.#fullUntilMs = this.#with.world.nowMs + durationMs + noticedWithinMs;
        return this.#takeSpace([node], 1, durationMs);
    }
  }

  async #restart(node: SimulatedNode, downMs: number): Promise<void> {
    const { world, fleet, onStarted } = this.#with;
    await node[world.random.pick(['stop', 'kill', 'cutPower'] as const)]();
    await world.pass(downMs);
    // `Fleet.start` would enlarge a disk that is too full for a start.
    if ((await node.start()) === 'started') onStarted(node);
    else world.violated('a node starts', fleet.describe());
  }

  async #transferLeaderships({ service }: SimulatedNode): Promise<void> {
    // A transfer that fails leaves the leader in place, which is fine too.
    service!.logs.replicas.handOver().catch(() => {});
    await this.#with.world.pass(1000);
  }

  async #slowDownBucket(durationMs: number): Promise<void> {
    const { world, fleet } = this.#with;
    const { latencyMs } = fleet.bucketSettings;
    fleet.bucketSettings.latencyMs = 3000;
    await world.pass(durationMs);
    fleet.bucketSettings.latencyMs = latencyMs;
  }

  async #failBucket(durationMs: number): Promise<void> {
    const { world, fleet } = this.#with;
    fleet.bucket.faultOf = () => 'fail-before';
    await world.pass(durationMs);
    fleet.bucket.faultOf = () => undefined;
  }

  /** @param share of the free space of each disk */
  async #takeSpace(nodes: readonly SimulatedNode[], share: number, durationMs: number): Promise<void> {
    const taken = nodes.map(({ disk }) => ({ disk, bytes: Math.floor(share * (disk.capacityBytes - disk.usedBytes)) }));
    for (const { disk, bytes } of taken) disk.capacityBytes -= bytes;
    await this.#with.world.pass(durationMs);
    for (const { disk, bytes } of taken) disk.capacityBytes += bytes;
  }
}
