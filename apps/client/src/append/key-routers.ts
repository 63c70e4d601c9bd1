import { type Partitioning, partitionName } from '@commitlog/api/client';
import type { ByName } from '../by-name.js';
import { CommitlogError } from '../errors.js';
import { closed } from '../failures.js';
import { hasGrownFrom, KeyRouter } from './key-router.js';
import type { Sender } from './sender.js';

/** How routers reach the partitions, by their names. */
export interface RouterPartitions {
  /** The sender for appends without a producer. */
  readonly senderOf: (log: string, partitioning: Partitioning) => Sender;
  /** See `LogScope.locate`. */
  readonly locate: (log: string) => void;
  /** See {@link Sender.doubtProducer}. */
  readonly doubtProducers: (log: string) => void;
}

/** Number of partitions that are located before their first append. */
const locatedAheadMax = 64;

/** The routers of one client. */
export class KeyRouters {
  readonly #partitions: RouterPartitions;
  /** Those of producers and tables. */
  readonly #added: Set<KeyRouter> = new Set();
  /** Each stays while a handle or a sender refers to it. */
  readonly #shared: ByName<KeyRouter>;
  readonly #logIds: WeakMap<KeyRouter, string | undefined> = new WeakMap();

  constructor(shared: ByName<KeyRouter>, partitions: RouterPartitions) {
    this.#shared = shared;
    this.#partitions = partitions;
  }

  /** The router that all handles of a partitioned log share, so that they keep one order. */
  sharedBy(name: string, id: string | undefined, partitioning: Partitioning): KeyRouter {
    const known = this.#shared.get(name);
    const knownId = known && this.#logIds.get(known);
    // With the same id, a refusal has told of a growth since the description.
    const isSame = known && (hasGrownFrom(known.partitioning, partitioning) || (id !== undefined && id === knownId));
    // Another log has the name now. It may get some of these partitions only by a later growth.
    const formerCount = known !== undefined && id !== knownId ? known.partitioning.count : 0;
    for (let at = 0; at < formerCount; at += 1) this.#partitions.doubtProducers(partitionName(name, at));
    if (known !== undefined && !isSame) {
      const message = `"${name}" now has ${partitioning.count} partitions by ${partitioning.hash}: call \`partitioned\` again`;
      known.close(new CommitlogError('LOG_NOT_FOUND', message, { outcome: 'not-applied' }));
      for (const sender of known.senders) sender.router = undefined;
    }
    const router = isSame ? known : this.#newRouter(name, partitioning);
    router.forgetClosed();
    router.grown(partitioning);
    this.#shared.set(name, router);
    this.#logIds.set(router, id);
    return router;
  }

  /** Tells the handles of a log what any sender has learned in one of its partitions. */
  learn(partition: string, found: Partitioning): void {
    this.#shared.get(partition.slice(0, partition.lastIndexOf('/')))?.grown(found);
  }

  add(router: KeyRouter): void {
    this.#added.add(router);
  }

  delete(router: KeyRouter): void {
    this.#added.delete(router);
  }

  /** Refuses new records. @returns the work that may still need the senders of new partitions */
  close(): readonly Promise<void>[] {
    const all = [...this.#added, ...this.#shared.values()];
    for (const router of all) router.close(closed('the log', { outcome: 'not-applied' }));
    return all.filter(({ isIdle }) => !isIdle).map((router) => router.idle());
  }

  /** From its second partition on, the router locates the following ones in a shared lookup. */
  #newRouter(name: string, partitioning: Partitioning): KeyRouter {
    const seen = new Set<number>();
    return new KeyRouter(partitioning, (partition, now) => {
      const sender = this.#partitions.senderOf(partitionName(name, partition), now);
      const aheadCount = seen.size === 0 || seen.has(partition) ? 0 : locatedAheadMax;
      seen.add(partition);
      for (let ahead = 1; ahead <= aheadCount; ahead += 1) {
        const next = (partition + ahead) % now.count;
        if (!seen.has(next)) this.#partitions.locate(partitionName(name, next));
        seen.add(next);
      }
      return sender;
    });
  }
}
