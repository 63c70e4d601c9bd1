import { slow } from '@commitlog/agent/sim/healthy-run.js';
import type { SimulatedNode } from '@commitlog/agent/sim/node.js';
import { type Plan, randomOf } from '@commitlog/agent/sim/plan.js';
import { AppendRun, drawAppendPlan, type Load, numbered } from './append-run.js';
import { SdkClient } from './sdk-client.js';
import { UnpacedClient } from './unpaced-client.js';

export const faultStates: readonly string[] = [
  'a stream broke',
  'an append of the SDK missed its deadline',
  'an append without a producer failed',
  'a call was forwarded once',
  'a forwarded stream broke',
];

/** Some logs have little room for waiting appends, and some outgrow their carriers. */
export function drawFaultPlan(seed: string): Plan {
  const random = randomOf(seed).fork('fault plan');
  return {
    ...drawAppendPlan(seed),
    // The SDK shares its calls only between many logs.
    logs: random.pick([2, 10]),
    networkMsMax: random.pick([5, 30]),
    smallBytesMax: random.pick([0, 12_000]),
    pendingBytesMax: random.pick([4000, 1_000_000]),
  };
}

/** Clients keep appending while nodes are slow, leaders change and streams break. */
export class FaultRun extends AppendRun {
  protected async exercise(): Promise<void> {
    const { world, fleet, components } = this;
    const logs = numbered('log', world.plan.logs);
    await this.createLogs(logs);
    const load: Load = { valueBytes: [40, 40, 600], pauseMsMax: 60 * logs.length };
    const sdk = new SdkClient({ name: 'patient' }, components);
    const patient = logs.map((log) => this.startLoad(sdk, log, load));
    const quickLoad = { ...load, pauseMsMax: 100 };
    const hasty = this.startLoad(
      new SdkClient({ name: 'hasty', deadlineMs: 700, isIndependent: true }, components),
      'log-0',
      quickLoad,
    );
    const unpaced = fleet.nodes.map(({ node }) =>
      this.startLoad(
        new UnpacedClient({ name: `unpaced-${node}`, node }, components),
        world.random.pick(logs),
        quickLoad,
      ),
    );

    world.random.pick(fleet.nodes).slowDown(slow);
    for (let round = 0; round < 2; round += 1) {
      await world.pass(700);
      await this.transferLeaderships(world.random.pick(fleet.nodes));
    }
    await world.pass(700);
    // Nothing has failed so far.
    this.requireNoErrors(unpaced);

    for (let round = 0; round < 2; round += 1) {
      await this.#breakStreams();
      await this.#interrupt(world.random.pick(fleet.nodes));
    }
    for (const node of fleet.nodes) node.slowDown(undefined);
    await this.finish();
    this.requireNoErrors(patient);
    if (hasty.firstError !== undefined) this.sometimes.reached('an append of the SDK missed its deadline');
    if (unpaced.some(({ firstError }) => firstError !== undefined))
      this.sometimes.reached('an append without a producer failed');
  }

  async #breakStreams(): Promise<void> {
    const { world, fleet } = this;
    for (const { node } of fleet.nodes) {
      await world.pass(300);
      world.trace('breaking streams', { node });
      for (const call of fleet.channels.servedBy(node).filter(() => world.random.chance(0.5))) {
        this.sometimes.reached('a stream broke');
        call.break();
      }
    }
  }

  /** Takes a node away, sometimes for long enough that the others elect new leaders. */
  async #interrupt(node: SimulatedNode): Promise<void> {
    const { world, fleet } = this;
    const durationMs = world.random.pick([300, 2500]);
    const fault = world.random.pick(['pause', 'isolation', 'power cut']);
    world.trace('interruption', { node: node.node, fault, durationMs });
    if (fault === 'pause') node.pause(durationMs);
    else if (fault === 'power cut') await node.cutPower();
    else for (const other of fleet.nodes) world.cut(other.node, node.node);
    await world.pass(durationMs);
    world.healLinks();
    if (node.service === undefined) await fleet.start(node);
  }
}
