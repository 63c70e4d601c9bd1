import { ApiError, ancestorsOf, hasMoved, keyMoved, partitionName } from '@commitlog/api';
import { enforcedPartitioning, partitionedNameOf } from '@commitlog/catalog';
import type { RecordView } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import type { Obstacle } from '../append/wait.js';
import { withCatalog } from '../calls/catalog-errors.js';
import type { LocalAppender, Logs } from '../routing/routes.js';

export interface MovedKeysComponents {
  readonly logs: Pick<Logs, 'catalog'>;
}

/**
 * Lets only one partition accept a key while its log grows. The former partition refuses the key
 * from its fence on, and a new partition waits for that.
 */
export class MovedKeys {
  readonly #with: MovedKeysComponents;
  /** The added partitions whose ancestors are known to be fenced. */
  readonly #open: WeakSet<ServedLog> = new WeakSet();
  /** For the others, the id of the ancestor that was last found without its fence. */
  readonly #awaited: WeakMap<ServedLog, string> = new WeakMap();

  constructor(components: MovedKeysComponents) {
    this.#with = components;
  }

  /** Whether a partition may still wait for its ancestors. {@link refresh} finds out. */
  isWaiting({ log: { partition }, replica }: LocalAppender): boolean {
    return partition?.earlierCounts !== undefined && !this.#open.has(replica);
  }

  async refresh({ log, replica }: LocalAppender): Promise<void> {
    const { catalog } = this.#with.logs;
    for (const { index, generation } of ancestorsOf(log.partition!.index, log.partition!)) {
      const ancestor = await withCatalog(() => catalog.find(partitionName(partitionedNameOf(log)!, index)));
      if (ancestor !== undefined && ancestor.log.partition?.generationEnds?.[generation] === undefined) {
        this.#awaited.set(replica, ancestor.log.id);
        return;
      }
    }
    this.#open.add(replica);
  }

  /** Present while a partition must take no append. */
  fenceOf(appender: LocalAppender): Obstacle | undefined {
    if (this.isWaiting(appender)) {
      const message = `the new partition "${appender.log.name}" waits until a quorum of its keys' former partition has confirmed the change: try again`;
      const error = new ApiError('OVERLOADED', message, { retryAfterMs: 100 });
      return { reason: 'fence', error, logId: this.#awaited.get(appender.replica) };
    }
    return undefined;
  }

  /** @returns the error for records with a key that has moved */
  refusalOf(appender: LocalAppender, records: () => Iterable<RecordView>): ApiError | undefined {
    const { log, expectedMetadata = '' } = appender;
    if (log.partition === undefined) return undefined;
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
