import { type Partitioning, partitionName } from '@commitlog/api/client';
import type { ClientScope } from '../connection/scopes.js';
import { findLog } from './log-lookup.js';
import type { OpenPartitions } from './partitions-client.js';

/** Appends work while the catalog has no leader, so deletions do not wait long for it. */
const deadlineMs = 3000;
const pauseAfterFailureMs = 10_000;

/** Finds out whether a partitioned log has become compacted since it was opened. */
export class CompactionCheck {
  /** As far as it is known. Compaction cannot be turned off. */
  isCompacted: boolean;
  readonly #name: string;
  readonly #partitioning: Partitioning;
  readonly #client: ClientScope;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(name: string, { partitioned, partitioning }: OpenPartitions, client: ClientScope) {
    this.isCompacted = partitioned?.compaction !== undefined;
    this.#name = name;
    this.#partitioning = partitioning;
    this.#client = client;
  }

  /**
   * Updates `isCompacted`. Never throws.
   *
   * @param partition one that the client has a permission for
   * @returns false if the cluster has not answered
   */
  async tryRefresh(partition: number): Promise<boolean> {
    if (this.isCompacted) return true;
    const { clock } = this.#client.components;
    if (clock.monotonicMs() < this.#pausedUntilMs) return false;
    try {
      const log = await findLog(this.#client, partitionName(this.#name, partition), { deadlineMs, isShortRead: true });
      const { count, hash } = this.#partitioning;
      // A new log with the name may divide keys in another way.
      this.isCompacted =
        log?.compaction !== undefined && log.partition?.partitions === count && log.partition.hash === hash;
      return true;
    } catch {
      this.#pausedUntilMs = clock.monotonicMs() + pauseAfterFailureMs;
      return false;
    }
  }
}
