import { replayGroupOf } from '@commitlog/record';
import type { StoredCursor } from '../state/group-records.js';
import { withSuperseded } from '../state/superseded-letters.js';
import type { GroupToRestore } from './restored-cursors.js';

/** A restored dead-letter log. `id` and `source` are ids in the former cluster. */
interface LetterLog {
  readonly id: string;
  readonly newId: string;
  readonly source: string;
  readonly nextOffset: number;
}

type Known = Pick<StoredCursor, 'letters' | 'repeatsUntil' | 'superseded' | 'replayEnds'>;

/**
 * Decides what restored cursors know of dead letters. A backup copies cursors before logs, so any
 * pending letter may be ahead of its cursor. The group skips its record, unless a reset has asked
 * for that record again.
 */
export class RestoredLetters {
  readonly #groups: ReadonlyMap<string, GroupToRestore>;
  readonly #replayGroups: ReadonlySet<string>;
  readonly #byId: Map<string, LetterLog> = new Map();
  readonly #bySource: Map<string, readonly LetterLog[]> = new Map();

  constructor(groups: readonly GroupToRestore[]) {
    this.#groups = new Map(groups.map((group) => [group.name, group]));
    this.#replayGroups = new Set(groups.map(({ name }) => replayGroupOf(name)));
  }

  add(log: LetterLog): void {
    this.#byId.set(log.id, log);
    this.#bySource.set(log.source, [...(this.#bySource.get(log.source) ?? []), log]);
  }

  /** @param log the former id of the cursor's log, which ends before `untilOffset` */
  of(group: GroupToRestore, log: string, untilOffset: number): Known {
    const repeats = group.repeats?.get(log) ? { repeatsUntil: untilOffset } : undefined;
    const replayed = this.#replayGroups.has(group.name) ? this.#byId.get(log) : undefined;
    const replay = replayed === undefined ? this.#groups.get(replayGroupOf(group.name)) : group;
    const logs = replayed === undefined ? (this.#bySource.get(log) ?? []) : [replayed];
    const pendingFrom = (id: string): number => replay?.cursors.get(id) ?? 0;
    const pending = logs.find(({ id, nextOffset }) => pendingFrom(id) < nextOffset);
    if (pending === undefined) return { ...repeats };
    const letters = { log: pending.newId, firstOffset: pendingFrom(pending.id), untilOffset };
    // The restored log may be shorter, and new letters get the offsets after its end.
    const ranges = group.supersededLetters
      ?.get(pending.id)
      ?.map(([first, next]) => [first, Math.min(next, pending.nextOffset)] as const);
    const known = {
      ...(replayed === undefined && repeats !== undefined ? repeats : { letters }),
      ...(ranges && { superseded: withSuperseded(undefined, { id: pending.newId, ranges }) }),
    };
    const ends = logs.flatMap(({ id, newId, nextOffset }) => {
      const end = Math.min(group.replayEnds?.get(id) ?? 0, nextOffset);
      return end > pendingFrom(id) ? [[newId, end] as const] : [];
    });
    // If the backup could not read `<group>.replay`, the replay would repeat all earlier ones.
    return replay === undefined || ends.length === 0 ? known : { ...known, replayEnds: Object.fromEntries(ends) };
  }
}
