import type { Sometimes } from '@commitlog/simulation';
import { describe, Violation, type World } from '@commitlog/simulation/cluster';
import { restoreDataDirectory } from '../../src/offline/restore-data-directory.js';
import { Fleet } from '../fleet.js';
import type { SimulatedNode } from '../node.js';
import { drawPlan, type Plan, randomOf } from '../plan.js';
import { bearsFailure } from '../status.js';
import { Writer } from './writer.js';

/** Time within which a cluster without faults is healthy, or answers a client. */
const withinMs = 180_000;

/** A small cluster whose logs have three or five replicas. Each round is one operation. */
export function drawOperationsPlan(seed: string): Plan {
  const random = randomOf(seed).fork('operations plan');
  const nodes = random.pick([3, 3, 3, 4, 5]);
  return {
    ...drawPlan(seed),
    // A restore derives the parts of a carrier with the default range.
    carrierSettings: {},
    ...{ nodes, nodesMax: nodes, logs: random.pick([6, 16]), replicas: [3, 3, 5], rounds: 3, graceMs: 4000 },
    targetVoters: nodes === 5 ? random.pick([3, 5]) : 3,
  };
}

/**
 * An operator who trusts the cluster: only the status or the readiness of the nodes decides when a
 * disk is lost. Unlike `Faults`, this never asks `Quorums` whether the groups can bear that.
 */
export class OperationsRun {
  readonly #world: World<Plan>;
  readonly #sometimes: Sometimes;
  readonly #fleet: Fleet;
  readonly #writers: Writer[] = [];
  readonly #pending: Set<Promise<unknown>> = new Set();

  constructor(world: World<Plan>, sometimes: Sometimes) {
    this.#world = world;
    this.#sometimes = sometimes;
    this.#fleet = new Fleet({ world, sometimes, onStarted: () => {} });
  }

  async run(): Promise<void> {
    const { plan, random } = this.#world;
    await this.#grow();
    const operations = [() => this.#replaceDisks(), () => this.#longOutage(), () => this.#restore()];
    for (let round = 0; round < plan.rounds; round += 1) await random.pick(operations)();
    await this.#untilHealthy();
    await this.#readAll();
    for (const node of this.#fleet.nodes) await node.stop();
  }

  /** A single node gets logs, and then the others join it. */
  async #grow(): Promise<void> {
    const { plan } = this.#world;
    this.#fleet.gossip.start();
    await this.#fleet.add();
    this.#writers.push(new Writer('default', 3, { world: this.#world, fleet: this.#fleet }));
    await this.#createLogs(plan.logs);
    while (this.#fleet.nodes.length < plan.nodes) await this.#fleet.add();
    await this.#loseDiskWhenAllowed(this.#fleet.nodes[0]!);
  }

  async #replaceDisks(): Promise<void> {
    const { random } = this.#world;
    for (const node of this.#fleet.nodes) {
      await this.#untilReady();
      await this.#loseDisk(node);
      if (random.chance(0.6)) continue;
      // A restart must not make a node forget what it waits for.
      await this.#world.pass(random.below(4000));
      const restarted = random.pick([node, random.pick(this.#fleet.nodes)]);
      await restarted.cutPower();
      await this.#world.pass(random.pick([0, 4000]));
      await this.#fleet.start(restarted);
    }
    this.#sometimes.reached('all disks were replaced by readiness alone');
  }

  /** Logs are created while a node is gone. Another disk is lost just before it returns. */
  async #longOutage(): Promise<void> {
    const { plan, random } = this.#world;
    await this.#untilHealthy();
    const absent = random.pick(this.#fleet.nodes);
    await absent.kill();
    await this.#world.pass(2 * plan.graceMs);
    await this.#createLogs(4);
    await this.#loseDisk(random.pick(this.#fleet.members));
    await this.#fleet.start(absent);
    this.#sometimes.reached('a disk was lost after a long outage');
  }

  /** All disks are lost, and the first node is restored from a backup. */
  async #restore(): Promise<void> {
    const { clock, random } = this.#world;
    const [main, ...others] = await this.#readAll();
    const [first] = this.#fleet.nodes as [SimulatedNode];
    for (const node of this.#fleet.nodes) await node.wipe();
    await this.#world.pass(1000);
    const logs = this.#writers
      .slice(1)
      .map(({ name, settings }, at) => ({ id: name, name, settings, createdMs: 1, batches: each(others[at]!) }));
    const init = { dir: '/data', nodeId: first.node, clusterName: 'simulated', batches: each(main!), logs };
    this.#begin(
      restoreDataDirectory(init, { files: first.disk.files, clock, random: random.fork(`restore ${first.wipes}`) }),
    );
    await this.#untilAnswered();
    for (const node of this.#fleet.nodes) await this.#fleet.start(node);
    await this.#loseDiskWhenAllowed(first);
    this.#sometimes.reached('the first disk was lost after a restore');
  }

  async #loseDiskWhenAllowed(node: SimulatedNode): Promise<void> {
    this.#appendToAll();
    await (this.#world.random.chance(0.5) ? this.#untilHealthy() : this.#untilReady());
    await this.#loseDisk(node);
  }

  async #loseDisk(node: SimulatedNode): Promise<void> {
    this.#appendToAll();
    await this.#world.pass(this.#world.random.pick([0, 200]));
    await node.wipe();
    await this.#fleet.start(node);
  }

  async #createLogs(count: number): Promise<void> {
    const [world, fleet] = [this.#world, this.#fleet];
    for (let at = 0; at < count; at += 1) {
      this.#writers.push(
        new Writer(`log-${this.#writers.length}`, world.random.pick(world.plan.replicas), { world, fleet }),
      );
    }
    this.#appendToAll();
    await this.#untilAnswered();
  }

  #appendToAll(): void {
    for (const writer of this.#writers) this.#begin(writer.append());
  }

  /** @returns the batches of each log */
  async #readAll(): Promise<readonly (readonly Buffer[])[]> {
    await this.#untilAnswered();
    const reading = Promise.all(this.#writers.map((writer) => writer.read()));
    this.#begin(reading);
    await this.#untilAnswered();
    return await reading;
  }

  #begin(call: Promise<unknown>): void {
    this.#pending.add(call);
    call.then(
      () => this.#pending.delete(call),
      (error: unknown) => this.#world.violated('no exception', describe(error)),
    );
  }

  #untilAnswered(): Promise<void> {
    return this.#until('every log keeps its quorum', async () => this.#pending.size === 0);
  }

  #untilReady(): Promise<void> {
    return this.#until('nodes become ready', async () =>
      this.#fleet.nodes.every(({ service }) => service?.node.hasCaughtUp),
    );
  }

  #untilHealthy(): Promise<void> {
    return this.#until('the cluster becomes healthy', () => bearsFailure(this.#fleet, this.#world));
  }

  async #until(invariant: string, holds: () => Promise<boolean>): Promise<void> {
    const endMs = this.#world.nowMs + withinMs;
    while (!(await holds())) {
      if (this.#world.nowMs >= endMs) throw new Violation(invariant, this.#fleet.describe());
      await this.#world.pass(100);
    }
  }
}

async function* each(batches: readonly Buffer[]): AsyncGenerator<Buffer, void, undefined> {
  yield* batches;
}
