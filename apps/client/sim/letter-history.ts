import { earlierLetterHeader, type RecordView } from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { placeOf } from './log-model.js';

/** Checks dead letters and their replays. A record is `<log id>#<offset>`. */
export class LetterHistory {
  readonly #world: World;
  readonly #sometimes: Sometimes;
  /** Number of letters of each record, and of each letter that has failed in its replay. */
  readonly #counts: Map<string, number> = new Map();
  /** Number of resets of each log. Each gives the records to the handler once more. */
  readonly #resets: Map<string, number> = new Map();
  /** Records whose handler has not succeeded in a replay since their last letter. */
  readonly #pending: Set<string> = new Set();

  constructor({ world, sometimes }: { readonly world: World; readonly sometimes: Sometimes }) {
    this.#world = world;
    this.#sometimes = sometimes;
  }

  has(record: string): boolean {
    return this.#counts.has(record);
  }

  pendingOf(logId: string): readonly string[] {
    return [...this.#pending].filter((record) => placeOf(record).logId === logId);
  }

  reset(logId: string): void {
    this.#resets.set(logId, (this.#resets.get(logId) ?? 0) + 1);
  }

  written({ value, headers }: RecordView): void {
    const record = `${value}`;
    const earlier = headers.find(({ key }) => key === earlierLetterHeader)?.value;
    if (earlier !== undefined) this.#sometimes.reached('a letter failed in its replay');
    const failed = earlier === undefined ? record : `the letter ${earlier} of ${record}`;
    const count = this.#counts.get(failed) ?? 0;
    this.#world.trace('letter', { failed });
    if (count > (earlier === undefined ? this.#resetsOf(record) : 0))
      this.#world.violated('a record has one pending letter', `${failed} gets another one`);
    this.#counts.set(failed, count + 1);
    this.#pending.add(record);
  }

  /** A handler starts with a record from its log. */
  started(record: string): void {
    if ((this.#counts.get(record) ?? 0) > this.#resetsOf(record))
      this.#world.violated('only a replay repeats a dead letter', `a handler starts with ${record}`);
  }

  /** A handler has succeeded in a replay. */
  replayed(record: string): void {
    this.#sometimes.reached('a letter was replayed');
    this.#pending.delete(record);
  }

  #resetsOf(record: string): number {
    return this.#resets.get(placeOf(record).logId) ?? 0;
  }
}
