import type { Commitlog } from '@commitlog/client';
import { untilAborted } from '@commitlog/runtime';
import { requireDistinct } from '../backup-check.js';
import { type BackupContents, listName } from '../backup-contents.js';
import type { OpenBackup } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { copyCut } from './cut-copy.js';
import type { Failure } from './listed-logs.js';
import { requireOwnBackup } from './log-identity.js';
import type { UpdatedLog } from './log-update.js';
import { contentsAfter } from './new-contents.js';
import { type KeptPoint, publishPoint } from './new-point.js';
import { gapsOf, type Removals, removalWarnings, vanishedOf } from './removals.js';
import { lossesOf } from './rollback.js';
import type { RunOptions } from './run-options.js';

export interface ClusterUpdate extends Pick<BackupContents, 'only'>, Removals {
  /** That of the new restore point. */
  readonly timeMs: number;
  /** The names of the vanished logs whose last copy the run has removed. */
  readonly removedLogs?: readonly string[];
  /** Whether the point lacks any log, group or record that the cluster has. */
  readonly isIncomplete: boolean;
  /** Whether the point is the cluster at one instant. */
  readonly isCut: boolean;
  /** False until the upgrade of the cluster is final. */
  readonly takesCuts: boolean;
  /** Whether the cluster has logs or groups that the client may not see. */
  readonly hidden: { readonly logs: boolean; readonly groups: boolean };
  readonly logs: readonly UpdatedLog[];
  /** Number of consumer groups. */
  readonly groups: number;
  /** The logs that could not be read. Their earlier records stay in the backup. */
  readonly failures: readonly Failure[];
  /** The groups that the client may no longer read. Their earlier cursors stay in the backup. */
  readonly groupFailures: readonly Failure[];
  /** Names of the forks whose source the client may not read. They have only their own records. */
  readonly partialForks: readonly string[];
  /** Directories that may have values which their compacted log has erased since. */
  readonly earlierCopies: readonly { readonly log: string; readonly path: string }[];
}

/**
 * Adds the new records of all logs to the backup of a cluster. The first run creates it.
 *
 * @throws CommitlogError if the cluster does not answer; BrokenOff if the backup belongs to
 *   another cluster; BackupError `wrong-file` if two logs share a directory
 */
export async function updateBackup(
  { place, change }: OpenBackup,
  client: Commitlog,
  options: RunOptions,
): Promise<ClusterUpdate> {
  const { signal, onWarning } = options;
  const askCluster = (): Promise<string> => untilAborted(client.clusterId(), signal);
  const clusterId = await askCluster();
  const before = await openContents({ place, change }, clusterId, options);
  const copied = await copyCut({ before, clusterId }, options, { client, place, change, askCluster });
  const found = await untilAborted(contentsAfter({ before, clusterId, copied }, client, signal), signal);
  const { after, known, failures, groupFailures, warnings } = found;
  warnings.forEach(onWarning);
  requireDistinct(place.name, after.logs);
  const { state, entries, outcomes, orphans } = copied;
  // No point will list them, so `--erase` could not find them by their names.
  for (const copy of orphans) await change.remove(copy);
  const logs = [...outcomes.values()].flatMap(({ updated }) => updated ?? []);
  const removals: Removals = {
    losses: lossesOf(before, after, entries),
    gaps: gapsOf(logs, entries),
    // Otherwise the losses name them.
    vanished: after.clusterId === before.clusterId ? vanishedOf(before, after, entries) : [],
  };
  // No later run finds them again, and this one may fail after its publication.
  const onKept = (last: KeptPoint): void => removalWarnings(removals, last).forEach(onWarning);
  const point = await publishPoint({ before, after }, { place, change }, { ...options, onKept });
  const partialForks = logs.filter(({ entry: { fork }, firstOffset }) => {
    // A fork whose own first records were trimmed no longer has those of its source.
    return fork !== undefined && !known.has(fork.source) && fork.offset > 0 && firstOffset <= fork.offset;
  });
  return {
    ...point,
    ...removals,
    isIncomplete: after.isIncomplete === true,
    isCut: after.isCut === true,
    takesCuts: state.cutId !== undefined,
    hidden: state.hidden,
    only: before.only,
    logs,
    groups: state.groups.length,
    failures,
    groupFailures,
    partialForks: partialForks.map(({ entry }) => entry.name),
  };
}

/** The list of the last run. A repair replaces a damaged one. */
async function openContents(
  { place, change }: OpenBackup,
  clusterId: string,
  { repairs, only, onWarning }: RunOptions,
): Promise<BackupContents> {
  const dir = place.name;
  const found = await place.contents();
  if (found !== undefined) requireOwnBackup(dir, found.clusterId, clusterId);
  const damage = found?.damage;
  if (damage !== undefined) {
    const path = damage.path!;
    if (!repairs) throw new BackupError('wrong-file', `${damage.message}: add --repair to replace it`, { path });
    onWarning(`the list of logs is written again. The damaged one is ${await change.setAside(listName)}`);
  }
  const isNew = found === undefined || (damage !== undefined && found.logs.length === 0);
  const contents = isNew ? { clusterId: found ? undefined : clusterId, logs: [], groups: [], only } : found;
  if (only !== undefined && contents.only !== only) {
    const what = contents.only === undefined ? 'all logs' : `"${contents.only}"`;
    throw new BackupError(
      'wrong-file',
      `${dir} is the backup of ${what}: leave out --log, or name an empty directory or prefix`,
      { path: dir },
    );
  }
  // A run repairs duplicate ids and names, but cannot separate the records of two logs.
  requireDistinct(dir, contents.logs, ['directory']);
  // From now on, this is the backup of a cluster, also if this run is interrupted.
  if (found === undefined || damage !== undefined) await change.begin(contents);
  return contents;
}
