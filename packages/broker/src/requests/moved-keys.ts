import { ApiError, ancestorsOf, hasMoved, keyMoved, partitionName } from '@commitlog/api';
import { enforcedPartitioning, partitionedNameOf } from '@commitlog/catalog/internal';
import type { RecordView } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import { withCatalog } from '../calls/catalog-errors.js';
import type { LocalAppender, Logs } from '../routing/routes.js';

export interface MovedKeysComponents {
  readonly logs: () => Pick<Logs, 'catalog'> | undefined;
}

/**
 * Lets only one partition accept a key while its log grows. The former partition refuses the key
 * from its fence on, and a new partition waits for that.
 */
export class MovedKeys {
  readonly #with: MovedKeysComponents;
  /** The added partitions whose ancestors are known to be fenced. */
  readonly #open: WeakSet<ServedLog> = new WeakSet();

  constructor(components: MovedKeysComponents) {
    this.#with = components;
  }

  /** Whether a partition may still wait for its ancestors. {@link refresh} finds out. */
  isWaiting({ log: { partition }, replica }: LocalAppender): boolean {
    return partition?.earlierCounts !== undefined && !this.#open.has(replica);
  }

  async refresh({ log, replica }: LocalAppender): Promise<void> {
    const { catalog } = this.#with.logs()!;
    for (const { index, generation } of ancestorsOf(log.partition!.index, log.partition!)) {
      const ancestor = await withCatalog(() => catalog.find(partitionName(partitionedNameOf(log)!, index)));
      if (ancestor !== undefined && ancestor.log.partition?.generationEnds?.[generation] === undefined) return;
    }
    this.#open.add(replica);
  }

  /**
   * @returns the error for records with a key that has moved
   * @throws ApiError `OVERLOADED` while the partition waits. Nodes hold an append after this code
   */
  refusalOf(appender: LocalAppender, records: () => Iterable<RecordView>): ApiError | undefined {
    const { log, expectedMetadata = '' } = appender;
    if (log.partition === undefined) return undefined;
    if (this.isWaiting(appender)) {
      const message = `the new partition "${log.name}" waits until a quorum of its keys' former partition has confirmed the change: try again`;
      throw new ApiError('OVERLOADED', message, { retryAfterMs: 100 });
    }
    const { index } = log.partition;
    const enforced = enforcedPartitioning(expectedMetadata, log.partition);
    if (enforced === undefined) return undefined;
    for (const { key } of records()) {
      if (key !== undefined && hasMoved(key, index, enforced))
        return keyMoved(partitionedNameOf(log)!, index, enforced);
    }
    return undefined;
  }
}
