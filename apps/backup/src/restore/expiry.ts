/*
 * Restored records keep their append times, so a log's retention may remove them a moment after the
 * restore has succeeded.
 */

import type { ListedLog } from '@commitlog/agent';
import { LogError } from '@commitlog/log';
import { appendTimeOf, isStub, recordCountOf } from '@commitlog/record';
import { BackupError } from '../errors.js';
import { count } from '../words.js';
import type { Selection } from './backup-source.js';
import type { FoundCluster } from './found-cluster.js';
import { intactRecords } from './intact-records.js';

type FoundLog = FoundCluster['others'][number];

/** What a restore does about records that would expire at once. */
export interface ExpiryOptions extends Pick<Selection, 'atMs' | 'allRecords'> {
  /** Raises each lower maximum age of a log to this one. `Infinity` removes them all. */
  readonly retentionMs?: number | undefined;
  /** Whether to restore an old point although records then expire. Default: false. */
  readonly allowsExpiry?: boolean | undefined;
}

/** Up to this age, the newest point continues a cluster, whose records would have expired too. */
const recentMs = 2 * 24 * 3_600_000;

/**
 * Counts the records that had not expired at their restore point, but would now. `allRecords` asks
 * for the expired ones too, so they then count.
 *
 * @param logs with the settings in the backup
 * @returns a warning, if there are any
 * @throws BackupError `usage` if they are from an old or chosen point, unless that is allowed
 */
export async function checkExpiry(
  logs: readonly FoundLog[],
  { atMs, allRecords, retentionMs = 0, allowsExpiry }: ExpiryOptions,
  { nowMs, signal }: { readonly nowMs: number; readonly signal: AbortSignal },
): Promise<readonly string[]> {
  const names = new Set<string>();
  let records = 0;
  let isOld = atMs !== undefined || allRecords === true;
  for (const each of logs) {
    const { maxAgeMs } = each.log.settings.retention;
    const { pointTimeMs } = each.found;
    if (maxAgeMs === undefined || pointTimeMs === undefined) continue;
    const fromMs = allRecords ? 0 : pointTimeMs - maxAgeMs;
    const expiring = await countBetween(each, fromMs, nowMs - Math.max(retentionMs, maxAgeMs), signal);
    if (expiring === 0) continue;
    records += expiring;
    names.add(each.log.partitionOf?.name ?? each.log.name);
    isOld ||= nowMs - pointTimeMs > recentMs;
  }
  const [first, ...others] = [...names].sort();
  if (first === undefined) return [];
  const which = `${count(records)} ${records === 1 ? 'record' : 'records'} of "${first}"${others.length === 0 ? '' : ` and ${count(others.length)} more`}`;
  if (!isOld || allowsExpiry) return [`retention will remove ${which} after the restore`];
  const message = `nothing is restored, because retention would remove ${which} at once. To keep them, add --retention with a longer age, or unlimited. To let them expire, add --allow-expiry`;
  throw new BackupError('usage', message);
}

/** Reads a log only up to the end of the range, which is usually its oldest day. */
async function countBetween(
  { log, found }: FoundLog,
  fromMs: number,
  toMs: number,
  signal: AbortSignal,
): Promise<number> {
  const [copy] = found.copies;
  if (copy === undefined || toMs <= fromMs) return 0;
  const isCompacted = log.settings.compaction !== undefined;
  const countIn = async (trustsCopies: boolean): Promise<number> => {
    const intact = await intactRecords(copy, [], { keep: 'oldest', isCompacted, trustsCopies, signal });
    let records = 0;
    for await (const batch of intact.records.batches) {
      signal.throwIfAborted();
      if (appendTimeOf(batch) >= toMs) break;
      if (appendTimeOf(batch) >= fromMs && !(isCompacted && isStub(batch))) records += recordCountOf(batch);
    }
    return records;
  };
  // After a full check, the count passes over damage. The restore itself says what is lost.
  return await countIn(true).catch((error: unknown) =>
    error instanceof LogError ? countIn(false) : Promise.reject(error),
  );
}

/** Raises the maximum ages of the logs. @throws BackupError `usage` */
export function withRetention<Source extends FoundCluster>(source: Source, { retentionMs }: ExpiryOptions): Source {
  if (retentionMs === undefined) return source;
  const isUnlimited = retentionMs === Number.POSITIVE_INFINITY;
  if (!isUnlimited && !(Number.isSafeInteger(retentionMs) && retentionMs > 0)) {
    throw new BackupError('usage', `retentionMs: expected a positive whole number or Infinity, found ${retentionMs}`);
  }
  const changed = <Log extends Pick<ListedLog, 'settings'>>(log: Log): Log => {
    const { maxAgeMs, ...others } = log.settings.retention;
    const retention =
      maxAgeMs === undefined || isUnlimited ? others : { ...others, maxAgeMs: Math.max(retentionMs, maxAgeMs) };
    return { ...log, settings: { ...log.settings, retention } };
  };
  const others = source.others.map(({ log, found }) => ({
    log: { ...changed(log), ...(log.partitionOf && { partitionOf: changed(log.partitionOf) }) },
    found,
  }));
  return { ...source, others };
}
