import { defaultLog } from '@commitlog/api';
import type { CatalogLog, PartitionedLog } from '@commitlog/catalog';
import { logOfSetAside, readNodeJournal, setAsidePath } from '@commitlog/cluster';
import type { GroupToRestore } from '@commitlog/groups';
import { LogError } from '@commitlog/log';
import { StoredCarrier, storedExtent } from '@commitlog/replicated-log';
import { type Clock, type Files, hasErrorCode, LockedError } from '@commitlog/runtime';
import { type CopyChoice, chooseCopies, type ReplicaCopy } from './copy-choice.js';
import { isDamage, readCatalogs, type StoredCatalog, type StoredNode } from './stored-catalog.js';

/** What stopped nodes have of a log's records. */
export interface StoredCopies extends CopyChoice {
  /**
   * Whether nothing was appended to the log. Otherwise only other nodes have a log without copies.
   */
  readonly isUnused: boolean;
  /** Why further replicas cannot be read. */
  readonly unreadable: readonly Error[];
}

/** What a restore keeps of a log's entry in the catalog. */
export type ListedLog = Pick<CatalogLog, 'id' | 'name' | 'settings' | 'createdMs' | 'stream' | 'deadLettersOf'> & {
  readonly partitionOf?: PartitionedLog;
  readonly generationEnds?: readonly number[] | undefined;
};

/** What stopped nodes know of their cluster. */
export interface StoredNodes {
  /** The log `default`. */
  readonly first: StoredCopies;
  /** The other logs of the newest catalog, without carriers, in the order of their ids. */
  readonly logs: readonly { readonly log: ListedLog; readonly stored: StoredCopies }[];
  readonly groups: readonly GroupToRestore[];
  /** The replicas in `set-aside/` from which no log is taken. */
  readonly unusedSetAside: readonly string[];
  /** Why some nodes' catalogs cannot be read at all. */
  readonly unreadableCatalogs: readonly Error[];
  /** Damage that hides the last changes of the catalog. */
  readonly catalogDamage: Error | undefined;
  /** Damage of journals, because of which a node may lack the last records of any log. */
  readonly journalDamage?: readonly string[];
}

export interface StoredNodesSettings {
  /** Nodes of one cluster. */
  readonly nodes: readonly StoredNode[];
  /** Whether copies leave out damaged batches. Otherwise reading them fails. */
  readonly skipsDamage: boolean;
}

interface Components {
  readonly files: Files;
  readonly clock: Clock;
}

type SoughtLog = Pick<CatalogLog, 'id' | 'state' | 'carrier' | 'founders'> & Partial<Pick<CatalogLog, 'settings'>>;

/** The directory of a replica. */
interface FoundReplica extends Pick<ReplicaCopy, 'standing'> {
  readonly dir: string;
  readonly cluster: string;
  /** Whether the node may have stopped while it created the directory. */
  readonly mayBeUnfinished: boolean;
  readonly isSetAside?: true;
}

/** The replicas of one log or carrier. */
interface OpenedReplicas<T> {
  readonly opened: readonly (FoundReplica & { readonly content: T })[];
  readonly unreadable: readonly Error[];
}

/**
 * Finds the copies of all logs in the data directories of nodes that are not running, also if their
 * cluster has lost its quorum. The newest catalog decides which logs exist, and which of their open
 * transactions are committed.
 *
 * @throws LogError if a directory is in use, or cannot be written
 */
