import { defaultLog } from '@commitlog/api';
import { type KeyValue, readStoredKeys } from '@commitlog/kv';
import { LogError } from '@commitlog/log';
import { type StoredCarriedLog, StoredCarrier, type StoredCopy, storedCopy } from '@commitlog/replicated-log';
import { type Clock, type Files, hasErrorCode } from '@commitlog/runtime';
import { CursorScan, decodeGroup, groupKeys, parseGroupKey } from '../groups/group-records.js';
import type { GroupToRestore } from '../groups/restored-cursors.js';
import { decodeLog, decodeReplica, prefixes } from '../logs/catalog-records.js';
import type { CatalogLog, CatalogReplica } from '../logs/catalog-types.js';
import type { Identity } from './data-directory.js';
import type { RecordsToRestore } from './restore-data-directory.js';

/** A log that the catalog of a stopped node lists. */
export interface StoredLog
  extends Pick<CatalogLog, 'id' | 'name' | 'settings' | 'createdMs' | 'stream' | 'deadLettersOf'> {
  /**
   * `created`: nothing was appended. `elsewhere`: only other nodes have its records. Otherwise the
   * directory of its records and whether the log is closed, or the records themselves if a carrier
   * stores them. Read the logs one at a time, in the order of the list.
   */
  readonly records: 'created' | 'elsewhere' | OwnRecords | RecordsToRestore;
}

interface OwnRecords extends Pick<StoredCopy, 'isClosed' | 'isStateLost'> {
  readonly dir: string;
}

interface Components {
  readonly files: Files;
  readonly clock: Clock;
}

/** A replica that has a directory on this node. */
interface LocalReplica extends CatalogReplica {
  readonly dir: string;
  readonly cluster: string;
}

/** What a stopped node knows of its cluster. */
export interface StoredCluster {
  /** Whether `default` is closed. */
  readonly isDefaultClosed: boolean;
  /** Set if the snapshot of `default` is lost. Then `isDefaultClosed` may be wrongly false. */
  readonly isDefaultStateLost?: true;
  /** The logs other than `default`, without carriers. */
  readonly logs: readonly StoredLog[];
  readonly groups: readonly GroupToRestore[];
}

/**
 * Reads the catalog and the consumer groups from the data directory of a node that is not running,
 * also if the cluster has lost its quorum.
 */
export async function readStoredCluster(
  dir: string,
  { clusterId, nodeId, hasSystem = false }: Identity,
  components: Components,
): Promise<StoredCluster> {
  // Only clusters with a catalog have logs that can be closed.
  if (!hasSystem) return { isDefaultClosed: false, logs: [], groups: [] };
  const entries = await readStoredKeys({ dir: `${dir}/system`, cluster: clusterId }, components);
  const replicas = new Map<string, LocalReplica[]>();
  for (const replica of entries.filter(({ key }) => key.startsWith(prefixes.replicas)).map(decodeReplica)) {
    const { log, id, node, state } = replica;
    const path = `${dir}/logs/${id}`;
    if (node !== nodeId || state === 'left' || !(await isThere(`${path}/log`, components.files))) continue;
    replicas.set(log, [{ ...replica, dir: path, cluster: clusterId }, ...(replicas.get(log) ?? [])]);
  }
  const listed = entries
    .filter(({ key }) => key.startsWith(prefixes.logs))
    .map(decodeLog)
    .filter(({ state }) => state === 'created' || state === 'active');
  const carriers = new Map<string, StoredCarrier>();
  const inLostCarriers = new Set<string>();
  for (const { id } of listed.filter(({ isCarrier }) => isCarrier)) {
    // In a replica that is still joining, logs would look empty or shorter than they are.
    const replica = replicas.get(id)?.find(({ isJoining }) => !isJoining);
    const carrier = replica && (await unlessUnfinished(replica, StoredCarrier.read(replica, components)));
    if (carrier?.isStateLost) for (const log of carrier.logs.keys()) inLostCarriers.add(log);
    else if (carrier !== undefined) carriers.set(id, carrier);
  }
  const logs: StoredLog[] = [];
  for (const log of listed.filter(({ isCarrier }) => !isCarrier)) {
    const { id, name, settings, createdMs, stream, deadLettersOf } = log;
    const found = await recordsOf(log, { replicas: replicas.get(id) ?? [], carriers }, components);
    const records = found === 'created' && inLostCarriers.has(id) ? 'elsewhere' : found;
    const optional = { ...(stream && { stream }), ...(deadLettersOf && { deadLettersOf }) };
    logs.push({ id, name, settings, createdMs, ...optional, records });
  }
  const first = await storedCopy({ dir: `${dir}/logs/${defaultLog}`, cluster: clusterId }, components);
  const lost = first.isStateLost && { isDefaultStateLost: first.isStateLost };
  return { isDefaultClosed: first.isClosed, ...lost, logs, groups: groupsIn(entries) };
}

