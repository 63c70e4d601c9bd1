import { isStoredName, lettersNameOf, partitionHashes, scheduleNameOf } from '@commitlog/api';
import type { SystemStore } from '@commitlog/cluster';
import type { KeyValue, Operation, ReadOptions, Transaction } from '@commitlog/kv';
import { type MemberId, memberId } from '@commitlog/raft';
import { bufferOf } from '@commitlog/runtime';
import * as z from 'zod';
import type {
  CatalogEntry,
  CatalogLog,
  CatalogReplica,
  ChangeOptions,
  KeyPlacement,
  LogSettings,
} from './catalog-types.js';

/** Keys in the store of the system group. */
export const keys = {
  /** The id of the log with this name. */
  name: (name: string): string => `names/${name}`,
  log: (id: string): string => `logs/${id}`,
  /** Deleted logs by name, several of which may have the same one. The value is empty. */
  deleted: ({ name, id }: CatalogLog): string => `deleted/${name} ${id}`,
  replica: ({ log, id }: Pick<CatalogReplica, 'log' | 'id'>): string => `replicas/${log}/${id}`,
  /** A log that reads the first records of another one. The value is empty. */
  fork: (source: string, id: string): string => `forks/${source}/${id}`,
  /** Since when the trimmed objects of an archived log wait for their deletion. */
  garbageNote: (id: string): string => `archive/trimmed/${id}`,
  /** Each restore that begins writes it, so that two with one name find each other. */
  lastRestore: 'last-restore',
} as const;

/** Begins the keys of all records of one kind. */
export const prefixes = {
  names: 'names/',
  logs: 'logs/',
  deleted: 'deleted/',
  replicas: 'replicas/',
  seals: 'seals/',
  /** Followed by the id of a purged log whose objects may still be in the bucket. */
  purgedArchives: 'archive/purged/',
  /** Followed by the id of a log that went back, and by the epoch in which it did. */
  epochEnds: 'epoch-ends/',
} as const;

/**
 * A log and its replicas, each with the revision that last changed it. A change expects these
 * revisions.
 */
export interface StoredEntry {
  readonly log: CatalogLog;
  readonly revision: number;
  readonly replicas: readonly StoredReplica[];
}

/** The same without the replicas. */
export type StoredLog = Pick<StoredEntry, 'log' | 'revision'>;

export interface StoredReplica {
  readonly replica: CatalogReplica;
  readonly revision: number;
}

export const settingsRecord: z.ZodType<LogSettings> = z.looseObject({
  replicas: z.union([z.literal(1), z.literal(3), z.literal(5)]),
  retention: z.looseObject({ maxAgeMs: z.number().exactOptional(), maxBytes: z.number().exactOptional() }),
  compaction: z
    .looseObject({ minAgeMs: z.number().exactOptional(), tombstoneMs: z.number().exactOptional() })
    .exactOptional(),
  archive: z.looseObject({ afterMs: z.number().exactOptional() }).exactOptional(),
  kafka: z.record(z.string(), z.string()).exactOptional(),
});

export const keyPlacementRecord: z.ZodType<KeyPlacement> = z.looseObject({
  state: z.enum(['auto', 'closing', 'hash', 'any']),
  epoch: z.number(),
});

/*
 * Unknown fields are kept, because a later release may have written them, and a record is always
 * written as a whole.
 */
