import { defaultLog, rehearsalId } from '@commitlog/api';
import { peerProtocol } from '@commitlog/api/peer';
import type { CatalogLog, LogSettings, LogStream, PartitionedLog } from '@commitlog/catalog';
import { RestoredReplicas } from '@commitlog/catalog';
import { AgentError, DataDirectory, newId, systemId } from '@commitlog/cluster';
import { type GroupToRestore, RestoredGroups } from '@commitlog/groups';
import type { LogPosition } from '@commitlog/log';
import type { RestoredRecords } from '@commitlog/replicated-log';
import type { Clock, Files, Random } from '@commitlog/runtime';
import { type ArchiveTarget, RestoredArchive, withoutArchive } from './restored-archive.js';
import { restoreStore, type StoreContent } from './restored-store.js';

/** The records of a log. */
export interface RecordsToRestore {
  /** Stamped data batches, which keep their offsets. These have gaps only with `compacted`. */
  readonly batches: AsyncIterable<Buffer>;
  /** The range of a compacted log with batches. Its settings must have `compaction`. */
  readonly compacted?: RestoredRecords['compacted'];
  /** Offset and term at which the log continues if it has no records. */
  readonly emptyAt?: { readonly nextOffset: number; readonly term: number };
  /** Whether nothing can be appended to the log. Default: false. */
  readonly isClosed?: boolean;
  /**
   * Whether the records may be older than the cursors. Then a group that writes results to this
   * log moves back to its last result. Default: false.
   */
  readonly mayLackResults?: boolean;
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
  /** For a partition: its partitioned log, with the former id. */
  readonly partitionOf?: PartitionedLog;
  /** For a partition of a log that has grown: the offset at which each earlier count ends. */
  readonly generationEnds?: readonly number[] | undefined;
}

export interface RestoreInit extends RecordsToRestore {
  /** The data directory to create. */
  readonly dir: string;
  readonly nodeId: string;
  readonly clusterName: string;
  /** Whether the new cluster must not continue the backup of another one. Default: false. */
  readonly isRehearsal?: boolean | undefined;
  /** The other logs, which are restored one after the other. */
  readonly logs?: Iterable<LogToRestore> | AsyncIterable<LogToRestore>;
  /** Consumer groups. A cursor beyond the end of its log is moved to the end. */
  readonly groups?: readonly GroupToRestore[];
  /** Without it, all records go to the disk, and no log keeps the setting `archive`. */
  readonly archive?: ArchiveTarget | undefined;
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
  /** Missing partitions, and groups that do not continue with exactly one result per record. */
  readonly warnings: readonly string[];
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
  { dir, nodeId, clusterName, isRehearsal, archive: target, ...source }: RestoreInit,
  components: Components,
): Promise<RestoredDirectory | undefined> {
  const { files, random } = components;
  const directory = await DataDirectory.open(dir, { files });
  try {
    if (directory.identity !== undefined) {
      throw new AgentError(
        'not-this-node',
        `${dir} belongs to node "${directory.identity.nodeId}": use a new directory`,
      );
    }
    const clusterId = isRehearsal ? rehearsalId(newId(random)) : newId(random);
    const storageId = newId(random);
    const identity = { clusterId, clusterName, nodeId, storageId, state: 'whole', protocol: peerProtocol.max } as const;
    const replicas = new RestoredReplicas(identity, { ...components, directory });
    const archive = target && new RestoredArchive(target, clusterId, components);
    let written: Awaited<ReturnType<typeof restoreLogs>>;
    try {
      written = await restoreLogs(source, { replicas, archive }, components);
    } finally {
      await replicas.close();
    }
    if (written === undefined) return undefined;
    const { content, restored } = written;
    const store = { id: systemId, node: nodeId, dir: directory.systemPath, cluster: clusterId, storageId };
    await restoreStore({ ...store, content }, components);
    // Last, so that a node refuses to start on an incomplete directory.
    await directory.save({ ...identity, hasSystem: true });
    return restored;
  } finally {
    await directory.close();
  }
}

/** Writes the records of all logs, and returns the content of the store. */
async function restoreLogs(
  { logs = [], groups = [], ...first }: Omit<RestoreInit, 'dir' | 'nodeId' | 'clusterName' | 'archive'>,
  { replicas, archive }: { readonly replicas: RestoredReplicas; readonly archive: RestoredArchive | undefined },
  { clock, random }: Components,
): Promise<{ readonly content: StoreContent; readonly restored: RestoredDirectory } | undefined> {
  const consumers = new RestoredGroups(groups);
  const { cursors } = consumers;
  const observed = (
    name: string,
    { batches, compacted, emptyAt, isClosed = false, mayLackResults }: RecordsToRestore,
  ): RecordsToRestore => {
    const observing = cursors.observe({ name, mayLackResults }, batches);
    return { batches: observing, compacted, isClosed, ...(emptyAt && { emptyAt }) };
  };
  const firstEnd = await replicas.addDefault(observed(defaultLog, first));
  if (firstEnd === undefined) return undefined;
  const idOf = newIds(random);
  const others = new Map<string, RestoredLog>();
  consumers.add({ id: defaultLog, newId: defaultLog, name: defaultLog, nextOffset: firstEnd.nextOffset });
  for await (const log of logs) {
    const { id, name, stream, partitionOf, generationEnds = [], deadLettersOf } = log;
    const created = createdLog(archive ? log : withoutArchive(log), idOf, random);
    const end = await replicas.add(created, {
      ...observed(name, log),
      archive: archive?.add(created.id, log.settings),
    });
    const nextOffset = end?.nextOffset ?? stream?.fork?.offset ?? 0;
    if (partitionOf !== undefined) {
      const whole = archive ? partitionOf : withoutArchive(partitionOf);
      replicas.partitions.add({ ...whole, id: idOf(whole.id) }, { name, generationEnds, nextOffset });
    }
    consumers.add({ id, newId: idOf(id), name, nextOffset, source: end && deadLettersOf });
    if (end !== undefined) others.set(name, endOf(end));
  }
  const catalog = await replicas.finish();
  const claims = (await archive?.finish()) ?? [];
  // After the logs: a group reads logs that are newer from their start.
  const content = [...catalog.content, ...claims, ...consumers.content(clock.wallMs())];
  return { content, restored: { ...endOf(firstEnd), others, warnings: [...catalog.warnings, ...cursors.warnings] } };
}

/**
 * The new ids of logs, by their former ones. A restored log may get other records at offsets that
 * the former log had, too.
 */
function newIds(random: Random): (former: string) => string {
  const ids = new Map<string, string>([[defaultLog, defaultLog]]);
  return (former) => {
    // The log may be restored later.
    if (!ids.has(former)) ids.set(former, newId(random));
    return ids.get(former)!;
  };
}

function createdLog(
  { id, name, settings, createdMs, stream, deadLettersOf }: LogToRestore,
  idOf: (former: string) => string,
  random: Random,
): CatalogLog {
  const fork = stream?.fork && { ...stream.fork, source: idOf(stream.fork.source) };
  return {
    ...{ id: idOf(id), name, group: newId(random), settings, state: 'created', createdMs },
    ...(stream && { stream: { ...stream, ...(fork && { fork }) } }),
    ...(deadLettersOf && { deadLettersOf: idOf(deadLettersOf) }),
  };
}

function endOf({ nextOffset, term, appendTime }: LogPosition): RestoredLog {
  return { nextOffset, lastTerm: term, lastAppendTimeMs: appendTime };
}
