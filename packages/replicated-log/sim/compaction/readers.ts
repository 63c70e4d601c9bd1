import { type CompactionView, mayHaveMissedDeletion } from '@commitlog/record';
import { ask, type LogMember } from '../../src/conformance/index.js';
import { type ReadFrom, type ReadOptions, ReplicatedLogError, type ServedLog } from '../../src/index.js';
import { CheckedRead, type CheckedSlice, type Checks } from './checked-read.js';
import type { Original } from './model.js';

/** Reads on random members from random positions. It is slow at times, so that runs overtake it. */
export class GapReader {
  readonly #members: readonly LogMember[];
  readonly #with: Checks;
  isDone = false;

  constructor(members: readonly LogMember[], checks: Checks) {
    this.#members = members;
    this.#with = checks;
  }

  async run(): Promise<void> {
    const { world } = this.#with;
    while (!world.isHealed) {
      await world.pause(200);
      await ask(world.random.pick(this.#members), (log, signal) => this.#read(log, signal));
    }
    this.isDone = true;
  }

  async #read(log: ServedLog, signal: AbortSignal): Promise<void> {
    const { world, model } = this.#with;
    const { random } = world;
    const from = random.pick<ReadFrom>([
      'start',
      'start',
      { offset: random.below(model.endOffset + 1) },
      { offset: model.firstOffset + random.below(model.endOffset - model.firstOffset + 1) },
      { offset: log.firstOffset },
      { last: random.below(20) },
      { time: world.clock.wallMs() - random.below(5000) },
    ]);
    const options: ReadOptions = {
      ...{ from, signal, maxBytes: random.pick([1, 600, 100_000]) },
      ...{ linearizable: random.chance(0.3), follow: random.chance(0.1), withStubs: random.chance(0.5) },
    };
    const slowness = random.pick([0, 0, 0.2]);
    for await (const _ of new CheckedRead(options, this.#with).slices(log)) {
      if (random.chance(slowness)) await world.wait(400);
    }
  }
}

/**
 * Keeps the value of each key, as an application's table does. It reads a part of the log on one
 * member, continues on another, and is sometimes away for longer than tombstones are kept.
 */
export class Table {
  readonly #members: readonly LogMember[];
  readonly #with: Checks;
  readonly #rows: Map<string, Original> = new Map();
  /** `undefined` before the first slice of a load. */
  #position: { readonly nextOffset: number; readonly view: CompactionView } | undefined;
  /** The highest values of all views since the load began. */
  #seen = { firstOffset: 0, historyEnd: 0 };
  isDone = false;

  constructor(members: readonly LogMember[], checks: Checks) {
    this.#members = members;
    this.#with = checks;
  }

  async run(): Promise<void> {
    const { world, plan } = this.#with;
    while (!world.isHealed) {
      await world.pause(world.random.chance(0.25) ? 2 * plan.policy.tombstoneMs + 4000 : 150);
      const slicesMax = world.random.pick([1, 3, Number.POSITIVE_INFINITY]);
      await this.follow(world.random.pick(this.#members), slicesMax);
    }
    this.isDone = true;
  }

  /** @returns whether it has reached the member's end */
  async follow(member: LogMember, slicesMax: number): Promise<boolean> {
    const maxBytes = this.#with.world.random.pick([600, 100_000]);
    const answer = await ask(member, async (log, signal) => {
      const from = this.#position === undefined ? 'start' : { offset: this.#position.nextOffset };
      let slices = 0;
      for await (const slice of new CheckedRead({ from, maxBytes, signal }, this.#with).slices(log)) {
        slices += 1;
        // The answer of a process that has ended arrives nowhere.
        if (member.log !== log || !this.#add(slice) || slices === slicesMax) return false;
      }
      return true;
    });
    if (answer instanceof ReplicatedLogError && answer.code === 'out-of-range') this.#clear();
    this.#compare();
    return answer === true;
  }

  /** @returns false if it must load again */
  #add({ records, nextOffset, view }: CheckedSlice): boolean {
    if (mayHaveMissedDeletion(this.#position?.view, view, this.#position?.nextOffset ?? 0)) {
      this.#with.sometimes.reached('compaction: a table missed a deletion, and loaded again');
      this.#clear();
      return false;
    }
    for (const record of records) if (record.key !== undefined) this.#rows.set(record.key, record);
    this.#position = { nextOffset, view };
    this.#seen = {
      firstOffset: Math.max(this.#seen.firstOffset, view.firstOffset),
      historyEnd: Math.max(this.#seen.historyEnd, view.historyEnd),
    };
    return true;
  }

  #clear(): void {
    this.#rows.clear();
    this.#position = undefined;
    this.#seen = { firstOffset: 0, historyEnd: 0 };
  }

  /** Once it has passed every history, it equals the replay of all committed records. */
  #compare(): void {
    const { model, world } = this.#with;
    const { firstOffset, historyEnd } = this.#seen;
    if (this.#position === undefined || this.#position.nextOffset < historyEnd) return;
    const expected = model.fold(firstOffset, this.#position.nextOffset);
    for (const key of new Set([...expected.keys(), ...this.#rows.keys()])) {
      const row = this.#rows.get(key);
      const value = row !== undefined && row.offset >= firstOffset ? row.value : undefined;
      if (value === expected.get(key)) continue;
      const what = `"${key}" is ${value} instead of ${expected.get(key)} at ${JSON.stringify(this.#position)}`;
      world.violated('a table equals the replay of all records', what);
    }
  }
}
