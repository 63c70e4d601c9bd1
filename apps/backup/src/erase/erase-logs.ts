import type { BackedUpGroup, BackedUpLog, BackupContents } from '../backup-contents.js';
import { edit, intactContents, markErased } from '../backup-edits.js';
import type { BackupPlace, OpenBackup } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { damageOf, keptPoints } from '../points.js';
import { refuseSchedule } from '../schedule-logs.js';
import { type Erasure, type ErasurePlan, type ErasureSelection, planErasure } from './erasure-plan.js';

export interface ErasureOptions extends ErasureSelection {
  /** Gets what will go before anything changes. If it rejects, nothing is erased. */
  readonly confirm?: ((erasure: Erasure) => Promise<void>) | undefined;
}

/**
 * Erases logs from all restore points of a backup, with their partitions, dead letters, schedules,
 * copies and cursors. It needs no cluster. After an interruption, another call completes it.
 *
 * @throws BackupError `usage` if no log has the name, or the backup is that of one log;
 *   `wrong-file` if its list is damaged; LogError `locked` during a run
 */
export async function eraseLogs(place: BackupPlace, options: ErasureOptions): Promise<Erasure> {
  const { name, onlyEarlierCopies = false, confirm } = options;
  // As a prefix, it would match every log.
  if (name === '') throw new BackupError('usage', 'name: expected a log or a prefix, found an empty text');
  refuseSchedule(name);
  if ((await place.kind()) === 'one-log') throw oneLogError(place);
  const found = await intactContents(place);
  // The question comes before the lock, so that it cannot hold up a scheduled run.
  const shown = await planErasure(options, { place, current: found });
  if (found.only !== undefined && !onlyEarlierCopies) throw oneLogError(place);
  await confirm?.(shown.erasure);
  const ids = new Set(shown.chosen.map(({ entry }) => entry.id));
  return await edit(place, async (current, change) => {
    const plan = await planErasure(options, { place, current }, ids);
    await (onlyEarlierCopies ? eraseCopies : eraseWhole)(plan, current, { place, change });
    return plan.erasure;
  });
}

function oneLogError({ name: path }: BackupPlace): BackupError {
  const message = `${path} is the backup of a single log: to erase that, delete the whole directory or prefix`;
  return new BackupError('usage', message, { path });
}

async function eraseCopies({ erasure }: ErasurePlan, current: BackupContents, backup: OpenBackup): Promise<void> {
  await markErased(new Set(erasure.copies), backup);
  for (const copy of erasure.copies) await backup.change.remove(copy);
  // Also without any copy, because this deletes what an interrupted call has left of them.
  await backup.change.publish(current);
}

/**
 * The points change before the copies go, so that none lacks records. But only they say whose a
 * copy is. So the list has the entries in `erasing` until the last record is gone.
 */
async function eraseWhole(plan: ErasurePlan, current: BackupContents, { place, change }: OpenBackup): Promise<void> {
  const entries = plan.chosen.map(({ entry }) => entry);
  const ids = new Set(entries.flatMap(({ id, partition }) => [id, partition?.id ?? id]));
  const erased = withoutLogs(current, ids);
  const unfinished = { ...erased, erasing: [...(erased.erasing ?? []), ...entries] };
  await change.begin(unfinished);
  for (const { name, read } of await keptPoints(place)) {
    const contents = await read().catch(damageOf);
    if (contents instanceof BackupError || !mentions(contents, ids)) continue;
    const rest = withoutLogs(contents, ids);
    await (rest.logs.length > 0 ? change.keep(name, rest) : change.forget([name]));
  }
  for (const copy of plan.erasure.copies) await change.remove(copy);
  // A bucket deletes the objects only after this publication.
  await change.publish(unfinished);
  await change.publish(erased);
}

function mentions(contents: BackupContents, ids: ReadonlySet<string>): boolean {
  const { logs, partitioned = [], groups } = contents;
  const hasCursor = ({ cursors }: BackedUpGroup): boolean => Object.keys(cursors).some((id) => ids.has(id));
  return [...logs, ...partitioned].some(({ id }) => ids.has(id)) || groups.some(hasCursor);
}

function withoutLogs(contents: BackupContents, ids: ReadonlySet<string>): BackupContents {
  const stays = ({ id }: Pick<BackedUpLog, 'id'>): boolean => !ids.has(id);
  const erasing = contents.erasing?.filter(stays);
  return {
    ...contents,
    logs: contents.logs.filter(stays),
    groups: contents.groups.map((group) => withoutCursors(group, ids)),
    partitioned: contents.partitioned?.filter(stays),
    erasing: erasing?.length ? erasing : undefined,
  };
}

/** Each object among the fields of a group has one value for each log, by its id. */
function withoutCursors(group: BackedUpGroup, ids: ReadonlySet<string>): BackedUpGroup {
  const fields = Object.entries(group).map(([field, value]: [string, unknown]) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return [field, value];
    return [field, Object.fromEntries(Object.entries(value).filter(([id]) => !ids.has(id)))];
  });
  return Object.fromEntries(fields) as BackedUpGroup;
}
