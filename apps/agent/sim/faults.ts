import { deleteDirectory } from '@commitlog/catalog/test/internals.js';
import { systemId } from '@commitlog/cluster';
import { type MemberId, storageOf } from '@commitlog/raft';
import type { InjectedFailure, Sometimes } from '@commitlog/simulation';
import { describe, type World } from '@commitlog/simulation/cluster';
import type { Fleet } from './fleet.js';
import type { SimulatedNode } from './node.js';
import { electionTimeoutMs, logsPath, manifestPaths } from './node-service.js';
import type { Plan } from './plan.js';
import { isOn } from './quorums.js';
import { bearsFailure } from './status.js';

export interface FaultsComponents {
  readonly world: World<Plan>;
  readonly sometimes: Sometimes;
  readonly fleet: Fleet;
}

/** Nodes without which the cluster could not replace a failed one. */
const nodesMin = 4;

/**
 * What happens to nodes, disks and links. Data is lost only as long as a majority of each group
 * keeps it, because no replicated system survives more; or if the cluster's status allows it.
 */
export class Faults {
  readonly #with: FaultsComponents;
  readonly #syncFailures: { readonly node: SimulatedNode; readonly failure: InjectedFailure }[] = [];

  constructor(components: FaultsComponents) {
    this.#with = components;
  }

