import type { SystemStore } from '@commitlog/cluster';
import type { Condition, Operation } from '@commitlog/kv';
import { type Clock, defaultContentType } from '@commitlog/runtime';
import {
  encodeLog,
  isForksOnly,
  isPlaced,
  keys,
  ownCopy,
  readDeadLetterLogs,
  readEntry,
  type StoredEntry,
} from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';
import { type PendingSeal, putSeal, sealKey } from '../records/pending-seals.js';

export interface DeletionComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
  /**
   * The latest time that it may be now, so that no log is purged early. Default: that of `clock`.
   */
  readonly latestMs?: (() => number) | undefined;
  /** Whether all nodes know seals. Default: false. */
  readonly isSealing?: () => boolean;
}

/** What a change of the catalog expects and does. */
export interface Deletion {
  /** The log afterwards. */
  readonly log: CatalogLog;
  /** One for each deleted log that a Raft group has. */
  readonly seals: readonly PendingSeal[];
  readonly conditions: readonly Condition[];
  readonly operations: readonly Operation[];
}

/**
 * Plans to delete a log together with its dead letters.
 *
 * @param stored as this node's copy of the catalog has it
 */
export async function deletion(stored: StoredEntry, components: DeletionComponents): Promise<Deletion> {
  const { store, clock, latestMs } = components;
  const nowMs = latestMs?.() ?? clock.wallMs();
  const letters = await readDeadLetterLogs(store, stored.log);
  const links = letters.length > 0 && { deadLetterLogs: letters.map(({ log }) => log.id) };
  const entries = [
    { ...stored, log: { ...stored.log, ...links } },
    ...letters
      .filter(({ log }) => isLive(log))
      .map((each) => ({ ...each, log: { ...each.log, isDeletedWithSource: true } })),
  ];
  const parts = await Promise.all(entries.map((entry) => deletionOfOne(entry, nowMs, components)));
  return {
    log: parts[0]!.log,
    seals: parts.flatMap(({ seals }) => seals),
    conditions: parts.flatMap(({ conditions }) => conditions),
    operations: parts.flatMap(({ operations }) => operations),
  };
}

/** Whether a log was not deleted. */
export function isLive(log: CatalogLog): boolean {
  return (log.state === 'created' || log.state === 'active') && !isForksOnly(log);
}

/**
 * A log that forks still read keeps its data and its name until the last of them is deleted, and is
 * deleted together with that one.
 */
async function deletionOfOne(
  stored: StoredEntry,
  nowMs: number,
  { store, isSealing }: DeletionComponents,
): Promise<Deletion> {
  const seal = isPlaced(stored.log) && isSealing?.() === true ? sealOf(stored) : undefined;
  const conditions: Condition[] = [];
  const operations: Operation[] = seal === undefined ? [] : [putSeal(seal)];
  let result: CatalogLog = { ...stored.log, ...(seal && { sealRevision: seal.revision }) };
  let fork: string | undefined;
  for (let next: StoredEntry | undefined = { ...stored, log: result }; next !== undefined; ) {
    const { log, revision }: StoredEntry = next;
    const key = keys.log(log.id);
    const { entries } = await store.range({ prefix: keys.fork(log.id, ''), limit: 2, ...ownCopy });
    const isRead = entries.some((entry) => entry.key !== keys.fork(log.id, fork ?? ''));
    const isWanted = fork === undefined || log.stream?.forksOnlyMs !== undefined;
    const changed = isWanted ? (isRead ? forksOnly(log, nowMs) : deleted(log, nowMs)) : log;
    if (fork === undefined) result = changed;
    // Also an unchanged record: of two forks that are deleted together, one must see that the other
    // is gone.
    conditions.push({ key, modRevision: revision });
    operations.push({ kind: 'put', key, value: encodeLog(changed) });
    if (!isWanted || isRead) break;
    operations.push(
      { kind: 'delete', key: keys.name(log.name) },
      { kind: 'put', key: keys.deleted(log), value: Buffer.alloc(0) },
    );
    const source = log.stream?.fork?.source;
    if (source === undefined) break;
    operations.push({ kind: 'delete', key: keys.fork(source, log.id) });
    fork = log.id;
    next = await readEntry(store, source, { isCurrent: false });
  }
  return { log: result, seals: seal === undefined ? [] : [seal], conditions, operations };
}

function sealOf({ log, revision }: StoredEntry): PendingSeal {
  // The revisions of a restored catalog begin again.
  return { key: sealKey(log.name), log: log.id, revision: Math.max(revision, log.sealRevision ?? 0) + 1 };
}

function deleted(log: CatalogLog, deletedMs: number): CatalogLog {
  if (log.stream === undefined) return { ...log, state: 'deleted', deletedMs };
  const { forksOnlyMs: _, ...stream } = log.stream;
  return { ...log, state: 'deleted', deletedMs, stream };
}

function forksOnly(log: CatalogLog, nowMs: number): CatalogLog {
  return { ...log, stream: { contentType: contentTypeOf(log), ...log.stream, forksOnlyMs: nowMs } };
}

/** The MIME type of a log's records. The SDK writes any bytes. */
export function contentTypeOf({ stream }: Pick<CatalogLog, 'stream'>): string {
  return stream?.contentType ?? defaultContentType;
}
