import { ask, type LogMember } from '../../src/conformance/index.js';
import { ReplicatedLogError } from '../../src/index.js';
import type { Checks } from './checked-read.js';

/** Requests runs, and trims the log. */
export class Administrator {
  readonly #leading: () => LogMember;
  readonly #with: Checks;
  isDone = false;

  constructor({ leading, ...checks }: Checks & { readonly leading: () => LogMember }) {
    this.#leading = leading;
    this.#with = checks;
  }

  async run(): Promise<void> {
    const { plan } = this.#with;
    await Promise.all([
      this.#repeat(plan.requestsMs, () => this.compact()),
      this.#repeat(plan.trimsMs, () => this.#trim()),
    ]);
    this.isDone = true;
  }

  /** Requests a run, and asks each later leader until it is done. */
  async compact(): Promise<void> {
    const { world, model } = this.#with;
    const { endOffset } = model;
    for (let since: number | undefined; ; await world.wait(200)) {
      const answer = await ask(this.#leading(), (log) => log.compact(since));
      if (typeof answer === 'string' || answer instanceof ReplicatedLogError) continue;
      if (answer.isDone) break;
      since = answer.since;
    }
    model.compactedBefore = Math.max(model.compactedBefore, endOffset);
  }

  async #repeat(pauseMs: number, call: () => Promise<void>): Promise<void> {
    const { world } = this.#with;
    while (pauseMs > 0 && !world.isHealed) {
      await world.pause(pauseMs);
      await call();
    }
  }

  /** Most trims remove little, so that they end inside the history. */
  async #trim(): Promise<void> {
    const { world, model } = this.#with;
    const { random } = world;
    // Half of them wait for a run.
    for (let waits = random.pick([0, 30]); waits > 0 && !this.#leading().log?.compactionStatus?.running; waits -= 1) {
      await world.wait(60);
    }
    const { firstOffset, endOffset } = model;
    const count = endOffset - firstOffset;
    const before = random.pick([
      ...[count / 4, count / 4, count / 2, count / 2, count].map(
        (most) => firstOffset + random.below(1 + Math.floor(most)),
      ),
      Math.max(0, endOffset - random.below(4)),
    ]);
    model.trimRequested = Math.max(model.trimRequested, before);
    const isExact = world.plan.hasExactTrims;
    const answer = await ask(this.#leading(), (log) => log.trim(before, { isExact }));
    if (answer instanceof ReplicatedLogError && ['out-of-range', 'invalid'].includes(answer.code)) {
      world.violated('typed errors', `a trim before ${before}: ${String(answer.stack)}`);
    }
    const least = isExact ? before : (model.records[before]?.baseOffset ?? before);
    if (typeof answer !== 'number' || answer >= least) return;
    world.violated('a trim takes effect', `after a trim before ${before}, the log begins at ${answer}`);
  }
}
