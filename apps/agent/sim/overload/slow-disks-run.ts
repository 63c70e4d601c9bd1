import { Violation } from '@commitlog/simulation/cluster';
import { drawHealthyPlan, HealthyRun } from '../healthy-run.js';
import { Writer } from '../operations/writer.js';
import type { Plan } from '../plan.js';

/** The run ends before the cluster balances its leaders, which it does after a minute. */
const calmMs = 20_000;
/** A vote may wait for its log to begin a segment, first on one node and then on the other. */
const electedWithinMs = 45_000;
/** The first election may split the votes. */
const electionsMax = 2;

export function drawSlowDisksPlan(seed: string): Plan {
  return { ...drawHealthyPlan(seed), logs: 8, replicas: [3], segmentBytes: 4096, hasDiskThreads: true };
}

/**
 * All disks are equally slow, and their calls wait for a few threads. Beginning a segment then
 * takes many election timeouts, and a vote more than one. At the end, a node is killed.
 */
export class SlowDisksRun extends HealthyRun {
  protected async exercise(): Promise<void> {
    const { world, fleet } = this;
    const { random } = world;
    const names = Array.from({ length: world.plan.logs }, (_, at) => `log-${at}`);
    const writers = names.map((name) => new Writer(name, 3, { world, fleet }));
    await this.form(writers);
    const terms = this.terms();
    const speed = random.pick([
      { threads: 1, syncMs: 100 },
      { threads: 2, syncMs: 200 },
      { threads: 4, syncMs: 400 },
    ]);
    for (const node of fleet.nodes) node.slowDownDisk(speed);
    this.sometimes.reached('all disks were slow');
    const appending = Promise.all(writers.map((writer) => this.keepAppending(writer, 300)));
    await world.pass(calmMs);
    this.requireTerms(terms);

    const victim = random.pick(fleet.nodes);
    await victim.kill();
    if (!(await world.until(() => this.#leaderless().length === 0, electedWithinMs))) {
      throw new Violation('slow disks elect leaders', `${this.#leaderless().join(', ')} have none`);
    }
    for (const [group, term] of this.terms()) {
      const elections = term - terms.get(group)!;
      if (elections > electionsMax) throw new Violation('slow disks elect leaders', `${group} took ${elections} terms`);
    }
    for (const node of fleet.nodes) node.slowDownDisk(undefined);
    await fleet.start(victim);
    world.isHealed = true;
    await this.untilAnswered(appending);
    await this.untilAnswered(Promise.all(writers.map((writer) => writer.read())));
  }

  #leaderless(): readonly string[] {
    const hosts = this.fleet.members.map(({ service }) => service!.host);
    return [...this.terms().keys()].filter((id) => !hosts.some(({ groups }) => groups.get(id)?.isLeader));
  }
}
