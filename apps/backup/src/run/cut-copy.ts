import { ApiError } from '@commitlog/api';
import type { Commitlog } from '@commitlog/client';
import { untilAborted } from '@commitlog/runtime';
import { type BackedUpLog, type BackupContents, directoriesOf, partsOfName } from '../backup-contents.js';
import { type BackupPlace, copyNamed, directoriesIn, type OpenBackup } from '../backup-place.js';
import { BackupRun } from './backup-run.js';
import { type ClusterState, stateOf } from './cluster-state.js';
import { checkCluster, earlierEntries } from './log-identity.js';
import type { UpdatedLog } from './log-update.js';
import type { Outcome } from './outcome.js';
import type { RunOptions } from './run-options.js';

export interface CopiedCut {
  readonly state: ClusterState;
  /** When the run got it, by the clock of the cluster. */
  readonly timeMs: number;
  /** The entries of the last run, by the id that their log has in the cluster. */
  readonly entries: ReadonlyMap<string, BackedUpLog>;
  readonly outcomes: ReadonlyMap<string, Outcome>;
  /** The copies that the run has begun for logs which were deleted before its end. */
  readonly orphans: readonly string[];
}

interface Components extends OpenBackup {
  readonly client: Commitlog;
  /** Fails if no server answers. */
  readonly askCluster: () => Promise<unknown>;
}

/** Each further cut needs only the records that were appended meanwhile, so it is quicker. */
const cutsMax = 4;

/**
 * Takes a cut, and copies its logs. If a trim, a compaction or a deletion removes records of the
 * cut before they are copied, it takes another one.
 *
 * @param backup.before the list of the last run
 * @throws as `updateBackup` does
 */
export async function copyCut(
  { before, clusterId }: { readonly before: BackupContents; readonly clusterId: string },
  options: RunOptions,
  components: Components,
): Promise<CopiedCut> {
  const { signal, repairs, clockErrorMs } = options;
  const { client, place } = components;
  const isSameCluster = clusterId === before.clusterId;
  const owned = new Set(before.logs.flatMap(directoriesOf));
  const earlier = new Map<string, UpdatedLog>();
  const overtaking = new Set<string>();
  /** The logs of all cuts that had no copy before this run. */
  const newIds = new Set<string>();
  for (let cuts = 1; ; cuts += 1) {
    const state = await untilAborted(stateOf(client, before.only, signal), signal);
    const timeMs = place.clock.wallMs() - clockErrorMs;
    if (before.only !== undefined && state.logs.length === 0) {
      const message = `${place.name} is the backup of "${before.only}", but this client finds no such log`;
      throw new ApiError('LOG_NOT_FOUND', message);
    }
    const entries = earlierEntries(state.logs, before.logs);
    const cluster = await untilAborted(checkCluster(before, { clusterId, entries }, components), signal);
    const [mayHaveGap, isRestored] = [cluster !== 'unknown', cluster === 'restored'];
    const stored = new Set(await directoriesIn(place));
    const copiedIds = new Set(Array.from(stored, (directory) => partsOfName(directory).id));
    for (const { id } of state.logs) if (!copiedIds.has(id) && !entries.has(id)) newIds.add(id);
    const run = new BackupRun(
      {
        clusterId,
        state,
        entries,
        earlier,
        overtaking,
        owned,
        stored,
        mayHaveGap,
        isRestored,
        isSameCluster,
        repairs,
        signal,
      },
      { ...options, ...components },
    );
    await run.copy();
    const { outcomes } = run;
    if (cuts === cutsMax || !outcomes.values().some(({ isOvertaken }) => isOvertaken)) {
      return { state, timeMs, entries, outcomes, orphans: await orphansOf(newIds, outcomes, place) };
    }
    for (const [id, { updated, isOvertaken }] of outcomes) {
      if (updated !== undefined) earlier.set(id, updated);
      if (isOvertaken) overtaking.add(id);
    }
  }
}

async function orphansOf(
  newIds: ReadonlySet<string>,
  outcomes: ReadonlyMap<string, Outcome>,
  place: BackupPlace,
): Promise<readonly string[]> {
  const isDeleted = (id: string): boolean => !outcomes.has(id) || outcomes.get(id)!.error?.code === 'LOG_NOT_FOUND';
  const deleted = new Set(newIds.values().filter(isDeleted));
  if (deleted.size === 0) return [];
  return (await directoriesIn(place)).filter((directory) => deleted.has(partsOfName(directory).id)).map(copyNamed);
}
