import { defaultLog } from '@commitlog/api';
import { peerProtocol } from '@commitlog/api/peer';
import type { LogPosition } from '@commitlog/log';
import { batchBytesMaxLargest } from '@commitlog/record';
import { restoreLog } from '@commitlog/replicated-log';
import type { Clock, Files, Random } from '@commitlog/runtime';
import { AgentError } from '../errors.js';
import { encodeCursor, encodeGroup, firstCursor, groupKeys } from '../groups/group-records.js';
import { encodeLog, encodeReplica, keys, memberOf } from '../logs/catalog-records.js';
import type { CatalogLog, CatalogReplica, LogSettings, LogStream } from '../logs/catalog-types.js';
import { restoreStore, type StoreContent } from '../system/restored-store.js';
import { systemId } from '../system/system-group.js';
import { DataDirectory, type Identity, newId } from './data-directory.js';

/** The records of a log. */
export interface RecordsToRestore {
  /** Stamped data batches without gaps in their offsets, which they keep. */
  readonly batches: AsyncIterable<Buffer>;
  /** Offset and term at which the log continues if it has no records. */
  readonly emptyAt?: { readonly nextOffset: number; readonly term: number };
  /** Whether nothing can be appended to the log. Default: false. */
  readonly isClosed?: boolean;
}

/**
 * A log other than `default`. Without records and `emptyAt`, its first append chooses its nodes.
 */
export interface LogToRestore extends RecordsToRestore {
  /** Its id in the former cluster. It gets a new one. */
  readonly id: string;
  readonly name: string;
  readonly settings: LogSettings;
  /** In ms since 1970. */
  readonly createdMs: number;
  /** What it has as a stream of HTTP clients. The source of a fork has its former id. */
  readonly stream?: LogStream;
  /** For a dead-letter log: the former id of the log that its records come from. */
  readonly deadLettersOf?: string;
}

export interface GroupToRestore {
  readonly name: string;
  /** In ms since 1970. */
  readonly createdMs: number;
  /** The next offset to process in each log, by the former id of the log. */
  readonly cursors: ReadonlyMap<string, number>;
}

export interface RestoreInit extends RecordsToRestore {
  /** The data directory to create. */
  readonly dir: string;
  readonly nodeId: string;
  readonly clusterName: string;
  /** The other logs, which are restored one after the other. */
  readonly logs?: Iterable<LogToRestore> | AsyncIterable<LogToRestore>;
  /** Consumer groups. A cursor beyond the end of its log is moved to the end. */
  readonly groups?: readonly GroupToRestore[];
}

/** The end of a restored log. */
export interface RestoredLog {
  readonly nextOffset: number;
  /** Term of the last batch. */
  readonly lastTerm: number;
  /** Append time of the last batch, in ms since 1970. */
  readonly lastAppendTimeMs: number;
}

/** The logs in a new data directory: `default`, and the others by their names. */
export interface RestoredDirectory extends RestoredLog {
  /** Logs without records and `emptyAt` are not listed. */
  readonly others: ReadonlyMap<string, RestoredLog>;
}

interface Components {
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
}

/**
 * Creates the data directory of the first node of a new cluster, with existing records.
 *
 * @returns the log `default`; `undefined` if it has neither records nor `emptyAt`, and then nothing
 *   was restored
 * @throws AgentError `not-this-node` if the directory is in use already; LogError, BatchError for
 *   invalid records. An incomplete directory cannot be started
 */
export async function restoreDataDirectory(
  { dir, nodeId, clusterName, logs = [], groups = [], ...records }: RestoreInit,
  components: Components,
): Promise<RestoredDirectory | undefined> {
  const { files, clock, random } = components;
  const directory = await DataDirectory.open(dir, { files });
  try {
    if (directory.identity !== undefined) {
      throw new AgentError(
        'not-this-node',
        `${dir} belongs to node "${directory.identity.nodeId}": use a new directory`,
      );
    }
    const [clusterId, storageId] = [newId(random), newId(random)];
    const identity = { clusterId, clusterName, nodeId, storageId, state: 'whole', protocol: peerProtocol.max } as const;
    const replica = { ...records, dir: directory.logPath(defaultLog), storageId };
    const end = await restoreReplica(replica, identity, components);
    if (end === undefined) return undefined;
    const content: StoreContent[number][] = [];
    const others = new Map<string, RestoredLog>();
    const ids = new NewIds(random);
    const ends = new Map<string, number>([[defaultLog, end.nextOffset]]);
    for await (const log of logs) {
      const restored = await restoreOther(log, ids, identity, directory, components);
      content.push(...restored.content);
      ends.set(log.id, restored.end?.nextOffset ?? log.stream?.fork?.offset ?? 0);
      if (restored.end !== undefined) others.set(log.name, endOf(restored.end));
    }
    // After the logs: a group reads logs that are newer from their start.
    for (const group of groups) content.push(...contentOf(group, { ids, ends, nowMs: clock.wallMs() }));
    const hasSystem = content.length > 0;
    if (hasSystem) {
      const store = { id: systemId, node: nodeId, dir: directory.systemPath, cluster: clusterId, storageId };
      await restoreStore({ ...store, content }, components);
    }
    // Last, so that a node refuses to start on an incomplete directory.
    await directory.save({ ...identity, ...(hasSystem && { hasSystem }) });
    return { ...endOf(end), others };
  } finally {
    await directory.close();
  }
}

