import { baseOffsetOf } from '@commitlog/record';
import { ask, type CallerComponents } from '../../src/conformance/index.js';
import { type ReadFrom, ReplicatedLogError } from '../../src/index.js';
import { checkedRead } from './checked-read.js';
import type { Store } from './store.js';

/** Reads an archived log slowly, and trims it on both sides of the archive's end. */
export class ArchiveUser {
  readonly #store: Store;
  readonly #with: CallerComponents;
  isDone = false;

  constructor(store: Store, components: CallerComponents) {
    this.#store = store;
    this.#with = components;
  }

  async run(): Promise<void> {
    const { trimsMs } = this.#store.plan;
    await Promise.all([this.#repeat(200, () => this.#read()), this.#repeat(trimsMs, () => this.#trim())]);
    this.isDone = true;
  }

  async #repeat(pauseMs: number, call: () => Promise<void>): Promise<void> {
    const { world } = this.#with;
    for (await world.pause(pauseMs); !world.isHealed; await world.pause(pauseMs)) await call();
  }

  async #read(): Promise<void> {
    const { world, model } = this.#store;
    const { random } = world;
    const member = random.pick(this.#with.members);
    const from = random.pick<ReadFrom>([
      'start',
      { offset: model.firstOffset + random.below(1 + model.endOffset - model.firstOffset) },
      { offset: member.log?.firstLocalOffset ?? 0 },
      { last: random.below(100) },
      { time: world.clock.wallMs() - random.below(5000) },
    ]);
    const [maxBytes, pauseMs] = [random.pick([1, 2000]), random.pick([0, 100])];
    await ask(member, (log, signal) => checkedRead(log, { from, maxBytes, signal }, this.#store, pauseMs));
  }

  async #trim(): Promise<void> {
    const { world, model } = this.#store;
    const { random } = world;
    const leader = this.#with.members.find(({ isLeader }) => isLeader);
    if (leader?.log === undefined) return;
    const base = random.chance(0.25) ? leader.log.firstLocalOffset : model.firstOffset;
    const [before, isExact] = [Math.min(base + random.below(30), model.endOffset), random.chance(0.5)];
    this.#with.history.cuts.add(before);
    const answer = await ask(leader, (log) => log.trim(before, { isExact }));
    if (answer instanceof ReplicatedLogError && ['out-of-range', 'invalid'].includes(answer.code)) {
      world.violated('typed errors', `a trim before ${before}: ${String(answer.stack)}`);
    }
    const batch = model.batchAt[before];
    if (typeof answer !== 'number' || answer >= (isExact || batch === undefined ? before : baseOffsetOf(batch))) return;
    world.violated('a trim takes effect', `after a trim before ${before}, the log begins at ${answer}`);
  }
}