export async function readStoredNodes(
  { nodes, skipsDamage }: StoredNodesSettings,
  components: Components,
): Promise<StoredNodes> {
  const journalDamage = await replayJournals(nodes, components);
  const { catalogs, unreadable: unreadableCatalogs, damage: catalogDamage } = await readCatalogs(nodes, components);
  const all = [...(catalogs[0]?.logs.values() ?? [])];
  const replicas = await findReplicas(nodes, catalogs, components.files);
  const setAside = [...replicas.values()].flat().filter(({ isSetAside }) => isSetAside);
  const preferred = new Set(setAside.filter(({ standing }) => standing === 'member').map(({ dir }) => `${dir}/log`));
  const salvage = skipsDamage ? { ids: all.filter(({ isCarrier }) => !isCarrier).map(({ id }) => id) } : undefined;
  const isCommitted = catalogs[0]?.isCommitted;
  const carriers = new Map<string, OpenedReplicas<StoredCarrier>>();
  for (const { id } of all.filter(({ isCarrier }) => isCarrier)) {
    carriers.set(
      id,
      await openEach(replicas.get(id), (member) => StoredCarrier.read({ ...member, salvage, isCommitted }, components)),
    );
  }
  const copiesOf = async (log: SoughtLog): Promise<StoredCopies> => {
    const isCompacted = log.settings?.compaction !== undefined;
    const own = await openEach(replicas.get(log.id), (member) =>
      storedExtent({ ...member, isCompacted, isCommitted, salvage: salvage && { ids: [] } }, components),
    );
    const found = [
      ...own.opened.map(({ dir, standing, content }) => ({ ...content, dir: `${dir}/log`, standing })),
      ...carriedCopies(log, carriers),
    ];
    const unreadable = [...own.unreadable, ...(carriers.get(log.carrier ?? '')?.unreadable ?? [])];
    // Its history may differ from that of the other copies, so they must not fill its gaps.
    const wanted = found.filter((copy) => preferred.has(copy.dir) && copy.nextOffset > copy.firstOffset);
    const others = found.filter(({ dir }) => !preferred.has(dir));
    const named = chooseCopies({}, wanted);
    const choice = named.copies.length > 0 ? named : chooseCopies(log, others);
    return { ...choice, isUnused: log.state === 'created' && found.length === 0, unreadable };
  };
  const logs: StoredNodes['logs'][number][] = [];
  for (const log of all.filter(({ isCarrier, state }) => !isCarrier && (state === 'created' || state === 'active'))) {
    const { id, name, settings, createdMs, stream, deadLettersOf } = log;
    const partitionOf = log.partition && catalogs[0]!.partitioned.get(log.partition.of);
    const optional = {
      ...(stream && { stream }),
      ...(partitionOf && { partitionOf, generationEnds: log.partition?.generationEnds }),
      ...(deadLettersOf && { deadLettersOf }),
    };
    logs.push({ log: { id, name, settings, createdMs, ...optional }, stored: await copiesOf(log) });
  }
  const first = await copiesOf({ id: defaultLog, state: 'active' });
  const used = new Set([first, ...logs.map(({ stored }) => stored)].map(({ copies }) => copies[0]?.dir));
  const unusedSetAside = setAside.map(({ dir }) => dir).filter((dir) => !used.has(`${dir}/log`));
  const groups = catalogs[0]?.groups ?? [];
  return { first, logs, unusedSetAside, groups, unreadableCatalogs, catalogDamage, journalDamage };
}

/** Each journal stays, so that its node still notices damage. @returns that damage */
async function replayJournals(nodes: readonly StoredNode[], components: Components): Promise<readonly string[]> {
  const damage: string[] = [];
  for (const { dir, identity } of nodes) {
    // A node that is starting has not locked its logs yet, but may be replaying.
    if (identity.hasJournal) await components.files.requireUnlocked?.(dir).catch(inUse(dir));
    try {
      const { journal, loss } = await readNodeJournal(dir, components);
      await journal.replay();
      if (loss !== undefined) damage.push(loss);
    } catch (error) {
      // Other nodes may have intact copies.
      if (!(error instanceof LogError && ['io', 'fenced'].includes(error.code))) throw error;
      damage.push(`the journal of ${dir} cannot be replayed, so any log may lack its last records: ${error.message}`);
    }
  }
  return damage;
}

function inUse(path: string): (cause: unknown) => never {
  return (cause) => {
    throw cause instanceof LockedError ? new LogError('locked', cause.message, { path, cause }) : cause;
  };
}

