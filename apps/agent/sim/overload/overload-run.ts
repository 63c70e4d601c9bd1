import { type Slowness, Violation } from '@commitlog/simulation/cluster';
import { drawHealthyPlan, HealthyRun, slow } from '../healthy-run.js';
import type { SimulatedNode } from '../node.js';
import { Writer } from '../operations/writer.js';
import type { Plan } from '../plan.js';

/** All phases end before the cluster balances its leaders, which it does after a minute. */
const phaseMs = 8000;

/** As measured on nodes with 8 % of a core. */
const starved: Slowness = { callbackMs: 40, turnMsMax: 2700 };

export function drawOverloadPlan(seed: string): Plan {
  return { ...drawHealthyPlan(seed), logs: 8, replicas: [3] };
}

/** Clients keep appending while nodes get too little processor time. Nothing fails. */
export class OverloadRun extends HealthyRun {
  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    const { random } = world;
    const { nodes } = fleet;
    const names = ['default', ...Array.from({ length: world.plan.logs }, (_, at) => `log-${at}`)];
    const writers = names.map((name) => new Writer(name, 3, { world, fleet }));
    await this.form(writers);
    const terms = this.terms();
    // Some logs have pauses, in which they fall asleep.
    const appending = Promise.all(writers.map((writer) => this.keepAppending(writer, random.pick([300, 300, 6000]))));
    const one = random.pick(nodes);
    await this.#phase('nodes were slow', () => random.pick([slow, slow, undefined]));
    await this.#phase('one node was starved', (node) => (node === one ? starved : undefined));
    await this.#phase('all nodes were starved', () => starved);
    if (nodes.some(({ service }) => service!.node.processorShortage >= 0.5)) {
      this.sometimes.reached('a node reported that it was short of processor time');
    }
    for (const node of nodes) node.slowDown(undefined);
    this.world.isHealed = true;
    await this.untilAnswered(appending);
    await this.untilAnswered(Promise.all(writers.map((writer) => writer.read())));
    this.requireTerms(terms);
  }

  async #phase(state: string, slownessOf: (node: SimulatedNode) => Slowness | undefined): Promise<void> {
    for (const node of this.fleet.nodes) node.slowDown(slownessOf(node));
    this.sometimes.reached(state);
    const alarms = () => this.fleet.nodes.flatMap(({ service }) => service!.node.followers.alarms());
    if (await this.world.until(() => alarms().length > 0, phaseMs)) {
      throw new Violation('without a fault, all replicas are in sync', `${state}: ${alarms()[0]!.message}`);
    }
  }
}