  /** Causes the faults of one round. */
  async round(): Promise<void> {
    const { world, fleet } = this.#with;
    const { random, plan } = world;
    const happens = (probability: number): boolean => random.chance(probability * plan.faultRate);
    await this.restart();
    if (random.chance(0.1)) this.#healLinks();
    if (random.chance(0.05)) this.#empty();
    if (happens(0.004)) await this.#cutAllPower();
    const [node] = fleet.members.length === 0 ? [] : [random.pick(fleet.members)];
    if (node === undefined) return;
    if (happens(0.03)) this.#cut(node);
    if (random.chance(0.2)) this.cutFromCatalog(node.node);
    if (happens(0.02)) this.#failSync(node);
    if (happens(0.02)) this.#fill(node);
    if (happens(0.003)) for (const each of fleet.members) this.#fill(each);
    if (happens(0.02)) node.pause(random.pick([300, 1500]));
    const ends: readonly (readonly [probability: number, end: () => Promise<void>])[] = [
      [0.03, () => this.#down(node, () => node.cutPower())],
      [0.03, () => this.#down(node, () => node.kill())],
      [0.02, () => this.#down(node, () => node.stop())],
      [0.03, () => this.#wipe(node)],
      [0.03, () => this.#loseReplica(node, { isSleepingLeader: false })],
      [0.02, () => this.#end(node)],
      [0.04, () => this.#damageMember(node)],
      [0.15, () => this.#loseReplica(node, { isSleepingLeader: true })],
      [0.2, () => this.#wipeIfHealthy(node)],
    ];
    await ends.find(([probability]) => happens(probability))?.[1]();
  }

  /** Starts the nodes that are due, and those whose own groups have failed. */
  async restart(): Promise<void> {
    const { world, sometimes, fleet } = this.#with;
    for (const node of fleet.nodes) {
      const { failure, startsAtMs } = node;
      if (startsAtMs !== undefined && startsAtMs <= world.nowMs) await fleet.start(node);
      if (failure === undefined) continue;
      const hasSyncFailed = this.#syncFailures.some((each) => each.node === node && each.failure.failedCount > 0);
      if (hasSyncFailed) sometimes.reached('a failed sync ended a node');
      else world.violated('nodes go on', `${node.node} failed: ${describe(failure)}`);
      await node.kill();
      await fleet.start(node);
    }
  }

  /** Ends all faults. Nodes that are dead or removed for good do not return. */
  async heal(): Promise<void> {
    const { world, fleet } = this.#with;
    this.#healLinks();
    this.#empty();
    for (const { failure } of this.#syncFailures) failure.cancel();
    for (const node of fleet.expected) node.startsAtMs &&= world.nowMs;
    await this.restart();
  }

  /** The node still leads logs, but learns no change of the catalog. Gossip still reaches it. */
  cutFromCatalog(node: string): void {
    const { world, sometimes, fleet } = this.#with;
    const leader = fleet.members.find(({ service }) => service!.system.opened?.member.isLeader)?.node;
    if (!world.plan.hasOldCopies || world.isHealed || leader === undefined || leader === node) return;
    world.cut(leader, node);
    world.cut(node, leader);
    world.trace('cut', { node, from: leader });
    sometimes.reached('a node lost its link to the leader of the catalog');
  }

  /** Some nodes return at once, others only when they have been replaced. */
  async #down(node: SimulatedNode, down: () => Promise<void>): Promise<void> {
    const { random, plan, nowMs } = this.#with.world;
    await down();
    node.startsAtMs = nowMs + random.pick([0, 500, 3000, 2 * plan.graceMs]);
  }

  async #cutAllPower(): Promise<void> {
    const { world, sometimes, fleet } = this.#with;
    sometimes.reached('all nodes lost power');
    for (const node of fleet.members) {
      await node.cutPower();
      node.startsAtMs = world.nowMs;
    }
  }

  async #wipe(node: SimulatedNode): Promise<void> {
    if (await this.#killForLoss(node, isOn(node.node))) await this.#replaceDisk(node);
  }

  /** Only the status decides. It promises nothing for logs with a single replica. */
  async #wipeIfHealthy(node: SimulatedNode): Promise<void> {
    const { world, sometimes, fleet } = this.#with;
    if (world.plan.replicas.includes(1) || !(await bearsFailure(fleet, world))) return;
    sometimes.reached('a disk was wiped because the status allowed it');
    await this.#replaceDisk(node);
  }

  async #replaceDisk(node: SimulatedNode): Promise<void> {
    const { fleet } = this.#with;
    fleet.quorums.lose(isOn(node.node));
    await node.wipe();
    await fleet.start(node);
  }

  /**
   * The directory of one replica disappears.
   *
   * @param isSleepingLeader only such a replica. Its followers trust its node
   */
  async #loseReplica(node: SimulatedNode, { isSleepingLeader }: { readonly isSleepingLeader: boolean }): Promise<void> {
    const { world, sometimes, fleet } = this.#with;
    const groups = [...node.service!.host.groups.values()]
      .filter(({ id }) => id !== 'default' && id !== systemId)
      .filter(({ isLeader, status }) => !isSleepingLeader || (isLeader && status.isAsleep));
    if (groups.length === 0) return;
    const { self, isLeader } = world.random.pick(groups);
    if (!(await this.#killForLoss(node, (member) => member === self, { isLeader }))) return;
    world.trace('replica lost', { member: self });
    sometimes.reached('a replica lost its data');
    if (isSleepingLeader) sometimes.reached('the leader of a sleeping log lost its data');
    fleet.quorums.lose((member) => member === self);
    await deleteDirectory(`${logsPath}/${storageOf(self)}`, node.disk.files);
    await fleet.start(node);
  }

  /** A bit flips in the manifest of `default` or `system`. The node must replace that member. */
  async #damageMember(node: SimulatedNode): Promise<void> {
    const { world, sometimes, fleet } = this.#with;
    const group = world.random.pick(['default', 'system'] as const);
    const status = node.service!.host.groups.get(group)?.status;
    if (status === undefined) return;
    const { index, configuration } = status.configuration;
    // Otherwise the node must assume that the group needs its vote, and refuses to start.
    if (index > status.durableIndex || configuration.voters.length < 3 || configuration.outgoing.length > 0) return;
    if (!(await this.#killForLoss(node, (member) => member === status.self))) return;
    world.trace('member damaged', { group, member: status.self });
    sometimes.reached('a member of default or system was damaged');
    fleet.quorums.damage(group, status.self);
    node.disk.flipBit(manifestPaths[group], 160);
    await fleet.start(node);
  }

  /** The node never returns. */
  async #end(node: SimulatedNode): Promise<void> {
    const { world, sometimes, fleet } = this.#with;
    if (fleet.expected.length <= nodesMin || !(await this.#killForLoss(node, isOn(node.node)))) return;
    world.trace('dead', { node: node.node });
    sometimes.reached('a node died for good');
    fleet.quorums.end(node.node);
    node.fate = 'dead';
  }

  /** Kills a node if these members on it can lose their data. @returns whether they can */
  async #killForLoss(
    node: SimulatedNode,
    isLost: (member: MemberId) => boolean,
    { isLeader = false } = {},
  ): Promise<boolean> {
    const { world, fleet } = this.#with;
    if (!fleet.quorums.canLose(isLost)) return false;
    await node.kill();
    if (isLeader || !world.plan.replicas.includes(1)) return true;
    // Until a leader on another node misses this one, it may make it the only voter of a log.
    await world.pass(2 * electionTimeoutMs);
    if (fleet.quorums.canLose(isLost)) return true;
    await fleet.start(node);
    return false;
  }

  /** Cuts a node off in one direction or in both. */
  #cut({ node }: SimulatedNode): void {
    const { world, fleet } = this.#with;
    const direction = world.random.pick(['from', 'to', 'both']);
    for (const { node: other } of fleet.nodes) {
      if (direction !== 'to') world.cut(node, other);
      if (direction !== 'from') world.cut(other, node);
    }
    fleet.gossip.cutOff.add(node);
    world.trace('cut', { node, direction });
  }

  #healLinks(): void {
    const { world, fleet } = this.#with;
    world.healLinks();
    fleet.gossip.cutOff.clear();
  }

  #failSync(node: SimulatedNode): void {
    this.#with.world.trace('sync fails', { node: node.node });
    this.#syncFailures.push({ node, failure: node.disk.inject({ method: 'sync', code: 'EIO' }) });
  }

  #fill({ node, disk }: SimulatedNode): void {
    const { world, sometimes } = this.#with;
    world.trace('disk full', { node });
    sometimes.reached('a disk was full');
    disk.capacityBytes = disk.usedBytes + world.random.below(2000);
  }

  #empty(): void {
    for (const { disk } of this.#with.fleet.nodes) disk.capacityBytes = Number.POSITIVE_INFINITY;
  }
}
