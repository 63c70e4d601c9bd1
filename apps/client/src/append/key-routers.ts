import { type Partitioning, partitionName } from '@commitlog/api/client';
import { CommitlogError } from '../errors.js';
import { closed } from '../failures.js';
import { hasGrownFrom, KeyRouter } from './key-router.js';
import type { Sender } from './sender.js';

/** The routers of one client. */
export class KeyRouters {
  readonly #senderOf: (log: string, partitioning: Partitioning) => Sender;
  readonly #all: Set<KeyRouter> = new Set();
  readonly #shared: Map<string, { readonly id: string | undefined; readonly router: KeyRouter }> = new Map();

  /** @param senderOf the sender for appends without a producer */
  constructor(senderOf: (log: string, partitioning: Partitioning) => Sender) {
    this.#senderOf = senderOf;
  }

  /** The router that all handles of a partitioned log share, so that they keep one order. */
  sharedBy(name: string, id: string | undefined, partitioning: Partitioning): KeyRouter {
    const { router: known, id: knownId } = this.#shared.get(name) ?? {};
    // With the same id, a refusal has told of a growth since the description.
    const isSame = known && (hasGrownFrom(known.partitioning, partitioning) || (id !== undefined && id === knownId));
    if (known !== undefined && !isSame) {
      const message = `"${name}" now has ${partitioning.count} partitions by ${partitioning.hash}: call \`partitioned\` again`;
      known.close(new CommitlogError('LOG_NOT_FOUND', message, { outcome: 'not-applied' }));
      this.delete(known);
      for (const sender of known.senders) sender.router = undefined;
    }
    const router = isSame
      ? known
      : new KeyRouter(partitioning, (at, now) => this.#senderOf(partitionName(name, at), now));
    router.forgetClosed();
    router.grown(partitioning);
    this.#shared.set(name, { id, router });
    this.add(router);
    return router;
  }

  /** Tells the handles of a log what any sender has learned in one of its partitions. */
  learn(partition: string, found: Partitioning): void {
    this.#shared.get(partition.slice(0, partition.lastIndexOf('/')))?.router.grown(found);
  }

  add(router: KeyRouter): void {
    this.#all.add(router);
  }

  delete(router: KeyRouter): void {
    this.#all.delete(router);
  }

  /** Refuses new records. @returns the work that may still need the senders of new partitions */
  close(): readonly Promise<void>[] {
    for (const router of this.#all) router.close(closed('the log', { outcome: 'not-applied' }));
    return [...this.#all].filter(({ isIdle }) => !isIdle).map((router) => router.idle());
  }
}
