import type { Identity } from '@commitlog/cluster';
import type { GroupToRestore } from '@commitlog/groups';
import { LogError } from '@commitlog/log';
import type { StoredExtent } from '@commitlog/replicated-log';
import type { Clock, Files } from '@commitlog/runtime';
import type { RecordsToRestore } from './restore-data-directory.js';
import { type ListedLog, readStoredNodes, type StoredCopies } from './stored-nodes.js';

/** A log that the catalog of a stopped node lists. */
export interface StoredLog extends ListedLog {
  /**
   * `created`: nothing was appended. `elsewhere`: only other nodes have its records. Otherwise the
   * directory of its records and whether the log is closed, or the records themselves if a carrier
   * stores them. Read the logs one at a time, in the order of the list.
   */
  readonly records: 'created' | 'elsewhere' | OwnRecords | RecordsToRestore;
}

interface OwnRecords extends Pick<StoredExtent, 'isClosed' | 'isStateLost' | 'history' | 'archive' | 'withBlanks'> {
  readonly dir: string;
}

interface Components {
  readonly files: Files;
  readonly clock: Clock;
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
 * Like {@link readStoredNodes}, for one node without damage.
 *
 * @throws LogError, TypeError if the directory is damaged
 */
export async function readStoredCluster(
  dir: string,
  identity: Identity,
  components: Components,
): Promise<StoredCluster> {
  // Only clusters with a catalog have logs that can be closed.
  if (!identity.hasSystem) return { isDefaultClosed: false, logs: [], groups: [] };
  const settings = { nodes: [{ dir, identity }], skipsDamage: false };
  const { first, logs, groups, catalogDamage, journalDamage = [] } = await readStoredNodes(settings, components);
  if (journalDamage.length > 0) throw new LogError('corrupt', `${journalDamage[0]}: use another node`, { path: dir });
  const damage = catalogDamage ?? first.unreadable[0] ?? logs.flatMap(({ stored }) => stored.unreadable)[0];
  if (damage !== undefined) throw damage;
  const { isClosed, isStateLost } = first.copies[0]!;
  return {
    ...{ isDefaultClosed: isClosed, ...(isStateLost && { isDefaultStateLost: isStateLost }), groups },
    logs: logs.map(({ log, stored }) => ({ ...log, records: recordsOf(stored) })),
  };
}

function recordsOf({ copies: [newest], isUnused, isOutdated }: StoredCopies): StoredLog['records'] {
  if (newest === undefined || isOutdated) return isUnused ? 'created' : 'elsewhere';
  const { dir, carried, nextOffset, known, isClosed, isStateLost, history, archive, withBlanks } = newest;
  if (carried === undefined)
    return {
      dir,
      isClosed,
      ...(isStateLost && { isStateLost }),
      ...(history && { history }),
      ...(archive && { archive }),
      ...(withBlanks && { withBlanks }),
    };
  if (nextOffset === 0 && !isClosed) return 'created';
  return { batches: carried.batches, emptyAt: { nextOffset, term: Math.max(known.term, 1) }, isClosed };
}
