import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';

interface Position {
  readonly logId: string;
  readonly offset: number;
}

export interface KeyOrderComponents {
  readonly world: World;
  readonly sometimes: Sometimes;
}

/**
 * Checks that a group finishes a key's records in former partitions before it starts a later one.
 * It knows only the order of the appends, and nothing of ancestors or generations.
 */
export class KeyOrder {
  readonly #with: KeyOrderComponents;
  /** For each key, its last offset in each partition so far. */
  readonly #lastOffsets: Map<string, Map<string, number>> = new Map();
  /** For each record, the last ones of its key in other partitions. */
  readonly #earlier: Map<string, readonly Position[]> = new Map();
  /** The stored cursors of each log, each with the time at which the next one replaced it. */
  readonly #cursors: Map<string, { readonly cursor: number; untilMs: number }[]> = new Map();
  readonly #deleted: Set<string> = new Set();

  constructor(components: KeyOrderComponents) {
    this.#with = components;
  }

  appended(key: string, { logId, offset }: Position): void {
    const last = this.#lastOffsets.get(key) ?? new Map<string, number>();
    const others = [...last].flatMap(([id, at]) => (id === logId ? [] : { logId: id, offset: at }));
    this.#earlier.set(`${logId}#${offset}`, others);
    this.#lastOffsets.set(key, last.set(logId, offset));
  }

  deleted(logId: string): void {
    this.#deleted.add(logId);
  }

  /** Another rule checks that a cursor passes only finished records. */
  stored(logId: string, cursor: number): void {
    const cursors = this.#cursors.get(logId) ?? [];
    if (cursors.length > 0) cursors.at(-1)!.untilMs = this.#with.world.nowMs;
    cursors.push({ cursor, untilMs: Number.POSITIVE_INFINITY });
    this.#cursors.set(logId, cursors);
  }

  /** @param askedMs when the member sent its last answered request. It may not know later resets */
  started(record: string, askedMs: number): void {
    const { world, sometimes } = this.#with;
    const earlier = this.#earlier.get(record) ?? [];
    if (earlier.length > 1) sometimes.reached('a key was processed in its third partition');
    for (const { logId, offset } of earlier) {
      const cursors = this.#cursors.get(logId) ?? [];
      const passed = cursors.findLastIndex(({ cursor }) => cursor > offset);
      if (this.#deleted.has(logId)) sometimes.reached('the former partition of a key was deleted');
      else if (passed === -1 || cursors[passed]!.untilMs < askedMs)
        world.violated('a key is processed in order', `${record} starts before ${logId}#${offset} is finished`);
      else if (cursors.some(({ cursor }, at) => at < passed && cursor > offset && cursors[at + 1]!.cursor <= offset))
        sometimes.reached('a moved key was repeated after a reset');
    }
  }
}
