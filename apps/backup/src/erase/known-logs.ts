import { basename } from 'node:path';
import { scheduleTargetOf } from '@commitlog/api';
import { type BackedUpLog, type BackupContents, identitiesOf, partsOfName } from '../backup-contents.js';
import type { BackupPlace } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { damageOf, pointsFrom } from '../points.js';
import { targetIdsIn } from '../schedule-logs.js';

/*
 * One log can have several names, ids and directories in a backup, because it was undeleted under
 * another name, or restored. So entries belong to the same log if they share any *link*, also
 * through other entries.
 */

/** An entry that stands for those with the same id, name and links in all restore points. */
export interface KnownLog {
  /** That of the newest point. */
  readonly entry: BackedUpLog;
  readonly links: readonly string[];
  /** For a schedule: the id of its log or partitioned log. */
  readonly scheduleOf: string | undefined;
  /** The names of the points that list it. */
  readonly points: Set<string>;
}

/** All logs that the restore points of a backup name. */
export class KnownLogs {
  /** Why some points cannot be read. */
  readonly damage: string[] = [];
  /** Those of newer points first. */
  readonly #logs: Map<string, KnownLog> = new Map();
  readonly #byLink: Map<string, KnownLog[]> = new Map();

  /** Holds one point in memory at a time. */
  static async in(place: BackupPlace, current: BackupContents): Promise<KnownLogs> {
    const known = new KnownLogs();
    for (const { name, read } of await pointsFrom(place, current)) {
      const contents = await read().catch(damageOf);
      if (contents instanceof BackupError) known.damage.push(contents.message);
      else known.#add(contents.logs, name);
    }
    known.#add(current.erasing ?? [], undefined);
    return known;
  }

  /** Those of newer points first. */
  get all(): readonly KnownLog[] {
    return [...this.#logs.values()];
  }

  /** Adds the other entries of some logs, and the other partitions of their partitioned logs. */
  sameAs(logs: readonly KnownLog[]): ReadonlySet<KnownLog> {
    const found = new Set(logs);
    const links = new Set(logs.flatMap((log) => log.links));
    // The loop also visits the links that it adds.
    for (const link of links) {
      for (const log of this.#byLink.get(link)!) {
        found.add(log);
        for (const each of log.links) links.add(each);
      }
    }
    return found;
  }

  /** Like {@link sameAs}, and then adds the logs that refer to any of them, and so on. */
  withDependents(logs: readonly KnownLog[], parentOf: (log: KnownLog) => string | undefined): ReadonlySet<KnownLog> {
    for (let found = this.sameAs(logs); ;) {
      const ids = new Set(found.values().flatMap(({ entry }) => [entry.id, entry.partition?.id ?? entry.id]));
      const more = this.all.filter((log) => !found.has(log) && ids.has(parentOf(log) ?? ''));
      if (more.length === 0) return found;
      found = this.sameAs([...found, ...more]);
    }
  }

  /** The entries of the log that a copy belongs to. Returns an empty list if no point names it. */
  ownersOf(copy: string): readonly KnownLog[] {
    return this.withId(idInCopy(copy));
  }

  withId(id: string): readonly KnownLog[] {
    return this.#byLink.get(id) ?? [];
  }

  #add(entries: readonly BackedUpLog[], point: string | undefined): void {
    const targetIds = targetIdsIn(entries);
    for (const entry of entries) {
      const links = linksOf(entry);
      const log = this.#logs.getOrInsertComputed(JSON.stringify(links), () => {
        const added = { entry, links, scheduleOf: targetIds.get(entry.id), points: new Set<string>() };
        for (const link of links) this.#byLink.getOrInsert(link, []).push(added);
        return added;
      });
      if (point !== undefined && !entry.isErased) log.points.add(point);
    }
  }
}

/** The name by which users know an entry: for a partition or a schedule, that of its log. */
export function logNameOf({ name, partition }: BackedUpLog): string {
  return partition?.name ?? scheduleTargetOf(name) ?? name;
}

function linksOf(entry: BackedUpLog): readonly string[] {
  const { directory, series, unreadable, earlierCopies = [], partition } = entry;
  const copies = [directory, series, ...(unreadable?.directories ?? []), ...earlierCopies];
  const ids = [...copies.map((copy) => copy && idInCopy(copy)), partition?.id].filter((id) => id !== undefined);
  return [...new Set([...identitiesOf(entry), ...ids])];
}

/** The name of a copy has the id that its log had then: `logs/<id>.2`, or `damaged/<time>-<id>`. */
function idInCopy(copy: string): string {
  return partsOfName(basename(copy).replace(/^\d+-/, '')).id;
}
