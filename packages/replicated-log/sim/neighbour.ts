import { encodeBatch } from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { Member } from './member.js';
import type { Plan } from './plan.js';

/**
 * Shares the group of the log that the other callers use, and trims its own log again and again.
 */
export class Neighbour {
  readonly #members: readonly Member[];
  readonly #world: World<Plan>;
  readonly #sometimes: Sometimes;
  isDone = false;

  constructor(members: readonly Member[], world: World<Plan>, sometimes: Sometimes) {
    this.#sometimes = sometimes;
    this.#members = members;
    this.#world = world;
  }

  async run(): Promise<void> {
    const world = this.#world;
    while (!world.isHealed) {
      await world.pause(60);
      const member = this.#members.find(({ isLeader }) => isLeader) ?? world.random.pick(this.#members);
      const answer = await member.ask(
        async (group, signal) => {
          const log = group.carried('neighbour');
          // This one keeps its tiny records, which are scattered.
          if (world.random.chance(0.3))
            await group.carried('trickle').append(encodeBatch([{ value: Buffer.alloc(1) }]), { signal });
          await log.append(encodeBatch([{ value: Buffer.alloc(400) }]), { signal });
          if (world.random.chance(0.1)) await log.trim(log.endOffset);
        },
        // The invariants are those of the other log.
        (error): error is Error => error instanceof Error,
      );
      if (answer instanceof Error && answer.message.startsWith('cleaning must')) {
        this.#sometimes.reached('carrier: an append waited for the cleaner');
      }
    }
    this.isDone = true;
  }
}
