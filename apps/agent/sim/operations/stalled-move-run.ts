import { systemId } from '@commitlog/cluster';
import { Violation } from '@commitlog/simulation/cluster';
import { drawHealthyPlan, HealthyRun } from '../healthy-run.js';
import type { Plan } from '../plan.js';
import { Writer } from './writer.js';

const movesWithinMs = 60_000;
/** A node holds appends for the first 2 s of a move. Later ones reach the frozen log. */
const stallsMs = [3000, 5000];
const clients = 3;

const stalledState = 'a log stayed frozen for longer than a node holds its appends';
export const stalledMoveStates: readonly string[] = [stalledState];

/** The log outgrows its carrier after a few records. */
export function drawStalledMovePlan(seed: string): Plan {
  return { ...drawHealthyPlan(seed), smallBytesMax: 3000 };
}

/**
 * The catalog cannot commit once a log is being frozen, so its move cannot end. The carrier still
 * has a leader, which must refuse appends: the founders have already finished their copies.
 */
export class StalledMoveRun extends HealthyRun {
  protected async exercise(): Promise<void> {
    const { world, fleet, sometimes } = this;
    const writer = new Writer('moving', 3, { world, fleet });
    await this.form([writer]);
    const appending = Promise.all(Array.from({ length: clients }, () => this.keepAppending(writer, 200)));
    await this.#until('a log that outgrows its carrier is frozen', () => this.#isMoving());

    fleet.raftLinks.stalled.add(systemId);
    await world.pass(world.random.pick(stallsMs));
    if (this.#isMoving()) sometimes.reached(stalledState);
    fleet.raftLinks.stalled.delete(systemId);

    await this.#until('a move ends when the catalog commits again', () => !this.#isMoving());
    world.isHealed = true;
    await this.untilAnswered(appending);
    await this.untilAnswered(writer.read());
  }

  #isMoving(): boolean {
    const replicas = this.fleet.members.flatMap(({ service }) => [...service!.logs.replicas.open()]);
    return replicas.some(([, { isMoving }]) => isMoving);
  }

  /** Checks in every millisecond, because a whole move can take less than `World.until` waits. */
  async #until(invariant: string, isDone: () => boolean): Promise<void> {
    const { world, fleet } = this;
    for (const endMs = world.nowMs + movesWithinMs; !isDone(); await world.pass(1)) {
      if (world.nowMs >= endMs) throw new Violation(invariant, fleet.describe());
    }
  }
}
