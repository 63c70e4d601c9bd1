import type { SystemStore } from '@commitlog/cluster';
import type { ReplicatedLogComponents } from '@commitlog/replicated-log';
import type { Logger } from '@commitlog/runtime';
import { readCurrentLog } from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';
import { compactionOf, hasCompaction } from './replica-settings.js';

/** What the compacted logs of a node share. */
interface NodeCompaction {
  readonly onRun: (outcome: 'done' | 'failed') => void;
}

export interface LogCompactionComponents {
  /** Without it, this node starts no runs. */
  readonly nodeCompaction?: NodeCompaction;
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
  { nodeCompaction, store, logger }: LogCompactionComponents,
): Pick<ReplicatedLogComponents, 'compaction'> {
  if (nodeCompaction === undefined) return {};
  const { onRun } = nodeCompaction;
  return {
    compaction: {
      policy: () => compactionOf(described()),
      // This node's copy may have ages that were raised long ago.
      isCurrent: async (policy) => {
        const current = await readCurrentLog(store, described().id);
        return current !== undefined && hasCompaction(current.log, policy);
      },
      onRun: (outcome, error) => {
        onRun(outcome);
        if (outcome === 'failed') logger.warn({ error, log: described().name }, 'a run of compaction has failed');
      },
    },
  };
}
