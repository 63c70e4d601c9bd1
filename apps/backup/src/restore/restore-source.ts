import { scheduleTargetOf } from '@commitlog/api';
import type { BackupPlace } from '../backup-place.js';
import type { BackupComponents } from '../components.js';
import { BackupError } from '../errors.js';
import { unreadable } from '../files.js';
import type { LogCopy } from '../log-copy.js';
import { isDataDirectory, logDirectoryIn } from '../log-directory.js';
import { isSchedule } from '../schedule-logs.js';
import type { SourceArchive } from './archived-copy.js';
import { clusterInBackup, type FoundBackup, type Selection } from './backup-source.js';
import type { FoundCluster, FoundRecords } from './found-cluster.js';
import { clusterInNodes, ownerOfSetAside, requireSameCluster } from './node-source.js';
import { selected } from './restore-selection.js';

type Components = Pick<BackupComponents, 'files' | 'clock'>;

/** What a new cluster is created from. */
export interface RestoreSource extends FoundBackup {
  /** Number of data directories. */
  readonly nodes: number;
}

/**
 * Finds the logs in a backup, in the data directories of stopped nodes, or in both.
 *
 * @throws BackupError `usage`, `wrong-file`, `unreadable-file`; LogError
 */
export async function sourceIn(
  places: readonly BackupPlace[],
  components: Components,
  { archive, ...selection }: Selection & { readonly archive?: SourceArchive | undefined } = {},
): Promise<RestoreSource> {
  const nodeDirs: string[] = [];
  const backups: BackupPlace[] = [];
  for (const [dir, place] of new Map(places.map((each) => [each.name, each]))) {
    if (place.isLocal && (await isNode(dir, components))) nodeDirs.push(dir);
    else backups.push(place);
  }
  const [place, second] = backups;
  if (second !== undefined) {
    // A mistyped path is the more likely mistake.
    for (const each of backups) if ((await each.kind()) === 'empty') throw each.noBackupError();
    const message = `expected at most one backup, found ${place!.name} and ${second.name}: name the newer one`;
    throw new BackupError('usage', message);
  }
  if (nodeDirs.length === 0) {
    if (place === undefined) throw new BackupError('usage', 'expected a backup or a data directory, found no source');
    return { ...(await clusterInBackup(place, selection)), nodes: 0 };
  }
  if (selection.atMs !== undefined || selection.allRecords) {
    const message = `${nodeDirs[0]} is the data directory of a node: --at and --all-records need a backup as the only source`;
    throw new BackupError('usage', message);
  }
  const backup = place && { ...(await clusterInBackup(place)), dir: place.name };
  const inNodes = await clusterInNodes(nodeDirs, components, archive);
  if (backup !== undefined) requireSameCluster({ ...inNodes, dir: nodeDirs[0]! }, backup);
  const cluster = backup === undefined ? inNodes : withBackup(inNodes, backup);
  const nodes = new Set(nodeDirs.map((dir) => ownerOfSetAside(dir) ?? dir)).size;
  return { ...(selection.logs === undefined ? cluster : selected(cluster, selection.logs)), nodes };
}

async function isNode(dir: string, components: Components): Promise<boolean> {
  const names = await components.files.list(dir).catch((error: unknown) => {
    throw unreadable(error, dir);
  });
  if (ownerOfSetAside(dir) !== undefined) return true;
  if (names.includes('BACKUP.json')) return false;
  return names.includes('IDENTITY') || isDataDirectory(dir, await logDirectoryIn(dir, components));
}

/** The nodes' catalog decides which logs exist. The backup is one more copy of each. */
function withBackup(cluster: FoundCluster, backup: FoundCluster): FoundCluster {
  const backedUp = new Map(backup.others.map(({ log, found }) => [log.id, found]));
  const ids = new Set(cluster.others.map(({ log }) => log.id));
  const names = new Set(cluster.others.map(({ log }) => (log.partitionOf ?? log).name)).add('default');
  const leftOut = backup.others
    // The warning for a log includes its schedule.
    .filter(({ log }) => !ids.has(log.id) && (!isSchedule(log) || names.has(scheduleTargetOf(log.name)!)))
    .map(
      ({ log }) =>
        `the log "${log.name}" of the backup is left out: it was deleted, or is newer than the nodes' catalog`,
    );
  // One decision for all logs, because a transaction that was undecided at the cut spans several.
  const areNodesLater =
    isLater(cluster.first, backup.first) &&
    cluster.others.every(({ log, found }) => isLater(found, backedUp.get(log.id)));
  const both = (inNodes: FoundRecords, inBackup: FoundRecords = { copies: [] }): FoundRecords =>
    combined(inNodes, {
      ...inBackup,
      copies: inBackup.copies.map((copy) => (areNodesLater && copy.committed) || copy),
    });
  return {
    ...cluster,
    first: both(cluster.first, backup.first),
    others: cluster.others.map(({ log, found }) => ({ log, found: both(found, backedUp.get(log.id)) })),
    warnings: [
      ...(cluster.warnings ?? []),
      ...leftOut,
      ...(backup.catalogDamage ? [backup.catalogDamage.message] : []),
    ],
  };
}

/** False if a replica ends before the cut, or before the commit of a transaction that it blanks. */
function isLater({ copies: [replica] }: FoundRecords, inBackup: FoundRecords | undefined): boolean {
  const copy = inBackup?.copies[0];
  if (replica === undefined || copy === undefined) return true;
  const isOpen = replica.openOffsets?.some((offset) => offset < copy.nextOffset);
  return !isNewer(copy, replica) && !(isOpen && copy.committed !== undefined);
}

/** A backup has no indexes of Raft. Within a term, offsets have the same order. */
function isNewer(copy: LogCopy, replica: LogCopy): boolean {
  // The term of a backup without records is only an upper bound.
  const laterTerms = copy.firstOffset === copy.nextOffset ? 0 : copy.term - replica.term;
  return (laterTerms || copy.nextOffset - replica.nextOffset) > 0;
}

function combined(inNodes: FoundRecords, inBackup: FoundRecords): FoundRecords {
  const [[replica], [copy]] = [inNodes.copies, inBackup.copies];
  const found = { ...inNodes, unreadable: [...(inNodes.unreadable ?? []), ...(inBackup.unreadable ?? [])] };
  if (copy === undefined) return found;
  if (replica !== undefined && !isNewer(copy, replica)) {
    return { ...found, copies: [...inNodes.copies, { ...copy, isBackup: true }] };
  }
  const isEndLost = inNodes.isEndLost === true || inBackup.isEndLost === true;
  return { ...found, copies: [copy, ...inNodes.copies], isEndLost, warnings: inBackup.warnings ?? [] };
}
