import { defaultLog } from '@commitlog/api';
import { CatalogError, halfRestored } from '../records/catalog-error.js';
import { isForksOnly, keys, type StoredEntry } from '../records/catalog-records.js';
import type { CatalogLog, NameOptions } from '../records/catalog-types.js';
import { wholeOf } from '../records/partitioned-records.js';
import { joined, type Plan, transactionOf } from '../records/transact.js';
import type { DeadLetterLogs } from './dead-letter-logs.js';
import { type DeletionComponents, isDeleted, rewriting, undeleted } from './deletion.js';
import type { LogCount } from './log-count.js';
import type { LogNames } from './log-names.js';
import { renamed, unreserved } from './reserved-names.js';
import type { ScheduleLogs } from './schedule-logs.js';

interface UndeletionComponents extends DeletionComponents {
  readonly count: LogCount;
  readonly names: LogNames;
  readonly deadLetterLogs: DeadLetterLogs;
  readonly scheduleLogs: ScheduleLogs;
}

/** Plans to bring back a log with its dead letters and its schedule. @throws CatalogError */
export async function undeletion(
  stored: StoredEntry,
  name: string,
  options: NameOptions,
  { store, clock, count, names, deadLetterLogs, scheduleLogs }: UndeletionComponents,
): Promise<Plan<CatalogLog>> {
  const { log: old } = stored;
  if (!isDeleted(old)) {
    // The repetition of a call whose answer was lost.
    if (old.name === name) return { result: old };
    throw new CatalogError('exists', `the log is not deleted: its name is "${old.name}"`);
  }
  if (old.restore !== undefined && !options.isRestored) throw halfRestored(wholeOf(old));
  // A log that forks read has kept its name, and its place in the count.
  const hasName = isForksOnly(old) && old.name === name;
  if (name === defaultLog || (!hasName && (await names.ownerOf(name, { isCurrent: true })) !== undefined)) {
    throw new CatalogError('exists', `there is another log "${name}" now: undelete this one under another name`);
  }
  requireRestorable(old, clock.wallMs());
  if (!isForksOnly(old)) await count.requireRoomAgain(name);
  const { isDeletedWithSource: _, ...log } = await deadLetterLogs.withSourceType(
    undeleted(await renamed(store, old, name)),
  );
  const naming = hasName ? await unreserved(store, log) : await names.naming(log, options);
  const parts = [naming, rewriting(stored, log), await deadLetterLogs.undeletion(log)];
  parts.push(await scheduleLogs.undeletion(log, old.name, options));
  const key = isForksOnly(old) ? keys.name(old.name) : keys.deleted(old);
  if (!hasName) parts.push({ conditions: [], operations: [{ kind: 'delete', key }] });
  return { result: log, transaction: transactionOf(joined(parts)) };
}

function requireRestorable({ name, stream }: CatalogLog, nowMs: number): void {
  const { fork, expiresAtMs = Number.POSITIVE_INFINITY } = stream ?? {};
  if (fork !== undefined) {
    const message = `"${name}" is a fork and has left its source: fork the source again`;
    throw new CatalogError('invalid', message, { field: 'log' });
  }
  if (nowMs >= expiresAtMs) {
    const message = `"${name}" expired at ${new Date(expiresAtMs).toISOString()}, so it cannot be undeleted`;
    throw new CatalogError('invalid', message, { field: 'log' });
  }
}
