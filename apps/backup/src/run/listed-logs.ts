import { ApiError } from '@commitlog/api';
import type { Commitlog, CommitlogError, LogDescription } from '@commitlog/client';
import type { BackedUpLog, BackupContents } from '../backup-contents.js';
import type { ExpectedError } from '../errors.js';
import { targetIdsIn } from '../schedule-logs.js';
import { logsOf } from './cluster-state.js';
import { withoutDeletedLogs } from './deleted-logs.js';
import { recordsOf } from './log-at-cut.js';
import { settingsOf } from './log-update.js';
import type { Outcome } from './outcome.js';

/* Which logs a restore point lists, when some were deleted, renamed or denied during its run. */

/** A log or a consumer group that could not be read. */
export interface Failure {
  readonly name: string;
  readonly error: ExpectedError;
  /** Set if the run has copied records of the log: the offset after them. */
  readonly nextOffset?: number;
}

export interface Entries {
  /** The list of logs after a run. */
  readonly contents: readonly BackedUpLog[];
  readonly failures: readonly Failure[];
  /** The ids of all logs that the run has seen. */
  readonly known: ReadonlySet<string>;
  /** The ids of the logs that stay in the list although the client may no longer read them. */
  readonly deniedIds: ReadonlySet<string>;
}

export async function entriesAfter(
  outcomes: ReadonlyMap<string, Outcome>,
  { before, entries }: { readonly before: BackupContents; readonly entries: ReadonlyMap<string, BackedUpLog> },
  client: Commitlog,
): Promise<Entries> {
  const contents: BackedUpLog[] = [];
  const failures: Failure[] = [];
  /** The logs that this run does not find, by id, with their entries in the last run. */
  const missing = new Map<string, BackedUpLog | undefined>();
  for (const old of before.logs) if (!outcomes.has(old.id)) missing.set(old.id, old);
  const fail = (log: LogDescription, old: BackedUpLog | undefined, error: ExpectedError): void => {
    failures.push({ name: log.name, error });
    if (old !== undefined) contents.push(keptEntry(log, old));
  };
  for (const { log, updated, error } of outcomes.values()) {
    if (updated !== undefined) contents.push({ ...updated.entry, ...(error && { isOutdated: true }) });
    if (error === undefined) continue;
    if (updated !== undefined) failures.push({ name: log.name, error, nextOffset: updated.entry.nextOffset });
    else if (error.code === 'LOG_NOT_FOUND') missing.set(log.id, entries.get(log.id));
    else fail(log, entries.get(log.id), error);
  }
  // A missing log was deleted, unless a second list has its id.
  const second = missing.size === 0 ? [] : await logsOf(client);
  const renamed = second.filter(({ id }) => missing.has(id));
  for (const log of renamed) {
    const message = 'it was renamed or undeleted during this run: run the command again';
    fail(log, missing.get(log.id), new ApiError('LOG_NOT_FOUND', message));
  }
  const listed = [...Array.from(outcomes.values(), ({ log }) => log), ...renamed];
  const known = new Set(listed.map(({ id }) => id));
  const unlisted = before.logs.filter(({ id }) => !known.has(id));
  const denied = await deniedOf(unlisted, listed, (log) => tryToRead(log, client));
  for (const each of denied) {
    contents.push({ ...each.earlier, isOutdated: true });
    failures.push(each);
    known.add(each.earlier.id);
  }
  const deniedIds = new Set(denied.map(({ earlier }) => earlier.id));
  // In a restored cluster, the logs of the last run have other ids.
  const continued = new Set(entries.values());
  const gone = [...missing].flatMap(([id, old]) => outcomes.get(id)?.log ?? (continued.has(old!) ? [] : old!));
  const remaining = [...second, ...denied.map(({ earlier }) => earlier)];
  const targetIds = new Map([...targetIdsIn(before.logs), ...targetIdsIn(listed)]);
  return { contents: withoutDeletedLogs(contents, gone, remaining, targetIds), failures, known, deniedIds };
}

/**
 * The entry of a log that could not be read: its current name and settings, and its earlier
 * records. A restored log keeps its former id until a run has compared the records.
 */
function keptEntry(log: LogDescription, old: BackedUpLog): BackedUpLog {
  return { ...settingsOf(log), id: old.id, ...recordsOf(old), isOutdated: true };
}

/**
 * Finds the logs or groups of the last run that the client may no longer read. The cluster omits
 * them from its lists, like deleted ones, but a restore must still create them.
 */
export async function deniedOf<T extends { readonly name: string }>(
  before: readonly T[],
  listed: readonly { readonly name: string }[],
  use: (earlier: T) => Promise<unknown>,
): Promise<readonly (Failure & { readonly earlier: T })[]> {
  const names = new Set(listed.map(({ name }) => name));
  const denied: (Failure & { readonly earlier: T })[] = [];
  for (const earlier of before.filter(({ name }) => !names.has(name))) {
    await use(earlier).catch((error: CommitlogError) => {
      if (error.code === 'PERMISSION_DENIED') denied.push({ name: earlier.name, error, earlier });
      else if (!['LOG_NOT_FOUND', 'GROUP_NOT_FOUND'].includes(error.code)) throw error;
    });
  }
  return denied;
}

/** Needs only the permission `consume`, like the backup. Describing a log needs `admin`. */
async function tryToRead({ name, id }: BackedUpLog, client: Commitlog): Promise<void> {
  const log = client.log(name);
  try {
    // The first record may be aborted, or wait for a transaction.
    for await (const _ of log.read({ from: 'end', consistency: 'committed', logId: id, forkSource: true })) break;
  } finally {
    await log.close();
  }
}
