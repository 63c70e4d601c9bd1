import { ask } from '../../src/conformance/index.js';
import { ReplicatedLogError } from '../../src/index.js';
import type { WriterComponents } from './writers.js';

/** Trims the log anywhere, also inside transactions, and requests compactions. */
export class Administrator {
  isDone = false;
  readonly #with: WriterComponents;

  constructor(components: WriterComponents) {
    this.#with = components;
  }

  async run(): Promise<void> {
    const { world, plan, leading } = this.#with;
    while (!world.isHealed) {
      await world.pause(plan.trimsMs);
      if (plan.kind === 'compacted' && world.random.chance(0.5)) await ask(leading(), (log) => log.compact());
      else await this.#trim();
    }
    this.isDone = true;
  }

  async #trim(): Promise<void> {
    const { world, leading, sometimes } = this.#with;
    const { random } = world;
    const answer = await ask(leading(), (log) => {
      const { firstOffset, endOffset } = log;
      const before = random.chance(0.2) ? endOffset : firstOffset + random.below(endOffset - firstOffset + 1);
      return log.trim(before, { isExact: random.chance(0.5) });
    });
    if (answer instanceof ReplicatedLogError && answer.message.includes('is open')) {
      sometimes.reached('transactions: an open one refused a trim');
    }
  }
}
