import type { CatalogReplica } from '@commitlog/catalog';
import {
  decodeLog,
  decodePartitioned,
  decodeReplica,
  partitionedPrefixes,
  prefixes,
} from '@commitlog/catalog/internal';
import type { Identity } from '@commitlog/cluster';
import { setAsidePath } from '@commitlog/cluster/internal';
import { CursorScan, decodeGroup, type GroupToRestore, groupKeys, parseGroupKey } from '@commitlog/groups/internal';
import { type KeyValue, readStoredState, type StoredState } from '@commitlog/kv';
import { LogError } from '@commitlog/log';
import type { Clock, Files } from '@commitlog/runtime';
import { type SettledLogs, settled } from './stored-partitions.js';

/** The data directory of a node that is not running. */
export interface StoredNode {
  readonly dir: string;
  readonly identity: Identity;
  /** Names in its `set-aside/` of replicas to use instead of all others of their groups. */
  readonly preferred?: readonly string[];
}

/** The store of the system group, as one node has it. */
export interface StoredCatalog extends SettledLogs {
  /** By id. */
  readonly replicas: ReadonlyMap<string, CatalogReplica>;
  readonly groups: readonly GroupToRestore[];
}

export interface StoredCatalogs {
  /** The newest first. */
  readonly catalogs: readonly StoredCatalog[];
  /** Why some nodes' catalogs cannot be read at all. */
  readonly unreadable: readonly Error[];
  /** Damage that hides changes which no other catalog has. */
  readonly damage: Error | undefined;
}

/** Reads the catalog of each node that has one. */
export async function readCatalogs(
  nodes: readonly StoredNode[],
  components: { readonly files: Files; readonly clock: Clock },
): Promise<StoredCatalogs> {
  const states: StoredState[] = [];
  const unreadable: Error[] = [];
  for (const store of storesOf(nodes)) {
    try {
      states.push(await readStoredState(store, components));
    } catch (error) {
      // The store reports a damaged snapshot as a TypeError.
      if (!(isDamage(error) || error instanceof TypeError)) throw error;
      unreadable.push(error);
    }
  }
  const [newest] = states.sort((one, other) => compareEntries(other.applied, one.applied));
  const damage =
    newest === undefined ? unreadable[0] : states.find(({ last }) => compareEntries(last, newest.applied) > 0)?.damage;
  return { catalogs: states.map(({ keys }) => catalogOf(keys)), unreadable, damage };
}

function storesOf(nodes: readonly StoredNode[]): readonly { dir: string; cluster: string }[] {
  const named = nodes.flatMap(({ dir, identity, preferred = [] }) =>
    preferred
      .filter((name) => name.startsWith('system-'))
      .map((name) => ({ dir: `${setAsidePath({ path: dir })}/${name}`, cluster: identity.clusterId })),
  );
  if (named.length > 0) return named;
  return nodes
    .filter(({ identity }) => identity.hasSystem)
    .map(({ dir, identity }) => ({ dir: `${dir}/system`, cluster: identity.clusterId }));
}

/** Positive if a log that ends with the first entry is more up to date (Raft paper, §5.4.1). */
export function compareEntries(one: StoredState['last'], other: StoredState['last']): number {
  return one.term - other.term || one.index - other.index;
}

/** Whether the files of a replica are damaged or missing, and not only locked or forbidden. */
export function isDamage(error: unknown): error is LogError {
  return error instanceof LogError && ['corrupt', 'damaged', 'wrong-directory', 'io'].includes(error.code);
}

function catalogOf(entries: readonly KeyValue[]): StoredCatalog {
  const under = (prefix: string): readonly KeyValue[] => entries.filter(({ key }) => key.startsWith(prefix));
  const [logs, replicas] = [under(prefixes.logs).map(decodeLog), under(prefixes.replicas).map(decodeReplica)];
  return {
    ...settled(logs, under(partitionedPrefixes.logs).map(decodePartitioned)),
    replicas: new Map(replicas.map((replica) => [replica.id, replica])),
    groups: groupsIn(under(groupKeys.prefix)),
  };
}

function groupsIn(entries: readonly KeyValue[]): readonly GroupToRestore[] {
  type ByLog = Record<'cursors' | 'resetEpochs' | 'replayEnds', Map<string, number>> & {
    outputs: Map<string, string>;
    metadata: Map<string, string>;
    takesReplays: Map<string, boolean>;
    restoredResults: Map<string, Readonly<Record<number, number>>>;
  };
  const groups = new Map<string, GroupToRestore & ByLog>();
  // The key of a group comes before those of its cursors.
  const scan = new CursorScan();
  for (const entry of entries) {
    const { kind, group: name } = parseGroupKey(entry.key);
    if (kind === 'group') {
      const { createdMs, subscriptions, kafkaUsedMs } = decodeGroup(entry);
      groups.set(name, {
        name,
        createdMs,
        subscriptions,
        expires: kafkaUsedMs !== undefined,
        metadata: new Map(),
        cursors: new Map(),
        resetEpochs: new Map(),
        outputs: new Map(),
        takesReplays: new Map(),
        replayEnds: new Map(),
        restoredResults: new Map(),
      });
    }
    const found = scan.next(entry);
    if (found === undefined) continue;
    groups.get(name)?.cursors.set(found.log, found.stored.cursor);
    groups.get(name)?.resetEpochs.set(found.log, found.stored.resetEpoch);
    if (found.stored.metadata) groups.get(name)?.metadata.set(found.log, found.stored.metadata);
    if (found.stored.takesReplays) groups.get(name)?.takesReplays.set(found.log, true);
    for (const [log, end] of Object.entries(found.stored.replayEnds ?? {})) groups.get(name)?.replayEnds.set(log, end);
    if (found.stored.restoredResults) groups.get(name)?.restoredResults.set(found.log, found.stored.restoredResults);
    if (found.stored.outputLog !== undefined) groups.get(name)?.outputs.set(found.log, found.stored.outputLog);
  }
  return [...groups.values()];
}
