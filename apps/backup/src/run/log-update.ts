import type { Commitlog, CommitlogError, LogDescription, LogHandle } from '@commitlog/client';
import { type BackedUpLog, directoriesOf, ownStartOf, partsOfName, seriesOf } from '../backup-contents.js';
import { copyNamed, type OpenBackup } from '../backup-place.js';
import type { CopyHead, CopySummary } from '../compacted-copy.js';
import { BackupError } from '../errors.js';
import { isDamage } from '../log-copy.js';
import { isSchedule } from '../schedule-logs.js';
import { BackupLog, BrokenOff, UnreadableRecords, type Update, type UpdateOptions } from './backup-log.js';
import { CompactedBackup, type CompactedUpdate, Superseded } from './compacted-backup.js';
import { withoutStaleProgress } from './stale-progress.js';

/** A log whose new records were added. */
export interface UpdatedLog extends Omit<Update, 'nextOffset' | 'isClosed' | 'hasBlanks'> {
  /** Its entry in the list of logs. */
  readonly entry: BackedUpLog;
}

export interface LogToUpdate
  extends Omit<UpdateOptions, 'logId' | 'sourceId' | 'findStart' | 'isLastArchived' | 'listedEnd'> {
  readonly log: LogDescription;
  readonly clusterId: string;
  /** Its last entry, if it may continue that copy. */
  readonly old: BackedUpLog | undefined;
  /** Its entry in the last run, in any case. */
  readonly listed: BackedUpLog | undefined;
  /** The directories of all entries of the last run. */
  readonly owned: ReadonlySet<string>;
  /** False if a gap could also mean that this is another cluster. */
  readonly mayHaveGap: boolean;
  /** Whether the cluster was recognized by its logs or records, and not by its id. */
  readonly isRestored: boolean;
  /** Whether the cluster has the id that the backup has stored. */
  readonly isSameCluster: boolean;
}

export interface LogUpdateComponents extends OpenBackup {
  readonly client: Commitlog;
  readonly onWarning: (message: string) => void;
}

/**
 * Adds the new records of one log to the backup of a cluster, in a directory that it continues.
 *
 * @throws CommitlogError; BrokenOff; BackupError `wrong-file` if its directory is damaged
 */
export async function updateLog(toUpdate: LogToUpdate, components: LogUpdateComponents): Promise<UpdatedLog> {
  const { log } = toUpdate;
  if (log.state === 'created') {
    const entry = { ...settingsOf(log), nextOffset: 0, term: 1 };
    return { entry, added: 0, records: 0, firstOffset: 0, logStart: 0, repaired: 0, damage: [] };
  }
  const source = components.client.log(log.name);
  try {
    const { directory, series, unreadable, update: all } = await copyRecords(source, toUpdate, components);
    const { nextOffset, isClosed, hasBlanks, hasTransactions, generation, ...update } = all;
    const isWhole = unreadable === undefined || update.logStart >= unreadable.end;
    const firstOffset = Math.max(update.logStart, isWhole ? update.firstOffset : ownStartOf(log));
    const term = Math.max(source.cluster.term, 1);
    const records = { directory, ...(log.compaction && { series, generation }), firstOffset, nextOffset, term };
    const marks = { ...(isClosed && { isClosed }), ...(hasTransactions && { hasTransactions }) };
    const entry = { ...settingsOf(log), ...records, ...(!isWhole && { unreadable }), ...marks };
    return { ...update, entry: hasBlanks || toUpdate.old?.hasBlanks ? { ...entry, hasBlanks: true } : entry };
  } finally {
    await source.close();
  }
}

/** A copy that is up to date. */
interface UpdatedCopy {
  readonly directory: string;
  readonly update: CompactedUpdate;
}

