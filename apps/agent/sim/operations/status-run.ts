import { Violation } from '@commitlog/simulation/cluster';
import { drawHealthyPlan, HealthyRun } from '../healthy-run.js';
import type { SimulatedNode } from '../node.js';
import { type Plan, randomOf } from '../plan.js';
import { bearsFailure } from '../status.js';
import { Writer } from './writer.js';

/** The detection times of docs/monitor.md. */
const linkMs = 12_000;
const lagMs = 30_000;

/** Breaks the links between the leader of `default` and its followers, which are 0, 1 and 2. */
interface Fault {
  /** The senders and receivers whose packets are dropped, such as `01`. */
  readonly cuts: readonly string[];
  /** Drops only entries, so the receiver answers and falls behind. Otherwise, all groups sleep. */
  readonly lane?: 'bulk';
  /** The node that the others cannot do without then. */
  readonly needed: number;
}

const faults: Readonly<Record<string, Fault>> = {
  'a follower received no entries': { cuts: ['01', '21'], lane: 'bulk', needed: 2 },
  'two followers lost their link': { cuts: ['12'], needed: 0 },
  'a follower could not answer': { cuts: ['10'], needed: 2 },
  'a follower could not hear its leader': { cuts: ['01'], needed: 2 },
  'only gossip reached a node': { cuts: ['01', '10', '12', '21'], needed: 2 },
};

export const statusStates: readonly string[] = Object.keys(faults);

export function drawStatusPlan(seed: string): Plan {
  const random = randomOf(seed).fork('status plan');
  return { ...drawHealthyPlan(seed), logs: random.pick([0, 3]), smallBytesMax: random.pick([0, 50_000]) };
}

/** Links fail while gossip passes. If any node says that one may fail, the worst one does. */
export class StatusRun extends HealthyRun {
  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    const names = ['default', ...Array.from({ length: world.plan.logs }, (_, at) => `log-${at}`)];
    const writers = names.map((name) => new Writer(name, 3, { world, fleet }));
    const appendToAll = (): Promise<unknown> => Promise.all(writers.map((writer) => writer.append()));
    await this.form(writers);
    for (const [name, { cuts, lane, needed }] of Object.entries(faults)) {
      await world.until(() => fleet.nodes.every(({ service }) => service!.host.awakeGroups.length === 0), 5000);
      const nodes = fleet.nodes.toSorted((one, other) => Number(other.isLeader) - Number(one.isLeader));
      for (const [from, to] of cuts) world.cut(nodes[Number(from)]!.node, nodes[Number(to)]!.node, lane);
      if (lane !== undefined) await this.untilAnswered(appendToAll());
      await world.pass(lane === undefined ? linkMs : lagMs);
      this.sometimes.reached(name);
      for (const asked of nodes) {
        if (await bearsFailure(fleet, world, asked)) await this.#lose(nodes[needed]!, appendToAll, name);
      }
      world.healLinks();
      await this.untilHealthy();
    }
  }

  async #lose(node: SimulatedNode, appendToAll: () => Promise<unknown>, fault: string): Promise<void> {
    await node.kill();
    if (!(await this.isAnswered(appendToAll()))) {
      throw new Violation('any node may fail if the status says so', `${fault}: appends stop without ${node.node}`);
    }
    await this.fleet.start(node);
  }
}
