import { basename, dirname } from 'node:path';
import type { ListedLog, StoredCopies, StoredNode } from '@commitlog/agent';
import type { BackupComponents } from '../components.js';
import { BackupError } from '../errors.js';
import { unreadable } from '../files.js';
import { historyOfReplica } from '../history-parts.js';
import { dataIn, entriesIn } from '../log-copy.js';
import { type SourceArchive, withArchive } from './archived-copy.js';
import type { FoundCluster, FoundRecords } from './found-cluster.js';

type Components = Pick<BackupComponents, 'files' | 'clock'>;

/** The data directory that has set this replica aside; `undefined` for any other path. */
export function ownerOfSetAside(path: string): string | undefined {
  const isReplica = basename(dirname(path)) === 'set-aside' && /^(replica|default|system)-/.test(basename(path));
  return isReplica ? dirname(dirname(path)) : undefined;
}

/**
 * Reads the data directories of stopped nodes. A replica in `set-aside/` stands for its node, with
 * that replica in place of the present one.
 *
 * @throws BackupError `wrong-file` unless they belong to one cluster, `unreadable-file`; LogError
 */
export async function clusterInNodes(
  paths: readonly string[],
  components: Components,
  bucket?: SourceArchive,
): Promise<FoundCluster> {
  // Loaded on demand, because it contains a whole server.
  const { AgentError, readIdentity, readStoredNodes } = await import('@commitlog/agent');
  const nodes: StoredNode[] = [];
  const dirs = [...new Set(paths.map((path) => ownerOfSetAside(path) ?? path))];
  for (const dir of dirs) {
    const identity = await readIdentity(dir, components).catch((cause: unknown) => {
      if (cause instanceof AgentError) throw new BackupError('wrong-file', cause.message, { path: dir, cause });
      throw unreadable(cause, dir);
    });
    if (identity === undefined) {
      throw new BackupError(
        'wrong-file',
        `${dir} has no file IDENTITY: name a whole data directory, or a replica in its set-aside/`,
        { path: dir },
      );
    }
    const preferred = paths.filter((path) => ownerOfSetAside(path) === dir).map((path) => basename(path));
    nodes.push({ dir, identity, preferred });
  }
  const { clusterId } = nodes[0]!.identity;
  for (const { dir, identity } of nodes) requireSameCluster({ dir: dirs[0]!, clusterId }, { dir, ...identity });
  const found = await readStoredNodes({ nodes, skipsDamage: true }, components);
  const { first, logs, groups, unusedSetAside, unreadableCatalogs, catalogDamage, journalDamage = [] } = found;
  const recordsOf = ({ id: logId, name }: Pick<ListedLog, 'id' | 'name'>, stored: StoredCopies): FoundRecords => ({
    ...stored,
    copies: stored.copies.map((copy) => {
      const { dir, firstOffset, nextOffset, known, isClosed, carried, history, archive, withBlanks } = copy;
      const { openOffsets, undecidedOffset } = copy;
      const entries = entriesIn({ dir, cluster: clusterId }, components);
      const local = {
        ...{ dir, firstOffset, nextOffset, term: known.term, isClosed, openOffsets, undecidedOffset },
        batches: carried?.batches ?? withBlanks?.(dataIn(entries)) ?? dataIn(entries),
        history: history && historyOfReplica(history, entries),
      };
      return archive ? withArchive(local, { ...archive, clusterId, logId }, bucket) : local;
    }),
    mayLackResults: true,
    warnings: warningsOf(name, stored),
  });
  return {
    ...{ clusterId, groups, catalogDamage },
    first: recordsOf({ id: 'default', name: 'default' }, first),
    others: logs.map(({ log, stored }) => ({ log, found: recordsOf(log, stored) })),
    warnings: [
      ...journalDamage,
      ...unreadableCatalogs.map(({ message }) => `a copy of the catalog is not used: ${message}`),
      ...unusedSetAside.map((dir) =>
        paths.includes(dir)
          ? `${dir} has no usable records of a log in the catalog. If set-aside/ has a system-…, name that too`
          : `${dir} is not used. To get its records instead, name it as a source`,
      ),
    ],
  };
}

/** @throws BackupError `wrong-file` */
export function requireSameCluster(
  expected: Pick<FoundCluster, 'clusterId'> & { readonly dir: string },
  { dir, clusterId }: typeof expected,
): void {
  if (clusterId === expected.clusterId) return;
  const found = clusterId === undefined ? 'names no cluster' : `belongs to ${clusterId}`;
  const message = `${expected.dir} belongs to the cluster ${expected.clusterId}, but ${dir} ${found}: name directories of one cluster`;
  throw new BackupError('wrong-file', message, { path: dir });
}

function warningsOf(name: string, { copies: [newest], isOutdated }: StoredCopies): readonly string[] {
  if (newest === undefined) return [];
  const warnings: string[] = [];
  if (isOutdated) {
    warnings.push(
      `only an outdated replica has the log "${name}". It ends at offset ${newest.nextOffset}, and other nodes may have more`,
    );
  }
  if (!newest.isClosed && (newest.isStateLost || newest.isDamaged)) {
    const part = newest.isStateLost ? 'the snapshot' : 'an entry';
    warnings.push(`${part} of the log "${name}" is lost. If the log was closed, close it again`);
  }
  return warnings;
}
