import type { StoredCursor } from '@commitlog/groups';
import { earlierLetterHeader, type RecordView } from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { placeOf } from './log-model.js';

/** Checks dead letters and their replays. A record is `<log id>#<offset>`. */
export class LetterHistory {
  /** Whether a member has warned that it could not read the letters of repeated records. */
  mayStayPending = false;
  readonly #world: World;
  readonly #sometimes: Sometimes;
  /** Number of letters of each record, and of each letter that has failed in its replay. */
  readonly #counts: Map<string, number> = new Map();
  /** Number of resets of each log. Each gives the records to the handler once more. */
  readonly #resets: Map<string, number> = new Map();
  /** Records whose handler has not succeeded since their last letter, with its offset. */
  readonly #pending: Map<string, number> = new Map();
  /** Those of them whose letter is older than the present epoch of their log. */
  readonly #inherited: Set<string> = new Set();
  /** Inherited letters whose records a handler has begun with in this epoch. */
  readonly #repeated: Map<string, number> = new Map();
  readonly #deleted: Set<string> = new Set();

  constructor({ world, sometimes }: { readonly world: World; readonly sometimes: Sometimes }) {
    this.#world = world;
    this.#sometimes = sometimes;
  }

  has(record: string): boolean {
    return this.#counts.has(record);
  }

  pendingOf(logId: string): readonly string[] {
    return [...this.#pending.keys()].filter((record) => placeOf(record).logId === logId);
  }

  reset(logId: string): void {
    this.#resets.set(logId, (this.#resets.get(logId) ?? 0) + 1);
  }

  /** The letters of a log are deleted with it, although its owner may work on for a moment. */
  deleted(logId: string): void {
    this.#deleted.add(logId);
  }

  written({ value, headers }: RecordView, letterOffset: number): void {
    const record = `${value}`;
    const earlier = headers.find(({ key }) => key === earlierLetterHeader)?.value;
    if (earlier !== undefined) {
      this.#sometimes.reached('a letter failed in its replay');
      // The replay has passed the earlier letter, so nothing needs to supersede it any more.
      this.#repeated.delete(record);
    }
    const failed = earlier === undefined ? record : `the letter ${earlier} of ${record}`;
    const count = this.#counts.get(failed) ?? 0;
    this.#world.trace('letter', { failed });
    if (count > (earlier === undefined ? this.#resetsOf(record) : 0))
      this.#world.violated('a record has one pending letter', `${failed} gets another one`);
    this.#counts.set(failed, count + 1);
    this.#pending.set(record, letterOffset);
    this.#inherited.delete(record);
  }

  /** A handler starts with a record from its log. */
  started(record: string): void {
    if ((this.#counts.get(record) ?? 0) > this.#resetsOf(record))
      this.#world.violated('only a replay repeats a dead letter', `a handler starts with ${record}`);
    const letterOffset = this.#pending.get(record);
    if (letterOffset !== undefined && this.#inherited.has(record)) this.#repeated.set(record, letterOffset);
  }

  /** A handler has succeeded with a record from its log. */
  succeeded(record: string): void {
    this.#pending.delete(record);
  }

  /** The coordinator has stored a cursor. */
  stored(logId: string, before: StoredCursor, now: StoredCursor): void {
    if (this.#deleted.has(logId)) return;
    const isNewEpoch = now.epoch !== before.epoch;
    if (isNewEpoch) for (const record of this.pendingOf(logId)) this.#inherited.add(record);
    for (const [record, letter] of this.#repeated) {
      const place = placeOf(record);
      if (place.logId !== logId || (!isNewEpoch && place.offset >= now.cursor)) continue;
      this.#repeated.delete(record);
      // A handler may start before its member learns that a reset has skipped the record.
      if (isNewEpoch || this.mayStayPending || place.offset < before.cursor) continue;
      // A trim may remove a record between its attempts. Its letter is then its only copy.
      if (now.skipped > before.skipped && this.#pending.has(record)) continue;
      if (!now.superseded?.ranges.some(([first, next]) => first <= letter && letter < next))
        this.#world.violated('a repeated record supersedes its letter', `${record} keeps the letter ${letter}`);
      this.#sometimes.reached('a letter was superseded');
    }
  }

  /** A handler has succeeded in a replay, so nothing needs to supersede the letter any more. */
  replayed(record: string): void {
    this.#sometimes.reached('a letter was replayed');
    this.#pending.delete(record);
    this.#repeated.delete(record);
  }

  #resetsOf(record: string): number {
    return this.#resets.get(placeOf(record).logId) ?? 0;
  }
}
