import { ApiError, adminV1 } from '@commitlog/api';
import { CatalogError } from '@commitlog/catalog';
import { KvError } from '@commitlog/kv';
import { ReplicatedLogError } from '@commitlog/replicated-log';
import type { SeededRandom, Sometimes } from '@commitlog/simulation';
import type { NoAnswer, World } from '@commitlog/simulation/cluster';
import type { Fleet } from './fleet.js';
import type { SimulatedNode } from './node.js';
import { contextOf, type NodeService } from './node-service.js';
import type { Plan } from './plan.js';
import { isOn } from './quorums.js';

export interface AdministratorComponents {
  readonly world: World<Plan>;
  readonly sometimes: Sometimes;
  readonly fleet: Fleet;
}

type Expected = ApiError | CatalogError | KvError | ReplicatedLogError;

/** Maximum time between two changes, in ms. */
const everyMs = 12_000;
/** Maximum time until a node that was not drained is added again, in ms. */
const removedMsMax = 30_000;
/** With fewer nodes, none is drained. */
const nodesMin = 5;
/** A node has these groups even if it stores no log of the catalog: `default` and `system`. */
const ownGroups = 2;

/** Adds, drains and removes nodes. */
export class Administrator {
  isDone = false;
  readonly #with: AdministratorComponents;
  readonly #returns: SeededRandom;

  constructor(components: AdministratorComponents) {
    this.#with = components;
    this.#returns = components.world.random.fork('returns');
  }

  /** Starts new nodes, and stops those that were removed. */
  async round(): Promise<void> {
    const { world, sometimes, fleet } = this.#with;
    if (fleet.nodes.length < world.plan.nodesMax && world.random.chance(0.04)) {
      await fleet.add();
      sometimes.reached('a node joined');
    }
    for (const node of fleet.nodes) {
      const isLeaving = node.fate === 'removed' && node.service !== undefined;
      if (!isLeaving || !fleet.quorums.canLose(isOn(node.node))) continue;
      await node.stop();
      fleet.quorums.end(node.node);
      sometimes.reached('a node left');
    }
  }

  /** Makes changes that the running nodes carry out. */
  async run(): Promise<void> {
    const { world } = this.#with;
    while (!world.isHealed) {
      await world.pause(everyMs);
      if (!world.isHealed) await this.#change();
    }
    this.isDone = true;
  }

  async #change(): Promise<void> {
    const { world, sometimes, fleet } = this.#with;
    const { random } = world;
    if (world.plan.hasReturns && this.#returns.chance(0.4)) return await this.#removeAndAdd();
    const dead = fleet.nodes.find(({ fate }) => fate === 'dead');
    if (dead !== undefined && random.chance(0.1)) return await this.#remove(dead);
    const drained = fleet.nodes.find(({ fate }) => fate === 'drained');
    if (drained === undefined) {
      if (fleet.expected.length <= nodesMin || random.chance(0.3)) return;
      const node = random.pick(fleet.expected);
      node.fate = 'drained';
      await this.#setDraining(node, true);
      sometimes.reached('a node was drained');
    } else if (random.chance(0.2)) {
      drained.fate = 'member';
      await this.#setDraining(drained, false);
    } else if (await this.#isEmpty(drained)) await this.#remove(drained);
  }

  async #setDraining(target: SimulatedNode, isDraining: boolean): Promise<void> {
    const { node } = target;
    this.#with.world.trace('draining', { node, isDraining });
    const request = adminV1.DrainNodeRequest.fromPartial({ nodeId: node, cancel: !isDraining });
    const set = async (service: NodeService, signal: AbortSignal): Promise<'done'> => {
      await service.node.adminService.drainNode(request, contextOf(signal));
      return 'done';
    };
    // A node may die before the cluster knows it.
    while (target.fate !== 'dead' && (await this.#ask(this.#any, set)) !== 'done') await this.#with.world.wait(500);
  }

  /** Whether a drained node stores no log any more, as it and the catalog say. */
  async #isEmpty(drained: SimulatedNode): Promise<boolean> {
    if (drained.service === undefined || drained.service.host.groups.size > ownGroups) return false;
    const left = await this.#ask(this.#any, async ({ logs }) => (await logs.drainProgress(drained.node)).logsLeft);
    return left === 0;
  }

  /** Removes a node that was not drained, if possible one that is down, and adds it again later. */
  async #removeAndAdd(): Promise<void> {
    const { world, sometimes, fleet } = this.#with;
    const nodes = fleet.nodes.filter(({ fate }) => fate === 'member');
    const node = nodes.find(({ startsAtMs }) => startsAtMs !== undefined) ?? this.#returns.pick(nodes);
    // It may start before or after it is added.
    node.startsAtMs &&= world.nowMs + this.#returns.below(removedMsMax);
    await this.#setRemoved(node, true);
    await world.wait(removedMsMax);
    await this.#setRemoved(node, false);
    node.hasReturned = true;
    sometimes.reached('a removed node was added again');
  }

  async #remove(node: SimulatedNode): Promise<void> {
    node.fate = 'removed';
    await this.#setRemoved(node, true);
  }

  /** Removes a node from the cluster, or adds it again. Only the leader of `default` does that. */
  async #setRemoved({ node, hasReturned }: SimulatedNode, isRemoved: boolean): Promise<void> {
    const { world, fleet } = this.#with;
    world.trace(isRemoved ? 'removed' : 'added', { node });
    const set = async (service: NodeService, signal: AbortSignal): Promise<'done'> => {
      const { adminService, log } = service.node;
      // A new or deposed leader may not know of the removal yet.
      if (!isRemoved) await log.confirm();
      // An earlier attempt may have had no answer.
      if (service.node.removed.has(node) === isRemoved) return 'done';
      try {
        await adminService[isRemoved ? 'removeMember' : 'addMember']({ nodeId: node, force: true }, contextOf(signal));
      } catch (error) {
        // A node that was added again may have died before it returned. Without replicas, the
        // cluster has no trace of it.
        const isUnknown = error instanceof ApiError && error.code === 'MEMBER_NOT_FOUND';
        if (!isUnknown || !hasReturned || (await nodesWithReplicas(service)).has(node)) throw error;
      }
      return 'done';
    };
    const leader = () => fleet.nodes.find(({ isLeader }) => isLeader);
    while ((await this.#ask(leader(), set)) !== 'done') await world.wait(500);
  }

  get #any(): SimulatedNode | undefined {
    const { world, fleet } = this.#with;
    return fleet.members.length === 0 ? undefined : world.random.pick(fleet.members);
  }

  async #ask<T>(
    node: SimulatedNode | undefined,
    call: (service: NodeService, signal: AbortSignal) => Promise<T>,
  ): Promise<T | Expected | NoAnswer> {
    return node === undefined ? 'given up' : await node.ask(call, isExpected);
  }
}

async function nodesWithReplicas({ logs }: NodeService): Promise<ReadonlySet<string>> {
  const nodes = new Set<string>();
  for await (const { replicas } of logs.catalog.entries()) for (const { node } of replicas) nodes.add(node);
  return nodes;
}

function isExpected(error: unknown): error is Expected {
  return [ApiError, CatalogError, KvError, ReplicatedLogError].some((type) => error instanceof type);
}