/** Searches all carriers, because the catalog may be older than the log's first append. */
function carriedCopies(
  { id, carrier }: Pick<CatalogLog, 'id' | 'carrier'>,
  carriers: ReadonlyMap<string, OpenedReplicas<StoredCarrier>>,
): readonly ReplicaCopy[] {
  return [...carriers]
    .flatMap(([each, { opened }]) => opened.filter(({ content }) => each === carrier || content.logs.has(id)))
    .map(({ dir, standing, content }) => {
      const batches = { [Symbol.asyncIterator]: () => content.batchesOf(id) };
      const carried = { stage: content.logs.get(id)?.stage ?? 'open', batches };
      return { ...content.extentOf(id), dir: `${dir}/log`, standing, carried };
    });
}

/** @returns the directories that any catalog knows or that are set aside, by the id of their log */
async function findReplicas(
  nodes: readonly StoredNode[],
  catalogs: readonly StoredCatalog[],
  files: Files,
): Promise<ReadonlyMap<string, readonly FoundReplica[]>> {
  const found = new Map<string, FoundReplica[]>();
  const add = (log: string, replica: FoundReplica): void => void found.set(log, [...(found.get(log) ?? []), replica]);
  const logOfFenced = new Map<string, string>();
  for (const { id, fenced = [] } of catalogs[0]?.logs.values() ?? []) {
    for (const replica of fenced) logOfFenced.set(replica, id);
  }
  for (const { dir: root, identity, preferred } of nodes) {
    const cluster = identity.clusterId;
    add(defaultLog, { dir: `${root}/logs/${defaultLog}`, cluster, standing: 'member', mayBeUnfinished: false });
    const aside = setAsidePath({ path: root });
    for (const name of await namesIn(aside, files)) {
      const log = logOfSetAside(name);
      const standing = preferred?.includes(name) ? 'member' : 'former';
      // Every node has `default`, and one that was set aside is usually damaged.
      if (log === undefined || (log === defaultLog && standing === 'former')) continue;
      add(log, { dir: `${aside}/${name}`, cluster, standing, mayBeUnfinished: false, isSetAside: true });
    }
    for (const id of await namesIn(`${root}/logs`, files)) {
      const replica = catalogs.find(({ replicas }) => replicas.has(id))?.replicas.get(id);
      const dir = `${root}/logs/${id}`;
      const log = replica?.log ?? logOfFenced.get(id);
      if (log === undefined || (await namesIn(`${dir}/log`, files)).length === 0) continue;
      add(log, {
        dir,
        cluster,
        standing: standingOf(id, catalogs),
        mayBeUnfinished: replica?.disk === undefined,
      });
    }
  }
  return found;
}

/** @param catalogs the newest first */
function standingOf(replica: string, catalogs: readonly StoredCatalog[]): ReplicaCopy['standing'] {
  const listing = catalogs.find(({ replicas }) => (replicas.get(replica)?.state ?? 'left') !== 'left');
  if (listing === undefined) return 'former';
  const { log, isJoining } = listing.replicas.get(replica)!;
  if (listing.logs.get(log)?.group !== catalogs[0]?.logs.get(log)?.group) return 'former';
  return listing === catalogs[0] && !isJoining ? 'member' : 'behind';
}

async function openEach<T>(
  replicas: readonly FoundReplica[] | undefined,
  open: (replica: FoundReplica) => Promise<T>,
): Promise<OpenedReplicas<T>> {
  const opened: OpenedReplicas<T>['opened'][number][] = [];
  const unreadable: Error[] = [];
  for (const replica of replicas ?? []) {
    try {
      opened.push({ ...replica, content: await open(replica) });
    } catch (error) {
      if (!isDamage(error)) throw error;
      if (replica.standing === 'member' && !replica.mayBeUnfinished) unreadable.push(error);
    }
  }
  return { opened, unreadable };
}

async function namesIn(directory: string, files: Files): Promise<readonly string[]> {
  try {
    return await files.list(directory);
  } catch (error) {
    if (hasErrorCode(error, 'ENOENT')) return [];
    throw error;
  }
}