/** A copy has no gaps. So the records after a lost archived object go to another directory. */
async function copyRecords(
  source: LogHandle,
  toUpdate: LogToUpdate,
  components: LogUpdateComponents,
): Promise<Pick<BackedUpLog, 'unreadable' | 'series'> & UpdatedCopy> {
  const { log, old, listed, owned, repairs } = toUpdate;
  const isSameLog = old?.id === log.id;
  // A repair tries the lost objects again.
  const own = old === undefined ? [] : directoriesOf(old).slice(repairs ? 0 : -1);
  let unreadable = isSameLog && !repairs ? old.unreadable : undefined;
  const findStart = async (): Promise<number | undefined> => {
    unreadable &&= { ...unreadable, end: await firstReadable(source, unreadable.end, toUpdate) };
    return unreadable?.end;
  };
  const updateIn = async (directory: string, former?: CopySummary): Promise<UpdatedCopy> => {
    const isOwn = own.includes(directory);
    const isLastArchived = log.archive !== undefined && isSameLog && isOwn;
    const listedEnd = isOwn ? old?.nextOffset : undefined;
    const listedHead = isOwn ? headOf(old!) : undefined;
    const options = { ...toUpdate, logId: log.id, findStart, isLastArchived, listedEnd, listedHead, former };
    const backup = await open(directory, toUpdate, components);
    try {
      if (backup instanceof BackupLog) await requireWritable(backup, isOwn, toUpdate);
      return { directory, update: await backup.update(source, options) };
    } finally {
      await backup.close();
    }
  };
  // The directories of `default` do not name its cluster, and earlier clusters may have lower ones.
  // A busy schedule begins a copy in each run, and never continues an earlier one.
  const firstPart =
    (log.name === 'default' || isSchedule(log)) && listed?.directory !== undefined
      ? partsOfName(listed.directory).number
      : 1;
  for (const tried of directoriesFor(log.id, own, owned, firstPart)) {
    const attempt = (): Promise<UpdatedCopy> =>
      updateIn(tried).catch((error: unknown) => {
        if (!(error instanceof Superseded && own.includes(tried))) throw error;
        if (error.summary?.isDamaged) {
          components.onWarning(`earlier restore points of the log "${log.name}" stay damaged, in ${error.path}`);
        }
        return nextCopy(tried, toUpdate, (directory) => updateIn(directory, error.summary));
      });
    try {
      const { directory, update } = await withoutStaleProgress(copyNamed(tried), attempt, components);
      const start = Math.max(update.logStart, ownStartOf(log), unreadable?.end ?? 0);
      if (log.archive !== undefined && update.firstOffset > start && update.added < update.records) {
        // An earlier run has begun this copy after lost objects, which may be back.
        if ((await firstReadable(source, start, toUpdate)) < update.firstOffset) continue;
        unreadable = { directories: unreadable?.directories ?? [], end: update.firstOffset };
      }
      return { directory, series: old && own.includes(tried) ? seriesOf(old) : directory, update, unreadable };
    } catch (error) {
      if (error instanceof CopyOfAnother) continue;
      if (error instanceof BrokenOff) requireNewStart(error, tried, toUpdate, components);
      else if (error instanceof UnreadableRecords) {
        const directories = [...(unreadable?.directories ?? []), ...(error.isCopyEmpty ? [] : [tried])];
        unreadable = { directories, end: error.continueAt };
      } else throw error;
    }
  }
  throw new Error(`unreachable: an empty directory fits every log, also ${log.name}`);
}

/** A directory must get no records of this log, even if its last record matches. */
class CopyOfAnother extends Error {}

/** @param isOwn whether the last entry of the log has this copy */
async function requireWritable(
  backup: BackupLog,
  isOwn: boolean,
  { log, old, clusterId, isSameCluster, isRestored }: LogToUpdate,
): Promise<void> {
  const isSameLog = isSameCluster && old?.id === log.id;
  // Its files were lost. Earlier points would take the records of a restored log for their own.
  if (isOwn && !isSameLog && backup.isNew && old!.nextOffset > 0) throw new CopyOfAnother();
  if (isOwn || log.name !== 'default' || (await backup.claim(clusterId))) return;
  // Any other cluster is refused when the last record is compared.
  if (isSameCluster || isRestored) throw new CopyOfAnother();
}

function headOf({ id: logId, generation, firstOffset = 0 }: BackedUpLog): CopyHead | undefined {
  return generation === undefined ? undefined : { logId, generation, firstOffset };
}