/**
 * Chooses between a log's carrier and its own replicas. The catalog, the carrier and the log's
 * group are replicated independently, so each of them may be behind the others on this node.
 */
async function recordsOf(
  { id, state, carrier: carrierId, founders }: CatalogLog,
  { replicas, carriers }: { readonly replicas: readonly LocalReplica[]; readonly carriers: Map<string, StoredCarrier> },
  components: Components,
): Promise<StoredLog['records']> {
  const carrier =
    carrierId === undefined ? [...carriers.values()].find(({ logs }) => logs.has(id)) : carriers.get(carrierId);
  const carried = carrier?.logs.get(id);
  // The catalog may be older than the log's first append.
  if (carrierId !== undefined || (state === 'created' && carried !== undefined)) {
    if (carrier !== undefined && carried?.stage !== 'released') return carriedRecords(carrier, id);
    // The move has ended after the last change of this catalog, or the carrier is not here.
    return (await movedRecords(replicas, carried, components)) ?? 'elsewhere';
  }
  const hasMoved = founders?.length === 0;
  if (hasMoved) {
    const own = await movedRecords(replicas, carried, components);
    return own ?? (carried?.stage === 'frozen' ? carriedRecords(carrier!, id) : 'elsewhere');
  }
  const [replica] = replicas;
  if (replica === undefined) return state === 'created' ? 'created' : 'elsewhere';
  return ownRecords(replica, await storedCopy(replica, components));
}

function ownRecords({ dir }: LocalReplica, { isClosed, isStateLost }: StoredCopy): OwnRecords {
  return { dir: `${dir}/log`, isClosed, ...(isStateLost && { isStateLost }) };
}

function carriedRecords(carrier: StoredCarrier, id: string): StoredLog['records'] {
  const carried = carrier.logs.get(id);
  if (carried === undefined) return 'created';
  const { nextOffset, term, isClosed, isPartial } = carried;
  if (isPartial) return 'elsewhere';
  const batches = { [Symbol.asyncIterator]: () => carrier.batchesOf(id) };
  return { batches, emptyAt: { nextOffset, term: Math.max(term, 1) }, isClosed };
}

/**
 * Finds a replica with all records that a log had when it left its carrier. `disk` in the catalog
 * does not prove that: a founder that is created after the move begins empty.
 *
 * @param carried the log in its former carrier, if this node has that
 */
async function movedRecords(
  replicas: readonly LocalReplica[],
  carried: StoredCarriedLog | undefined,
  components: Components,
): Promise<OwnRecords | undefined> {
  // The end of an open log is not final: this node has not seen the log's last batches.
  const finalOffset = carried === undefined || carried.stage === 'open' ? 0 : carried.nextOffset;
  for (const replica of replicas) {
    const copy = await unlessUnfinished(replica, storedCopy(replica, components));
    if (copy === undefined) continue;
    const isComplete = finalOffset > 0 ? copy.nextOffset >= finalOffset : !copy.isPartial;
    if (isComplete) return ownRecords(replica, copy);
  }
  return undefined;
}

/** Returns `undefined` if a replica is unreadable because the node stopped while creating it. */
async function unlessUnfinished<T>({ disk }: LocalReplica, reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    const isInvalid = error instanceof LogError && ['corrupt', 'wrong-directory'].includes(error.code);
    if (disk === undefined && isInvalid) return undefined;
    throw error;
  }
}

function groupsIn(entries: readonly KeyValue[]): readonly GroupToRestore[] {
  const groups = new Map<string, { readonly createdMs: number; readonly cursors: Map<string, number> }>();
  // The key of a group comes before those of its cursors.
  const scan = new CursorScan();
  for (const entry of entries.filter(({ key }) => key.startsWith(groupKeys.prefix))) {
    const { kind, group } = parseGroupKey(entry.key);
    if (kind === 'group') groups.set(group, { createdMs: decodeGroup(entry).createdMs, cursors: new Map() });
    const found = scan.next(entry);
    if (found !== undefined) groups.get(group)?.cursors.set(found.log, found.stored.cursor);
  }
  return [...groups].map(([name, group]) => ({ name, ...group }));
}

async function isThere(directory: string, files: Files): Promise<boolean> {
  try {
    return (await files.list(directory)).length > 0;
  } catch (error) {
    if (hasErrorCode(error, 'ENOENT')) return false;
    throw error;
  }
}
