import { type BackedUpLog, type BackupContents, directoriesOf, identitiesOf, partsOfName } from '../backup-contents.js';
import { markErased } from '../backup-edits.js';
import { copyNamed, directoriesIn, type OpenBackup } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { damageOf, keptPoints } from '../points.js';
import { isSchedule } from '../schedule-logs.js';

/*
 * After a compaction or a trim, a compacted log gets a new copy, and the former one stays for the
 * earlier restore points. It has all of the log, and the values that were erased since. So unlike
 * other records, it leaves a backup also without `--keep-within`.
 *
 * A schedule also gets a new copy after a trim. Its former one stays as long as a point uses it.
 */

/** How long the points of former copies stay without `--keep-within`. */
export const formerCopyMs: number = 30 * 86_400_000;

/** A copy that may have values which its compacted log has erased since. */
export interface EarlierCopy {
  readonly log: string;
  readonly path: string;
}

interface Options {
  /** The point that the run is about to publish. */
  readonly newest: BackupContents & { readonly timeMs: number };
  /** A former copy goes if its last point is before this time. */
  readonly oldestMs: number;
  readonly onWarning: (message: string) => void;
}

/**
 * Removes the former copies that are too old, or that no point uses. The points change first, so an
 * interruption leaves only copies without a point, which the next run removes.
 *
 * @returns those that stay
 */
export async function removeFormerCopies(backup: OpenBackup, options: Options): Promise<readonly EarlierCopy[]> {
  const { place, change } = backup;
  const { newest, oldestMs, onWarning } = options;
  const current = new Set(newest.logs.flatMap(directoriesOf));
  const others = (await directoriesIn(place)).filter((directory) => !current.has(directory));
  if (others.length === 0) return [];
  const uses = new CopyUses();
  uses.add(newest, newest.timeMs, { isProtected: true });
  for (const [at, point] of (await keptPoints(place)).toReversed().entries()) {
    const contents = await point.read().catch(damageOf);
    if (contents instanceof BackupError) {
      const advice = 'Add --repair to remove this restore point';
      if (uses.hasCompactedLogs) onWarning(`no earlier copies are removed, because ${contents.message}. ${advice}`);
      return [];
    }
    // However long ago the last run was, its point stays whole.
    uses.add(contents, point.timeMs, { isProtected: at === 0 });
  }
  const expired = new Set(others.filter((directory) => uses.isExpired(directory, oldestMs)));
  await markErased(new Set(Array.from(expired, copyNamed)), backup);
  const remaining: EarlierCopy[] = [];
  for (const directory of others) {
    const log = uses.formerLogOf(directory);
    if (expired.has(directory) || uses.isLeftOver(directory)) await change.remove(copyNamed(directory));
    else if (log !== undefined) remaining.push({ log, path: place.pathOf(copyNamed(directory)) });
  }
  return remaining;
}

/** A compacted log in a later point. */
interface Successor {
  readonly name: string;
  readonly timeMs: number;
}

/** The last point that uses a copy. */
interface LastUse {
  /** From when its age counts. */
  readonly timeMs: number;
  /** Absent for the last copy of a log, and for the copies of a log without compaction. */
  readonly successor: Successor | undefined;
}

/** Finds out from all restore points which copies are former ones. */
class CopyUses {
  readonly #lastUses: Map<string, LastUse> = new Map();
  /** By each identity of a log: the earliest of the added points in which it has a series. */
  readonly #successors: Map<string, Successor> = new Map();
  /** By the id in the name of a directory: the first number that belongs to a series. */
  readonly #seriesStarts: Map<string, number> = new Map();
  /** The former copies that points no longer list. */
  readonly #erased: Set<string> = new Set();

  get hasCompactedLogs(): boolean {
    return this.#successors.size > 0;
  }

  /** Add the newest point first. */
  add({ logs }: BackupContents, timeMs: number, { isProtected }: { readonly isProtected: boolean }): void {
    for (const log of logs) {
      const identities = identitiesOf(log);
      const successor = identities.map((each) => this.#successors.get(each)).find((each) => each !== undefined);
      // Earlier releases have kept some copies without a limit, so those get the full time too.
      const sinceMs = log.series === undefined ? (successor?.timeMs ?? timeMs) : timeMs;
      const use = { timeMs: isProtected ? Number.POSITIVE_INFINITY : sinceMs, successor };
      for (const directory of directoriesOf(log)) this.#lastUses.getOrInsert(directory, use);
      if (log.isErased && log.directory !== undefined && successor !== undefined) this.#erased.add(log.directory);
      const isSuccessor = log.series !== undefined && !log.isErased;
      const next = isSuccessor ? { name: successor?.name ?? log.name, timeMs } : successor;
      if (next !== undefined) for (const identity of identities) this.#successors.set(identity, next);
      this.#addSeries(log);
    }
  }

  /** The name of the log, if this is a former copy that a point uses. */
  formerLogOf(directory: string): string | undefined {
    return this.#lastUses.get(directory)?.successor?.name;
  }

  isExpired(directory: string, oldestMs: number): boolean {
    const use = this.#lastUses.get(directory);
    return use?.successor !== undefined && use.timeMs < oldestMs;
  }

  /** Whether its points were thinned out, or an interrupted run has written or expired it. */
  isLeftOver(directory: string): boolean {
    if (this.#lastUses.has(directory)) return false;
    const { id, number } = partsOfName(directory);
    return this.#erased.has(directory) || number >= (this.#seriesStarts.get(id) ?? Number.POSITIVE_INFINITY);
  }

  #addSeries(log: BackedUpLog): void {
    const { series, directory } = log;
    if (directory !== undefined && isSchedule(log)) this.#seriesStarts.set(partsOfName(directory).id, 1);
    if (series === undefined || directory === undefined) return;
    const [first, last] = [partsOfName(series), partsOfName(directory)];
    // After a restore, the series continues under the new id of the log.
    for (const { id, number } of first.id === last.id ? [first] : [first, { ...last, number: 1 }]) {
      this.#seriesStarts.set(id, Math.min(number, this.#seriesStarts.get(id) ?? number));
    }
  }
}
