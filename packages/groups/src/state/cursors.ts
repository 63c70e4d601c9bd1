import { keptJobsMax } from '@commitlog/api';
import { type LatestCursors, latestOf, type StoredCursor } from './group-records.js';

/** Maximum number of cursors that are stored together. They take up to 82 bytes each. */
const togetherMax = 1000;
/**
 * Cursors are stored together if at least one in this many has moved. Otherwise it costs less to
 * store those that have moved alone.
 */
const perMovedMax = 8;

export interface StoredCursors {
  readonly cursors: ReadonlyMap<string, StoredCursor>;
  readonly latest: LatestCursors;
  /** The last revision that wrote one of `cursors`; 0 if there are none. */
  readonly revision: number;
}

/** What must be written to the store. */
export interface GroupChanges {
  /** The cursors of single logs, each once. `undefined`: the log was forgotten. */
  readonly cursors: readonly (readonly [log: string, cursor: StoredCursor | undefined])[];
  /** The latest cursors, all together. Absent: they stay as they are. */
  readonly latest?: readonly (readonly [log: string, cursor: StoredCursor])[];
}

/** The cursors of one group, when they were reset, and which of them the store still lacks. */
export class Cursors {
  /** Number of kept jobs and notes in all logs. */
  jobCount = 0;
  readonly #all: Map<string, StoredCursor> = new Map();
  /** Logs whose cursors must be written, because more than the position has changed. */
  readonly #changed: Set<string> = new Set();
  /** Logs whose owners have moved their cursors since the last {@link takeChanges}. */
  readonly #moved: Set<string> = new Set();
  /** Logs whose present position is stored only among the latest cursors. */
  readonly #together: Set<string> = new Set();
  /** For each log, its last reset since the group was loaded. */
  readonly #resets: Map<string, { readonly revision: number; readonly cursor: number }> = new Map();
  /** Upper bound for the revisions of earlier resets, and of those in forgotten logs. */
  #otherResetsRevision: number;

  constructor({ cursors, latest, revision }: StoredCursors) {
    this.#otherResetsRevision = revision;
    for (const [log, stored] of cursors) {
      const present = latestOf(stored, latest.get(log));
      this.#all.set(log, present);
      this.jobCount += jobsIn(stored);
      if (present !== stored) this.#together.add(log);
    }
  }

  get all(): ReadonlyMap<string, StoredCursor> {
    return this.#all;
  }

  /** Number of further kept jobs and notes that fit. */
  get roomForJobs(): number {
    return Math.max(0, keptJobsMax - this.jobCount);
  }

  change(log: string, cursor: StoredCursor): void {
    this.jobCount += jobsIn(cursor) - jobsIn(this.#all.get(log));
    this.#all.set(log, cursor);
    this.#changed.add(log);
  }

  /** Changes an existing cursor. Stores nothing if `change` returns its argument. */
  update(log: string, change: (stored: StoredCursor) => StoredCursor): void {
    const stored = this.#all.get(log)!;
    const next = change(stored);
    if (next !== stored) this.change(log, next);
  }

  /** As {@link change}, if only the position has advanced. That is cheaper without shares. */
  move(log: string, cursor: StoredCursor): void {
    this.#all.set(log, cursor);
    (cursor.shares === undefined ? this.#moved : this.#changed).add(log);
  }

  reset(log: string, to: StoredCursor, revision: number): void {
    this.#resets.set(log, { revision: Math.max(this.#resets.get(log)?.revision ?? 0, revision), cursor: to.cursor });
    this.change(log, to);
  }

  /** Upper bound for the revision of a log's last reset. */
  resetRevisionOf(log: string): number {
    return Math.max(this.#resets.get(log)?.revision ?? 0, this.#otherResetsRevision);
  }

  resetTargetSince(log: string, revision: bigint): number | undefined {
    const reset = this.#resets.get(log);
    return reset !== undefined && reset.revision > revision ? reset.cursor : undefined;
  }

  /** @returns false if the log has no cursor */
  delete(log: string): boolean {
    this.jobCount -= jobsIn(this.#all.get(log));
    if (!this.#all.delete(log)) return false;
    this.#otherResetsRevision = this.resetRevisionOf(log);
    this.#resets.delete(log);
    this.#moved.delete(log);
    this.#changed.add(log);
    return true;
  }

  takeChanges(): GroupChanges {
    const [changed, moved, together] = [this.#changed, this.#moved, this.#together];
    if (changed.size === 0 && moved.size === 0) return { cursors: [] };
    const latest = new Set([...together, ...moved]);
    const isWorthwhile = latest.size <= Math.min(togetherMax, moved.size * perMovedMax);
    // Not together with changed cursors: if only one of two transactions took effect, the latest
    // cursors could lack a log whose own cursor is still old.
    if (changed.size === 0 && isWorthwhile) {
      for (const log of moved) together.add(log);
      moved.clear();
      return { cursors: [], latest: [...latest].map((log) => [log, this.#all.get(log)!]) };
    }
    const cursors = [...new Set([...changed, ...moved])].map((log) => [log, this.#all.get(log)] as const);
    for (const [log] of cursors) together.delete(log);
    changed.clear();
    moved.clear();
    return { cursors };
  }
}

function jobsIn(stored: StoredCursor | undefined): number {
  return (stored?.kept?.length ?? 0) + (stored?.notes?.length ?? 0);
}
