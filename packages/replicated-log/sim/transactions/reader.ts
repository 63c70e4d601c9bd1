import { baseOffsetOf, batches, isBlank, nextOffsetOf, recordsFrom } from '@commitlog/record';
import { ask, type LogMember } from '../../src/conformance/index.js';
import {
  type DataSlice,
  type ReadFrom,
  type ReadOptions,
  ReplicatedLogError,
  type ServedLog,
} from '../../src/index.js';
import type { Checks } from './model.js';

const passingCodes: readonly string[] = ['damaged', 'unconfirmed', 'closed', 'failed'];

/** One committed read, which tells the model what it gets and what it passes. */
export class CheckedRead {
  /** The offset that it has reached, once that is known. */
  offset: number | undefined;
  /** Whether it was told that the log is closed. */
  isClosed = false;
  readonly #node: string;
  readonly #options: ReadOptions;
  readonly #with: Checks;

  constructor(node: string, options: ReadOptions, checks: Checks) {
    const { from } = options;
    this.offset = typeof from === 'object' && 'offset' in from ? from.offset : undefined;
    this.#node = node;
    this.#options = options;
    this.#with = checks;
  }

  /** @param pauseMsMax after each slice, so that trims and other jobs overtake the read */
  async run(log: ServedLog, pauseMsMax = 0): Promise<void> {
    const { world, model } = this.#with;
    const owed = this.#options.linearizable ? model.acknowledgedEnd : 0;
    for await (const slice of log.read(this.#options)) {
      this.#check(slice);
      if (pauseMsMax > 0) await world.wait(pauseMsMax);
    }
    const reached = this.offset ?? (this.#options.from === 'start' ? log.firstOffset : log.stableEndOffset);
    if (reached >= owed) return;
    world.violated('linearizable reads', `${this.#what} ended at ${reached}, and ${owed} was acknowledged`);
  }

  get #what(): string {
    return `the read ${JSON.stringify(this.#options)} on ${this.#node}`;
  }

  #check({ bytes, firstOffset, confirmedEnd, isClosed = false }: DataSlice): void {
    const { world, plan, model, sometimes } = this.#with;
    if (confirmedEnd !== undefined) sometimes.reached('transactions: an open one delayed a read');
    for (const batch of batches(bytes)) {
      const [first, end] = [Math.max(firstOffset, baseOffsetOf(batch)), nextOffsetOf(batch)];
      const expected = this.offset ?? first;
      if (first < expected || (first > expected && plan.kind !== 'compacted')) {
        world.violated('no gaps', `${this.#what} got ${first} in place of ${expected}`);
      }
      model.skipped(expected, first);
      this.offset = end;
      for (const { offset, value } of recordsFrom(batch, first)) model.served(this.#node, offset, value.toString());
      if (isBlank(batch)) model.hidden(`${this.#node} has blanked`, first, end);
    }
    this.isClosed ||= isClosed;
  }
}

/** Reads on random members from random positions, sometimes slowly. */
export class Reader {
  isDone = false;
  readonly #members: readonly LogMember[];
  readonly #with: Checks;

  constructor(members: readonly LogMember[], checks: Checks) {
    this.#members = members;
    this.#with = checks;
  }

  async run(): Promise<void> {
    const { world } = this.#with;
    for (; !world.isHealed; await world.pause(200)) await this.#read();
    this.isDone = true;
  }

  async #read(): Promise<void> {
    const { world, sometimes } = this.#with;
    const { random } = world;
    const member = random.pick(this.#members);
    const options = {
      from: this.#from(member),
      linearizable: random.chance(0.4),
      follow: random.chance(0.15),
      tellsBeginning: random.chance(0.5),
      maxBytes: random.pick([1, 600, 100_000]),
    };
    const answer = await ask(member, (log, signal) =>
      new CheckedRead(member.node, { ...options, signal }, this.#with).run(log, random.pick([0, 0, 40])),
    );
    if (!(answer instanceof ReplicatedLogError) || passingCodes.includes(answer.code)) return;
    if (answer.code === 'out-of-range' && answer.requested! < answer.first!) {
      sometimes.reached('transactions: a trim overtook a read');
    } else world.violated('typed errors', `${member.node}, ${JSON.stringify(options)}: ${String(answer.stack)}`);
  }

  #from({ log }: LogMember): ReadFrom {
    const { world, model } = this.#with;
    const { random } = world;
    const first = Math.min(log?.firstOffset ?? 0, model.acknowledgedEnd);
    return random.pick<ReadFrom>([
      'start',
      'start',
      'end',
      { offset: first + random.below(model.acknowledgedEnd - first + 1) },
      { offset: Math.max(0, model.acknowledgedEnd - 1) },
      { last: random.below(20) },
      { time: world.clock.wallMs() - random.below(2000) },
    ]);
  }
}