/**
 * The new ids of logs, by their former ones. A restored log may get other records at offsets that
 * the former log had, too.
 */
class NewIds {
  readonly #random: Random;
  readonly #ids = new Map<string, string>([[defaultLog, defaultLog]]);

  constructor(random: Random) {
    this.#random = random;
  }

  /** The log may be restored later. */
  of(former: string): string {
    const id = this.#ids.get(former) ?? newId(this.#random);
    this.#ids.set(former, id);
    return id;
  }
}

interface RestoredLogs {
  readonly ids: NewIds;
  /** The offsets after their last records, by their former ids. */
  readonly ends: ReadonlyMap<string, number>;
  readonly nowMs: number;
}

function contentOf({ name, createdMs, cursors }: GroupToRestore, { ids, ends, nowMs }: RestoredLogs): StoreContent {
  return [
    [groupKeys.group(name), encodeGroup({ createdMs })],
    ...[...cursors].flatMap(([log, cursor]) => {
      const end = ends.get(log);
      if (end === undefined) return [];
      // Higher epochs than before the backup, which restored logs may remember.
      const stored = { ...firstCursor({ createdMs: nowMs }), cursor: Math.min(cursor, end) };
      return [[groupKeys.cursor(name, ids.of(log)), encodeCursor(stored)] as const];
    }),
  ];
}

/** Restores one log, and returns its part of the catalog. */
async function restoreOther(
  { id: former, name, settings, createdMs, stream, deadLettersOf, ...records }: LogToRestore,
  ids: NewIds,
  identity: Identity,
  directory: DataDirectory,
  components: Components,
): Promise<{ readonly end: LogPosition | undefined; readonly content: StoreContent }> {
  const { random } = components;
  const id = ids.of(former);
  const replica: CatalogReplica = {
    ...{ log: id, id: newId(random), node: identity.nodeId },
    ...{ state: 'wanted', disk: identity.storageId },
  };
  const dir = directory.logPath(replica.id);
  const end = await restoreReplica({ ...records, dir, storageId: replica.id }, identity, components);
  const fork = stream?.fork && { ...stream.fork, source: ids.of(stream.fork.source) };
  const created: CatalogLog = {
    ...{ id, name, group: newId(random), settings, state: 'created', createdMs },
    ...(stream && { stream: { ...stream, ...(fork && { fork }) } }),
    ...(deadLettersOf && { deadLettersOf: ids.of(deadLettersOf) }),
  };
  const log: CatalogLog = end === undefined ? created : { ...created, state: 'active', founders: [memberOf(replica)] };
  const content: StoreContent = [
    [keys.name(name), Buffer.from(id)],
    [keys.log(id), encodeLog(log)],
    ...(fork === undefined ? [] : [[keys.fork(fork.source, id), Buffer.alloc(0)] as const]),
    ...(end === undefined ? [] : [[keys.replica(replica), encodeReplica(replica)] as const]),
  ];
  return { end, content };
}

function endOf({ nextOffset, term, appendTime }: LogPosition): RestoredLog {
  return { nextOffset, lastTerm: term, lastAppendTimeMs: appendTime };
}

function restoreReplica(
  replica: RecordsToRestore & { readonly dir: string; readonly storageId: string },
  { clusterId, nodeId }: Identity,
  { files, clock }: Components,
): ReturnType<typeof restoreLog> {
  const settings = { cluster: clusterId, node: nodeId, batchBytesMax: batchBytesMaxLargest };
  return restoreLog({ ...replica, ...settings }, { files, clock });
}