/** Continues a compacted log in the next directory. An interrupted run may have begun that. */
async function nextCopy(
  superseded: string,
  { log, owned }: LogToUpdate,
  updateIn: (directory: string) => Promise<UpdatedCopy>,
): Promise<UpdatedCopy> {
  const { id, number } = partsOfName(superseded);
  for (const directory of directoriesFor(log.id, [], owned, id === log.id ? number + 1 : 1)) {
    try {
      return await updateIn(directory);
    } catch (error) {
      if (!(error instanceof Superseded)) throw error;
    }
  }
  throw new Error(`unreachable: an empty directory fits every log, also ${log.name}`);
}

/** Passes the lost objects that follow each other. */
async function firstReadable(source: LogHandle, from: number, { log, signal }: LogToUpdate): Promise<number> {
  for (let offset = from; ;) {
    try {
      await source.get(offset, { logId: log.id, forkSource: true, signal });
      return offset;
    } catch (error) {
      const { code, archive, start = 0 } = error as CommitlogError;
      if (code === 'RECORD_ABORTED') return offset;
      if (code === 'OFFSET_OUT_OF_RANGE') return Math.max(offset, start);
      if (archive?.problem !== 'damaged' || archive.continueAt <= offset) throw error;
      offset = archive.continueAt;
    }
  }
}

export function settingsOf(log: LogDescription): Omit<BackedUpLog, 'nextOffset' | 'term'> {
  const { state: _, ...settings } = log;
  return { ...settings, replicas: log.replicas as BackedUpLog['replicas'] };
}

/** A repair replaces a directory that cannot be opened with an empty one. */
async function open(
  directory: string,
  { log, repairs }: LogToUpdate,
  { place, change, onWarning }: LogUpdateComponents,
): Promise<BackupLog | CompactedBackup> {
  const copy = copyNamed(directory);
  const path = place.pathOf(copy);
  const format = log.compaction === undefined ? BackupLog : CompactedBackup;
  try {
    return await format.open(copy, { place, change });
  } catch (cause) {
    if (!isDamage(cause)) throw cause;
    if (!repairs) {
      const message = `${cause.path ?? path} is damaged or missing: add --repair to copy the log again`;
      throw new BackupError('wrong-file', message, { path, cause });
    }
    onWarning(`the log "${log.name}" is copied again. Its damaged files are in ${await change.setAside(copy)}`);
    return await format.open(copy, { place, change });
  }
}

/**
 * Checks that a log may start in another directory, while its earlier records stay where they are.
 * Other records are an error only in the log's own directory.
 */
function requireNewStart(
  error: BrokenOff,
  directory: string,
  { log, old, mayHaveGap, isRestored, isSameCluster, repairs }: LogToUpdate,
  { onWarning }: LogUpdateComponents,
): void {
  const isListed = directory === old?.directory;
  // Only `default` keeps its id when it is restored.
  const isOwn =
    log.name === 'default' ? !isRestored && (isListed || old === undefined) : old?.id === log.id && isListed;
  if (!isOwn || (error.reason === 'gap' && mayHaveGap)) return;
  if (!isSameCluster) throw error;
  if (!repairs) {
    const advice = 'If the log has lost records and continues without them, add --repair instead';
    throw new BrokenOff(error.reason, `${error.message}. ${advice}`, error.path!);
  }
  onWarning(
    `the log "${log.name}" differs from its backup, and is copied again. The earlier records stay in ${error.path}`,
  );
}

/**
 * The directories of the last run, then others up to an unused one. These contain the id of the
 * log, so no other log chooses them. But a restored log may already own one, so `owned` is skipped.
 */
function* directoriesFor(
  id: string,
  last: readonly string[],
  owned: ReadonlySet<string>,
  firstPart = 1,
): Generator<string, void, undefined> {
  yield* last;
  for (let part = firstPart; ; part += 1) {
    const directory = part === 1 ? id : `${id}.${part}`;
    if (!owned.has(directory)) yield directory;
  }
}
