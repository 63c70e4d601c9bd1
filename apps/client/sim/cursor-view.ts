import {
  decodeCursor,
  decodeLatest,
  groupKeys,
  type LatestCursors,
  latestOf,
  parseGroupKey,
  type StoredCursor,
} from '@commitlog/groups';
import type { Change } from '@commitlog/kv';

/** The cursors of a group, as a coordinator would read them from the store now. */
export class CursorView {
  readonly #group: string;
  readonly #cursors: Map<string, StoredCursor> = new Map();
  #latest: LatestCursors = new Map();

  constructor(group: string) {
    this.#group = group;
  }

  /** @returns the cursors that may be different after a change of the store */
  apply(events: Change['events']): readonly (readonly [log: string, cursor: StoredCursor])[] {
    const concerned = new Set<string>();
    for (const { key, current } of events) {
      if (!key.startsWith(groupKeys.parts(this.#group))) continue;
      const parsed = parseGroupKey(key);
      if (parsed.kind === 'cursor') {
        if (current === undefined) this.#cursors.delete(parsed.log);
        else this.#cursors.set(parsed.log, decodeCursor(current));
        concerned.add(parsed.log);
      } else {
        for (const log of this.#latest.keys()) concerned.add(log);
        this.#latest = current === undefined ? new Map() : decodeLatest(current);
        for (const log of this.#latest.keys()) concerned.add(log);
      }
    }
    return [...concerned].flatMap((log) => {
      const stored = this.#cursors.get(log);
      return stored === undefined ? [] : [[log, latestOf(stored, this.#latest.get(log))] as const];
    });
  }
}
