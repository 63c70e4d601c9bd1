import type { SystemStore } from '@commitlog/cluster';
import type { Condition, Operation } from '@commitlog/kv';
import { type Clock, defaultContentType } from '@commitlog/runtime';
import {
  isForksOnly,
  isPlaced,
  keys,
  ownCopy,
  putLog,
  readDeadLetterLogs,
  readEntry,
  readSchedule,
  type StoredEntry,
  type StoredLog,
} from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';
import { type PendingSeal, putSeal, sealKey } from '../records/pending-seals.js';
import { joined, nothing, type Part } from '../records/transact.js';

export interface DeletionComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
  /**
   * The latest time that it may be now, so that no log is purged early. Default: that of `clock`.
   */
  readonly latestMs?: (() => number) | undefined;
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
 * Plans to delete a log together with its dead letters and its schedule.
 *
 * @param stored as this node's copy of the catalog has it
 */
export async function deletion(stored: StoredEntry, components: DeletionComponents): Promise<Deletion> {
  const { store, clock, latestMs } = components;
  const nowMs = latestMs?.() ?? clock.wallMs();
  const letters = await readDeadLetterLogs(store, stored.log);
  const links = letters.length > 0 && { deadLetterLogs: letters.map(({ log }) => log.id) };
  const schedule = await readSchedule(store, stored.log);
  const entries = [
    { ...stored, log: { ...stored.log, ...links } },
    ...letters
      .filter(({ log }) => isLive(log))
      .map((each) => ({ ...each, log: { ...each.log, isDeletedWithSource: true } })),
    ...(schedule === undefined ? [] : [schedule]),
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

/** Whether a log was deleted, and is not purged yet. */
export function isDeleted(log: CatalogLog): boolean {
  return log.state === 'deleted' || isForksOnly(log);
}

async function deletionOfOne(stored: StoredEntry, nowMs: number, { store }: DeletionComponents): Promise<Deletion> {
  const seal = isPlaced(stored.log) ? sealOf(stored) : undefined;
  const sealed = { ...stored, log: { ...stored.log, ...(seal && { sealRevision: seal.revision }) } };
  const { log, conditions, operations } = await marking(store, sealed, nowMs);
  const seals = seal === undefined ? [] : [seal];
  return { log, seals, conditions, operations: [...seals.map(putSeal), ...operations] };
}

/**
 * Plans to mark a log as deleted. If forks still read it, it keeps its data and its name until the
 * last of them is deleted, or until it is purged.
 *
 * @param leavingFork the id of a fork that the same transaction deletes
 */
async function marking(
  store: SystemStore,
  stored: StoredEntry,
  nowMs: number,
  leavingFork = '',
): Promise<Part & { readonly log: CatalogLog }> {
  const { id } = stored.log;
  const { entries } = await store.range({ prefix: keys.fork(id, ''), limit: 2, ...ownCopy });
  const isRead = entries.some(({ key }) => key !== keys.fork(id, leavingFork));
  const log = isRead ? forksOnly(stored.log, nowMs) : deleted(stored.log, nowMs);
  if (isRead) return { log, ...rewriting(stored, log) };
  const listing: Part = {
    conditions: [],
    operations: [{ kind: 'put', key: keys.deleted(log), value: Buffer.alloc(0) }],
  };
  return { log, ...joined([rewriting(stored, log), listing, await release(store, log, nowMs)]) };
}

/** Plans to free the name of a log, and its source if it is a fork. */
export async function release(store: SystemStore, { id, name, stream }: CatalogLog, nowMs: number): Promise<Part> {
  const operations: Operation[] = [{ kind: 'delete', key: keys.name(name) }];
  if (stream?.fork === undefined) return { conditions: [], operations };
  operations.push({ kind: 'delete', key: keys.fork(stream.fork.source, id) });
  const source = await readEntry(store, stream.fork.source, { isCurrent: false });
  // Also an unchanged record: of two forks that are deleted together, one must see that the other
  // is gone.
  const ofSource =
    source && (isForksOnly(source.log) ? await marking(store, source, nowMs, id) : rewriting(source, source.log));
  return joined([{ conditions: [], operations }, ofSource ?? nothing]);
}

/** Plans to replace the record of a log, unless it has changed. */
export function rewriting({ revision }: StoredLog, log: CatalogLog): Part {
  return { conditions: [{ key: keys.log(log.id), modRevision: revision }], operations: [putLog(log)] };
}

function sealOf({ log, revision }: StoredEntry): PendingSeal {
  // The revisions of a restored catalog begin again.
  return { key: sealKey(log.name), log: log.id, revision: Math.max(revision, log.sealRevision ?? 0) + 1 };
}

export function deleted(log: CatalogLog, deletedMs: number): CatalogLog {
  return { ...undeleted(log), state: 'deleted', deletedMs };
}

/** A log without the marks of its deletion. */
export function undeleted(deleted: CatalogLog): CatalogLog {
  const { deletedMs: _, restore: _restore, ...log } = deleted;
  const state = isPlaced(log) ? 'active' : 'created';
  if (log.stream === undefined) return { ...log, state };
  const { forksOnlyMs: _since, ...stream } = log.stream;
  return { ...log, state, stream };
}

function forksOnly(log: CatalogLog, nowMs: number): CatalogLog {
  return { ...log, stream: { contentType: contentTypeOf(log), ...log.stream, forksOnlyMs: nowMs } };
}

/** The MIME type of a log's records. The SDK writes any bytes. */
export function contentTypeOf({ stream }: Pick<CatalogLog, 'stream'>): string {
  return stream?.contentType ?? defaultContentType;
}
