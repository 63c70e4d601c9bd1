import { scheduleNameOf } from '@commitlog/api';
import type { Commitlog, LogDescription, LogHandle } from '@commitlog/client';
import { untilAborted } from '@commitlog/runtime';
import { type BackedUpLog, type BackupContents, onlyDirectory } from '../backup-contents.js';
import { type BackupChange, type BackupPlace, type OpenBackup, onlyCopy } from '../backup-place.js';
import { BackupError, isExpected, isUnreached } from '../errors.js';
import { damageOf } from '../points.js';
import { BackupLog, BrokenOff, type Update, type UpdateOptions } from './backup-log.js';
import { identityOf, requireOwnBackup } from './log-identity.js';
import { settingsOf } from './log-update.js';
import { publishPoint } from './new-point.js';
import { askEnd } from './open-transactions.js';
import type { RunOptions } from './run-options.js';
import { withoutStaleProgress } from './stale-progress.js';

export interface OneLogUpdate extends Update {
  readonly log: string;
  /** Whether this run or an earlier one has added a blank. */
  readonly hasBlanks: boolean;
  /** That of the new restore point. */
  readonly timeMs: number;
  /** The copies that the backup keeps of unfinished runs and lost lists. */
  readonly setAside: readonly string[];
  /** Whether the log has got a schedule since this backup began, which has no place for it. */
  readonly lacksSchedule: boolean;
}

interface Options extends RunOptions {
  readonly name: string;
  /** `undefined` for `default`. */
  readonly logId: string | undefined;
}

/** What the catalog says about the log. */
interface Described {
  readonly description: LogDescription | undefined;
  readonly hasSchedule: boolean;
}

/**
 * Adds the new records of a log to a backup that has only this log. The first run creates it.
 *
 * @throws CommitlogError; BrokenOff unless the log continues this backup
 */
export async function updateOneLog(
  place: BackupPlace,
  client: Commitlog,
  options: Options & Described,
): Promise<OneLogUpdate> {
  const { name, logId, description, hasSchedule, repairs, signal, onProgress } = options;
  const clusterId = await untilAborted(client.clusterId(), signal);
  const log = client.log(name);
  const run = async (change: BackupChange): Promise<OneLogUpdate> => {
    const isNew = (await place.kind()) === 'empty';
    const before = await lastPoint(place, options);
    if (!isNew) requireOwnBackup(place.name, before?.clusterId, clusterId);
    else await change.begin();
    const identity = identityOf(clusterId, logId ?? name);
    const boundTo = before && boundToOf(before);
    if (boundTo !== undefined && boundTo !== identity) throw otherOutcomes(place.name);
    const updating: UpdateOptions = {
      ...{ logId, sourceId: name === 'default' ? clusterId : logId, repairs, signal },
      isLastArchived: description?.archive !== undefined && before?.logs[0]?.id === logId,
      endsAtStableEnd: await hasAwaitedTransactions(log, options),
      listedEnd: before?.logs[0]?.nextOffset,
      onBatch: (_, left) => onProgress(name, left),
    };
    const attempt = (): Promise<Update> => copy(log, { place, change }, updating);
    const update = await withoutStaleProgress(onlyCopy, attempt, { change }).catch(async (error: unknown) => {
      // A log without a quorum returns its records before the error.
      if (isUnreached(error)) await change.publish();
      throw error;
    });
    const settings = description ? settingsOf(description) : (before?.logs[0] ?? unknownSettings);
    // On its own, the log belongs to no other.
    const { partition: _, deadLettersOf: __, ...own } = settings;
    const hasBlanks = update.hasBlanks || before?.logs[0]?.hasBlanks === true;
    const entry: BackedUpLog = {
      ...{ ...own, name, id: logId ?? name, directory: onlyDirectory, isClosed: update.isClosed },
      firstOffset: Math.max(update.firstOffset, update.logStart),
      nextOffset: update.nextOffset,
      term: Math.max(log.cluster.term, 1),
      ...(hasBlanks && { hasBlanks }),
      ...(update.hasTransactions && { hasTransactions: true }),
      ...((update.hasTransactions || boundTo !== undefined) && { boundTo: identity }),
    };
    const after = { clusterId, logs: [entry], groups: [], only: name };
    const { timeMs } = await publishPoint({ before, after }, { place, change }, options);
    return { ...update, hasBlanks, log: name, timeMs, setAside: await place.copies(), lacksSchedule: hasSchedule };
  };
  try {
    return await place.change(run, { isOneLog: true, repairs });
  } finally {
    await log.close();
  }
}

/** A list stored by an earlier release only says that the log has had transactions. */
function boundToOf({ clusterId, logs: [entry] }: BackupContents): string | undefined {
  return entry?.boundTo ?? (entry?.hasTransactions && clusterId ? identityOf(clusterId, entry.id) : undefined);
}

function otherOutcomes(path: string): BrokenOff {
  const message = `${path} is the backup of a log that had transactions, and this one is restored or new, so it may have aborted other records: start another backup in an empty directory or prefix`;
  return new BrokenOff('other-records', message, path);
}

/** After a failure, the copy still takes the records that it can get, and then fails itself. */
async function hasAwaitedTransactions(log: LogHandle, { logId, signal, transactions }: Options): Promise<boolean> {
  try {
    await transactions.waitFor(log, logId, await askEnd(log, { logId, consistency: 'linearizable', signal }));
    return true;
  } catch (error) {
    if (!isUnreached(error)) throw error;
    return false;
  }
}

const unknownSettings: Omit<BackedUpLog, 'nextOffset' | 'term'> = {
  ...{ id: '', name: '', replicas: 3, retention: {}, createTimeMs: 0 },
};

/** The records can be copied also while the catalog has no leader, so this only warns of that. */
export async function describeOneLog({ logs }: Commitlog, { name, logId, onWarning }: Options): Promise<Described> {
  const find = async (wanted: string): Promise<LogDescription | undefined> => {
    // The log with exactly this name comes first.
    for await (const log of logs.list({ prefix: wanted, forkSources: true }))
      return log.name === wanted ? log : undefined;
    return undefined;
  };
  try {
    const [log, schedule] = await Promise.all([find(name), find(scheduleNameOf(name))]);
    // `default` has no id here, and its settings are not restored.
    return { description: log?.id === logId ? log : undefined, hasSchedule: schedule !== undefined };
  } catch (error) {
    if (!isExpected(error)) throw error;
    onWarning(
      `the settings of "${name}" are not updated in the backup, and any schedule is left out: ${error.message}`,
    );
    return { description: undefined, hasSchedule: false };
  }
}

/** The records do not depend on the list, so a run replaces a damaged one. */
async function lastPoint(place: BackupPlace, { onWarning }: Options): Promise<BackupContents | undefined> {
  const found = await place.onlyLogContents().catch(damageOf);
  if (!(found instanceof BackupError)) return found;
  onWarning(`the restore point of the last run is lost: ${found.message}`);
  return undefined;
}

async function copy(log: LogHandle, open: OpenBackup, options: UpdateOptions): Promise<Update> {
  const backup = await BackupLog.open(onlyCopy, open);
  try {
    const update = await backup.update(log, options);
    await backup.saveEnd(update.nextOffset, Math.max(log.cluster.term, 1));
    return update;
  } finally {
    await backup.close();
  }
}
