import type { Features } from '@commitlog/api/peer';
import type { SystemStore } from '@commitlog/cluster';
import type { ExpiredTombstones, ReplicatedLogComponents } from '@commitlog/replicated-log';
import type { Logger } from '@commitlog/runtime';
import { keyPlacementOf } from '../partitioned/key-placement.js';
import { readCurrentLog } from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';
import { compactionOf, hasCompaction } from './replica-settings.js';

/** What the compacted logs of a node share. */
interface NodeCompaction {
  readonly onRun: (outcome: 'done' | 'failed', log: CatalogLog) => void;
  /** Whether a backup needs a log as it is. */
  readonly isPostponed?: (log: CatalogLog) => boolean;
  /** Returns the offsets of a partition's tombstones that hide a value in another partition. */
  readonly findHiding?: (
    log: CatalogLog,
    tombstones: ExpiredTombstones,
    signal: AbortSignal,
  ) => Promise<readonly number[]>;
}

export interface LogCompactionComponents {
  /** Without it, this node starts no runs. */
  readonly nodeCompaction?: NodeCompaction;
  readonly features: Features;
  readonly store: SystemStore;
  readonly logger: Logger;
}

/**
 * Tells a replica whether it may start a run, and with which ages.
 *
 * @param described returns the log as this node's copy of the catalog has it
 */
export function logCompaction(
  described: () => CatalogLog,
  { nodeCompaction, features, store, logger }: LogCompactionComponents,
): Pick<ReplicatedLogComponents, 'compaction'> {
  if (nodeCompaction === undefined) return {};
  const { onRun, findHiding, isPostponed } = nodeCompaction;
  let confirmed: CatalogLog | undefined;
  return {
    compaction: {
      policy: () => compactionOf(described()),
      isPostponed: () => isPostponed?.(described()) === true,
      // This node's copy may have ages that were raised long ago.
      isCurrent: async (policy) => {
        confirmed = (await readCurrentLog(store, described().id))?.log;
        return confirmed !== undefined && hasCompaction(confirmed, policy);
      },
      tombstoneSearch: () => {
        const log = confirmed!;
        if (findHiding === undefined || !features.has('keyPlacement') || !maySpreadKeys(log)) return undefined;
        return (tombstones, signal) =>
          findHiding(log, tombstones, signal).catch((error: unknown) => {
            if (!signal.aborted)
              logger.warn({ error, log: log.name }, 'cannot search the other partitions: expired tombstones stay');
            return Array.from(tombstones.values(), ({ offset }) => offset);
          });
      },
      onRun: (outcome, error) => {
        onRun(outcome, described());
        if (outcome === 'failed') logger.warn({ error, log: described().name }, 'a run of compaction has failed');
      },
    },
  };
}

/** Whether a key of this log may also have records in other partitions. */
function maySpreadKeys({ partition }: CatalogLog): boolean {
  return partition !== undefined && partition.count > 1 && keyPlacementOf(partition).state !== 'hash';
}
