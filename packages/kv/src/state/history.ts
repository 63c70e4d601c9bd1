import { type StateEvent, sizeOf } from './entry.js';

/** Limits of the changes that are kept for watches. */
export interface HistoryLimits {
  /** Maximum age in ms, by the time of the log. */
  readonly historyMs: number;
  /** Maximum size in bytes. The newest change is kept even if it is larger. */
  readonly historyBytesMax: number;
  /** Changes of keys that begin with one of these texts are not kept. */
  readonly unwatchedPrefixes?: readonly string[];
}

/** Estimated memory for a change without its events. */
const changeBytes = 128;
/** Estimated memory for a change none of whose events is kept. */
const emptyChangeBytes = 32;
/** Estimated memory for the event of a deleted key, in addition to the key. */
const deletionBytes = 64;
const none: readonly never[] = [];

/** The latest changes, one for each revision, without gaps. Each member has its own history. */
export class History {
  readonly #limits: HistoryLimits;
  /** The events of each revision, after `#gone` forgotten ones. */
  #changes: (readonly StateEvent[] | undefined)[] = [];
  /** The size of each change, and when it was appended. */
  #sizes: number[] = [];
  #timesMs: number[] = [];
  #gone = 0;
  #bytes = 0;
  #next: number;
  #version = Symbol();

  /** @param revision the last revision before this history */
  constructor(limits: HistoryLimits, revision = 0) {
    this.#limits = limits;
    this.#next = revision + 1;
  }

  /** The first revision that a watch can start from. */
  get first(): number {
    return this.#next - (this.#changes.length - this.#gone);
  }

  /** Replaced by each change of a key that can be watched. */
  get version(): symbol {
    return this.#version;
  }

  /** The events of a revision between `first` and the present one. */
  at(revision: number): readonly StateEvent[] | undefined {
    return revision < this.first ? undefined : this.#changes[this.#gone + revision - this.first];
  }

  /** Adds the events of the next revision, in any order. */
  add(events: readonly StateEvent[], timeMs: number): void {
    const kept = this.#kept(events);
    if (kept.length > 0) this.#version = Symbol();
    let bytes = kept.length === 0 ? emptyChangeBytes : changeBytes;
    for (const event of kept) bytes += event.value === undefined ? event.key.length + deletionBytes : sizeOf(event);
    this.#changes.push(kept);
    this.#sizes.push(bytes);
    this.#timesMs.push(timeMs);
    this.#bytes += bytes;
    this.#next += 1;
    this.#forget(timeMs);
  }

  /** The events for watches, in the order of their keys. */
  #kept(events: readonly StateEvent[]): readonly StateEvent[] {
    const { unwatchedPrefixes = none } = this.#limits;
    const isWatchable = ({ key }: StateEvent): boolean => !unwatchedPrefixes.some((prefix) => key.startsWith(prefix));
    const kept = events.filter(isWatchable);
    if (kept.length === 0) return none;
    if (kept.length > 1) kept.sort((one, other) => (one.key < other.key ? -1 : 1));
    // The copy has no spare capacity, unlike an array that has grown.
    return kept.slice();
  }

  #forget(nowMs: number): void {
    const { historyMs, historyBytesMax } = this.#limits;
    while (this.#gone < this.#changes.length - 1) {
      if (this.#bytes <= historyBytesMax && this.#timesMs[this.#gone]! >= nowMs - historyMs) break;
      this.#bytes -= this.#sizes[this.#gone]!;
      this.#changes[this.#gone] = undefined;
      this.#gone += 1;
    }
    // Moving the rest of the arrays costs as much as the additions since the last time.
    if (this.#gone <= 1024 || this.#gone * 2 <= this.#changes.length) return;
    this.#changes = this.#changes.slice(this.#gone);
    this.#sizes = this.#sizes.slice(this.#gone);
    this.#timesMs = this.#timesMs.slice(this.#gone);
    this.#gone = 0;
  }
}
