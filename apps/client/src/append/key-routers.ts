import { type Partitioning, partitionName } from '@commitlog/api/client';
import type { ByName } from '../by-name.js';
import { CommitlogError } from '../errors.js';
import { closed } from '../failures.js';
import { hasGrownFrom, KeyRouter } from './key-router.js';
import type { Sender } from './sender.js';

/** The routers of one client. */
export class KeyRouters {
  readonly #senderOf: (log: string, partitioning: Partitioning) => Sender;
  /** Those of producers and tables. */
  readonly #added: Set<KeyRouter> = new Set();
  /** Each stays while a handle or a sender refers to it. */
  readonly #shared: ByName<KeyRouter>;
  readonly #logIds: WeakMap<KeyRouter, string | undefined> = new WeakMap();

  /** @param senderOf the sender for appends without a producer */
  constructor(shared: ByName<KeyRouter>, senderOf: (log: string, partitioning: Partitioning) => Sender) {
    this.#shared = shared;
    this.#senderOf = senderOf;
  }

  /** The router that all handles of a partitioned log share, so that they keep one order. */
  sharedBy(name: string, id: string | undefined, partitioning: Partitioning): KeyRouter {
    const known = this.#shared.get(name);
    const knownId = known && this.#logIds.get(known);
    // With the same id, a refusal has told of a growth since the description.
    const isSame = known && (hasGrownFrom(known.partitioning, partitioning) || (id !== undefined && id === knownId));
    if (known !== undefined && !isSame) {
      const message = `"${name}" now has ${partitioning.count} partitions by ${partitioning.hash}: call \`partitioned\` again`;
      known.close(new CommitlogError('LOG_NOT_FOUND', message, { outcome: 'not-applied' }));
      for (const sender of known.senders) sender.router = undefined;
    }
    const router = isSame
      ? known
      : new KeyRouter(partitioning, (at, now) => this.#senderOf(partitionName(name, at), now));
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
}