const logRecord = z.looseObject({
  name: z.string(),
  group: z.string(),
  carrier: z.string().transform(sharing<string>()).exactOptional(),
  formerCarrier: z.string().exactOptional(),
  isUrgent: z.boolean().exactOptional(),
  isCarrier: z.boolean().exactOptional(),
  isFull: z.boolean().exactOptional(),
  settings: settingsRecord.transform(sharing<LogSettings>()),
  state: z.enum(['created', 'active', 'deleted', 'purged']),
  createdMs: z.number(),
  deletedMs: z.number().exactOptional(),
  sealRevision: z.number().exactOptional(),
  founders: z.array(z.custom<MemberId>((value) => typeof value === 'string')).exactOptional(),
  leader: z.string().exactOptional(),
  recovery: z.string().exactOptional(),
  fenced: z.array(z.string()).exactOptional(),
  survivor: z.string().exactOptional(),
  load: z.number().exactOptional(),
  stream: z
    .looseObject({
      contentType: z.string(),
      typeEpoch: z.number().exactOptional(),
      ttlSeconds: z.number().exactOptional(),
      ttlSinceMs: z.number().exactOptional(),
      expiresAtMs: z.number().exactOptional(),
      hasContent: z.boolean().exactOptional(),
      fork: z
        .looseObject({
          source: z.string(),
          offset: z.number(),
          asked: z.looseObject({ offset: z.number(), subOffset: z.number() }),
        })
        .exactOptional(),
      forksOnlyMs: z.number().exactOptional(),
    })
    .exactOptional(),
  deadLettersOf: z.string().exactOptional(),
  deadLetterLogs: z.array(z.string()).exactOptional(),
  isDeletedWithSource: z.boolean().exactOptional(),
  scheduleOf: z.string().exactOptional(),
  partition: z
    .looseObject({
      of: z.string(),
      index: z.number(),
      count: z.number(),
      hash: z.enum(partitionHashes),
      earlierCounts: z.array(z.number()).exactOptional(),
      generationEnds: z.array(z.number()).exactOptional(),
      isDeletedWithAll: z.boolean().exactOptional(),
      keyPlacement: keyPlacementRecord.exactOptional(),
    })
    .exactOptional(),
  restore: z
    .looseObject({
      source: z.string(),
      pointMs: z.number().exactOptional(),
      endOffset: z.number(),
      isClosed: z.boolean(),
    })
    .exactOptional(),
  restoredStart: z
    .looseObject({
      firstOffset: z.number(),
      historyEnd: z.looseObject({ nextOffset: z.number(), appendTime: z.number() }).exactOptional(),
    })
    .exactOptional(),
});

/** Whether a log was deleted, and is kept only because forks read it. */
export function isForksOnly({ stream }: CatalogLog): boolean {
  return stream?.forksOnlyMs !== undefined;
}

/** Whether a log is past its expiry time. It counts as deleted, also before the catalog says so. */
export function isExpired({ stream }: Pick<CatalogLog, 'stream'>, nowMs: number): boolean {
  return stream?.expiresAtMs !== undefined && nowMs >= stream.expiresAtMs;
}

const replicaRecord = z.looseObject({
  node: z.string(),
  state: z.enum(['wanted', 'leaving', 'lost', 'left']),
  disk: z.string().exactOptional(),
  isJoining: z.boolean().exactOptional(),
  isCaughtUp: z.boolean().exactOptional(),
});

export function encodeLog({ id: _id, ...record }: CatalogLog): Uint8Array {
  return Buffer.from(JSON.stringify(record));
}

export function encodeReplica({ id: _id, log: _log, ...record }: CatalogReplica): Uint8Array {
  return Buffer.from(JSON.stringify(record));
}

export function putReplica(replica: CatalogReplica): Operation {
  return { kind: 'put', key: keys.replica(replica), value: encodeReplica(replica) };
}

/**
 * Changes a log only if neither it nor one of its replicas has changed. The log's record is always
 * written, so that of two changes that add or remove replicas only one takes effect.
 */
export function entryChange({ log, revision, replicas }: StoredEntry, operations: readonly Operation[]): Transaction {
  const key = keys.log(log.id);
  const isWritten = operations.some((operation) => 'key' in operation && operation.key === key);
  return {
    if: [
      { key, modRevision: revision },
      ...replicas.map(({ replica, revision: modRevision }) => ({ key: keys.replica(replica), modRevision })),
    ],
    do: isWritten ? operations : [...operations, { kind: 'put', key, value: encodeLog(log) }],
  };
}

/** Number of records of each kind that are kept parsed. */
const parsedMax = 512;

