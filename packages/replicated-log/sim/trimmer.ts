import { baseOffsetOf, records } from '@commitlog/record';
import { ask, type CallerComponents } from '../src/conformance/index.js';

/** Trims the log at any record, and checks that no member serves an earlier one afterwards. */
export class Trimmer {
  readonly #with: CallerComponents;
  /** The highest offset of a trim that has succeeded. */
  #start = 0;
  isDone = false;

  constructor(components: CallerComponents) {
    this.#with = components;
  }

  async run(): Promise<void> {
    const { world } = this.#with;
    while (!world.isHealed) {
      await world.pause(1500);
      await this.#trim();
      await this.#read();
    }
    this.isDone = true;
  }

  /** @param found the start of a member that has all committed entries */
  requireStart(node: string, found: number): void {
    if (found >= this.#start) return;
    this.#with.world.violated('a trim takes effect', `${node} begins at ${found}, after a trim before ${this.#start}`);
  }

  /** Removes few records, so that trims meet in one batch, and retention still has work. */
  async #trim(): Promise<void> {
    const { world, history, members } = this.#with;
    const before = Math.min(history.trimmedTo + world.random.below(6), history.acknowledgedEnd);
    const leader = members.find(({ isLeader }) => isLeader) ?? world.random.pick(members);
    history.cuts.add(before);
    const answer = await ask(leader, (log) => log.trim(before, { isExact: true }));
    if (typeof answer !== 'number') return;
    this.#start = Math.max(this.#start, before);
    this.requireStart(leader.node, answer);
  }

  async #read(): Promise<void> {
    const { world, history, members, sometimes } = this.#with;
    const member = world.random.pick(members);
    const from = world.random.pick(['start', { time: 0 }, { last: 1_000_000 }] as const);
    await ask(member, async (log, signal) => {
      for await (const { bytes } of log.read({ from, linearizable: true, maxBytes: 1, signal })) {
        history.read(member.node, bytes);
        this.requireStart(member.node, baseOffsetOf(bytes));
        const [first] = records(bytes);
        if (!first!.value.includes('/0 ')) sometimes.reached('a reader got the rest of a trimmed batch');
        return;
      }
    });
  }
}
