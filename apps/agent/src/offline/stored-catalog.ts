import { logsIn } from '@commitlog/catalog';
import type { Identity } from '@commitlog/cluster';
import { setAsidePath } from '@commitlog/cluster';
import { commitsIn, type GroupToRestore, groupsIn, type StoredCommits } from '@commitlog/groups';
import { readStoredState, type StoredState } from '@commitlog/kv';
import { LogError } from '@commitlog/log';
import type { Clock, Files } from '@commitlog/runtime';

/** The data directory of a node that is not running. */
export interface StoredNode {
  readonly dir: string;
  readonly identity: Identity;
  /** Names in its `set-aside/` of replicas to use instead of all others of their groups. */
  readonly preferred?: readonly string[];
}

/** The store of the system group, as one node has it. */
export type StoredCatalog = ReturnType<typeof logsIn> &
  Pick<StoredCommits, 'isCommitted'> & { readonly groups: readonly GroupToRestore[] };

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
  return { catalogs: states.map(catalogOf), unreadable, damage };
}

function catalogOf({ keys }: StoredState): StoredCatalog {
  const { isCommitted, pending } = commitsIn(keys);
  return { ...logsIn(keys), isCommitted, groups: groupsIn(keys, pending) };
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