/** A node keeps many logs decoded, and most have equal settings. Those share one value. */
function sharing<T>(): (value: T) => T {
  const shared = new Map<string, T>();
  return (value) => {
    const text = JSON.stringify(value);
    if (shared.size === parsedMax) shared.clear();
    if (!shared.has(text)) shared.set(text, value);
    return shared.get(text)!;
  };
}

/** Requests to a log read the same records again and again, so recent results are shared. */
export function parserOf<T>(schema: z.ZodType<T>): (value: Uint8Array) => T {
  const parsed = new Map<string, T>();
  let compiled: z.ZodType<T> | undefined;
  return (value) => {
    const text = textOf(value);
    const known = parsed.get(text);
    if (known !== undefined) return known;
    const record = (compiled ?? schema).parse(JSON.parse(text));
    if (parsed.size === parsedMax) {
      parsed.clear();
      // A compiled schema is ten times as fast, but compiling it would delay the start of a node.
      compiled ??= z.compile(schema);
    }
    parsed.set(text, record);
    return record;
  };
}

const [parseLog, parseReplica] = [parserOf(logRecord), parserOf(replicaRecord)];

export function decodeLog({ key, value }: KeyValue): CatalogLog {
  return { id: key.slice(prefixes.logs.length), ...parseLog(value) };
}

export function decodeReplica({ key, value }: KeyValue): CatalogReplica {
  const [, log, id] = key.split('/') as [string, string, string];
  return { log, id, ...parseReplica(value) };
}

/**
 * Reads a log with its replicas. `isCurrent`: with every change that was answered before the call.
 */
export async function readEntry(
  store: SystemStore,
  id: string,
  { isCurrent }: { readonly isCurrent: boolean },
): Promise<StoredEntry | undefined> {
  const found = await store.get(keys.log(id), isCurrent ? {} : ownCopy);
  if (found === undefined) return undefined;
  const log = decodeLog(found);
  const revision = found.modRevision;
  // Nothing was appended yet.
  if (log.founders === undefined) return { log, revision, replicas: [] };
  // Every new replica also changes the record of its log. So a change that expects the revision of
  // that record knows all replicas, although they are read later.
  const { entries } = await store.range({ prefix: keys.replica({ log: id, id: '' }), ...ownCopy });
  return {
    log,
    revision,
    replicas: entries.map((entry) => ({ replica: decodeReplica(entry), revision: entry.modRevision })),
  };
}

/** Reads a log without its replicas, as {@link currentRecord} describes. */
export async function readCurrentLog(store: SystemStore, id: string): Promise<StoredLog | undefined> {
  const found = await store.get(keys.log(id), currentRecord);
  return found && { log: decodeLog(found), revision: found.modRevision };
}

/**
 * Finds a log by its name, also one that only forks read. `isCurrent`: as in {@link readEntry}.
 */
export async function findStored(
  store: SystemStore,
  name: string,
  { isCurrent }: { readonly isCurrent: boolean },
): Promise<StoredEntry | undefined> {
  // The store refuses a very long key.
  if (!isStoredName(name)) return undefined;
  const found = await store.get(keys.name(name), isCurrent ? {} : ownCopy);
  const entry = found && (await readEntry(store, textOf(found.value), { isCurrent: false }));
  // Its name may have changed since it was read.
  return entry?.log.name === name && entry.log.state !== 'deleted' && entry.log.state !== 'purged' ? entry : undefined;
}

/** The dead-letter logs of a log in this node's copy, including deleted ones. */
export async function readDeadLetterLogs(store: SystemStore, source: CatalogLog): Promise<readonly StoredEntry[]> {
  const ids = new Set(source.deadLetterLogs);
  // Those stored by earlier releases are linked only by this name.
  const named = await findStored(store, lettersNameOf(source.name), { isCurrent: false });
  if (named?.log.deadLettersOf === source.id) ids.add(named.log.id);
  const found = await Promise.all([...ids].map((id) => readEntry(store, id, { isCurrent: false })));
  return found.flatMap((entry) => (entry === undefined || entry.log.state === 'purged' ? [] : [entry]));
}

/** The schedule log of a log or a partitioned log in this node's copy, unless it is deleted. */
export async function readSchedule(
  store: SystemStore,
  target: Pick<CatalogLog, 'id' | 'name'>,
): Promise<StoredEntry | undefined> {
  const named = await findStored(store, scheduleNameOf(target.name), { isCurrent: false });
  return named?.log.scheduleOf === target.id ? named : undefined;
}

/** The same if it was deleted together with its target, which had this name then. */
export async function readDeletedSchedule(
  store: SystemStore,
  target: Pick<CatalogLog, 'id' | 'name'>,
): Promise<StoredEntry | undefined> {
  const prefix = `${prefixes.deleted}${scheduleNameOf(target.name)} `;
  for (let from = {}; ;) {
    const { entries, hasMore } = await store.range({ prefix, ...from, ...ownCopy });
    for (const { key } of entries) {
      const found = await readEntry(store, key.slice(prefix.length), { isCurrent: false });
      if (found?.log.scheduleOf === target.id && found.log.state === 'deleted') return found;
    }
    if (!hasMore) return undefined;
    from = { after: entries.at(-1)!.key };
  }
}

/** Reads one replica. `isCurrent`: as {@link currentRecord} describes. */
export async function readReplica(
  store: SystemStore,
  which: Pick<CatalogReplica, 'log' | 'id'>,
  { isCurrent }: { readonly isCurrent: boolean } = { isCurrent: true },
): Promise<StoredReplica | undefined> {
  const found = await store.get(keys.replica(which), isCurrent ? currentRecord : ownCopy);
  return found && { replica: decodeReplica(found), revision: found.modRevision };
}

export function entryOf({ log, replicas }: StoredEntry): CatalogEntry {
  return { log, replicas: replicas.map(({ replica }) => replica) };
}

/** A log with the replicas that serve it: those of its carrier, or its own. */
export async function servedEntry(store: SystemStore, entry: CatalogEntry): Promise<CatalogEntry> {
  const { log } = entry;
  if (log.carrier === undefined) return entry;
  // A carrier is written before its logs, and never removed. This node's copy may lack both.
  const known = await readEntry(store, log.carrier, { isCurrent: false });
  const { log: carrier, replicas } = entryOf(known ?? (await readEntry(store, log.carrier, { isCurrent: true }))!);
  return { log, carrier, replicas };
}

/** Whether the first append has chosen where a log is stored. */
export function isPlaced({ founders, carrier }: CatalogLog): boolean {
  return founders !== undefined || carrier !== undefined;
}

/** The member of the log's Raft group that a replica is. */
export function memberOf({ node, id }: Pick<CatalogReplica, 'node' | 'id'>): MemberId {
  return memberId(node, id);
}

/** Reads this node's copy of the store, without asking the leader. */
export const ownCopy: Pick<ReadOptions, 'consistency'> = { consistency: 'serializable' };

/**
 * Reads one key with every change that was answered before the call. On a node whose disk is too
 * full to follow the catalog, the leader answers. So this node's copy may still be old afterwards.
 */
export const currentRecord: { readonly mayAskLeader: true } = { mayAskLeader: true };

export function textOf(value: Uint8Array): string {
  return bufferOf(value).toString();
}

/** The offset of the first record that is appended to a log. Only a fork does not begin at 0. */
export function startOf({ stream }: CatalogLog): number {
  return stream?.fork?.offset ?? 0;
}

/**
 * Number of logs that are read without a pause. Reads of this node's copy of the catalog never
 * wait, so thousands of them would delay the heartbeats of all logs.
 */
export const logsPerTurn = 50;

/** Whether a log still has its name, but is gone for clients. */
export function isHidden(log: CatalogLog, nowMs: number): boolean {
  return isForksOnly(log) || isExpired(log, nowMs);
}

export function putLog(log: CatalogLog): Operation {
  return { kind: 'put', key: keys.log(log.id), value: encodeLog(log) };
}

export function isChanged({ revision }: Pick<StoredEntry, 'revision'>, { unchangedSince }: ChangeOptions): boolean {
  return unchangedSince !== undefined && revision > unchangedSince;
}
