import type { SystemStore } from '@commitlog/cluster';
import { encodeLog, encodeReplica, keys, memberOf, readEntry, readReplica } from './catalog-records.js';
import type { CatalogReplica } from './catalog-types.js';
import { type Plan, transact } from './transact.js';

/** The disk of a replica whose data was deleted. It is no storage id, so no node has it. */
const noDisk = 'none';

/**
 * The states of replicas in the catalog, as nodes and leaders report them. A report that is no
 * longer true has no effect: each is compared with the present state, and nothing leaves the state
 * `left`.
 */
export class ReplicaRegister {
  readonly #store: SystemStore;
  readonly #beforeLoss: (() => Promise<void>) | undefined;

  constructor({ store, beforeLoss }: { readonly store: SystemStore; readonly beforeLoss?: () => Promise<void> }) {
    this.#beforeLoss = beforeLoss;
    this.#store = store;
  }

  /** The replica with every change that was answered before the call. */
  async current(replica: CatalogReplica): Promise<CatalogReplica | undefined> {
    return (await readReplica(this.#store, replica))?.replica;
  }

  /**
   * Notes on which disk a replica was created. The replica must not take part in its group before,
   * because a replica without this note may be created again.
   *
   * @returns the replica as it is now. Its `disk` is another one if it was created there
   */
  async setCreated(replica: CatalogReplica, disk: string): Promise<CatalogReplica | undefined> {
    return await this.#change(replica, (found) => {
      const { isCaughtUp: _, ...created } = found;
      return isUncreated(found) ? { ...created, disk } : found;
    });
  }

  /** A founder has copied nearly all of a log from its carrier, or lost that copy. */
  async setCaughtUp(replica: CatalogReplica, isCaughtUp: boolean): Promise<void> {
    await this.#change(replica, (found) => {
      const { isCaughtUp: wasCaughtUp = false, ...rest } = found;
      if (!isUncreated(found) || wasCaughtUp === isCaughtUp) return found;
      return isCaughtUp ? { ...rest, isCaughtUp } : rest;
    });
  }

  /**
   * The node does not have the data of a replica that was created. `isDeleted`: it is missing on
   * the disk where it was created. Then it never counts again, because data that appears there
   * later is an old copy. Otherwise the right disk may return.
   */
  async setLost(replica: CatalogReplica, { isDeleted }: { readonly isDeleted: boolean }): Promise<void> {
    await this.#beforeLoss?.();
    await this.#change(replica, (found) =>
      found.state === 'left' ? found : { ...found, state: 'lost', ...(isDeleted && { disk: noDisk }) },
    );
  }

  /** The data is there again, because the disk has returned. */
  async setFound(replica: CatalogReplica): Promise<void> {
    await this.#change(replica, (found) => (found.state === 'lost' ? { ...found, state: 'wanted' } : found));
  }

  /** Called by the log's leader for a voter that was about to leave, but has no successor. */
  async setKept(replica: CatalogReplica): Promise<void> {
    await this.#change(replica, (found) => (found.state === 'leaving' ? { ...found, state: 'wanted' } : found));
  }

  /**
   * Called by a founder that leads the new group of a log, once a quorum has the log. From then on,
   * that group serves it instead of the carrier's. It has no effect if the log has other founders.
   */
  async setMoved(leader: CatalogReplica): Promise<void> {
    await this.#transact(async (isCurrent) => {
      const stored = await readEntry(this.#store, leader.log, { isCurrent });
      if (stored === undefined) return { result: undefined };
      const { carrier, founders = [], ...log } = stored.log;
      if (carrier === undefined || log.state === 'purged' || !founders.includes(memberOf(leader))) {
        return { result: undefined };
      }
      const key = keys.log(log.id);
      const put = {
        kind: 'put',
        key,
        value: encodeLog({ ...log, formerCarrier: carrier, founders: [], leader: leader.id }),
      } as const;
      return { result: undefined, transaction: { if: [{ key, modRevision: stored.revision }], do: [put] } };
    });
  }

  /** Called by the log's leader once the replica votes. */
  async setJoined(replica: CatalogReplica): Promise<void> {
    await this.#change(replica, (found) => {
      const { isJoining, ...joined } = found;
      return isJoining ? joined : found;
    });
  }

  /**
   * Called by the log's leader once a configuration without the replica is committed. Wanted
   * replicas stay: the leader adds them again.
   */
  async setLeft(replica: CatalogReplica): Promise<void> {
    await this.#change(replica, (found) => (found.state === 'wanted' ? found : { ...found, state: 'left' }));
  }

  /** Called when the data of a replica that has left is deleted. */
  async forget(replica: CatalogReplica): Promise<void> {
    await this.#change(replica, (found) => (found.state === 'left' ? undefined : found));
  }

  /** @param change returns the replica itself to change nothing, and `undefined` to remove it */
  async #change(
    which: CatalogReplica,
    change: (found: CatalogReplica) => CatalogReplica | undefined,
  ): Promise<CatalogReplica | undefined> {
    return await this.#transact(async (isCurrent) => {
      const stored = await readReplica(this.#store, which, { isCurrent });
      if (stored === undefined) return { result: undefined };
      const result = change(stored.replica);
      if (result === stored.replica) return { result };
      const key = keys.replica(which);
      const operation =
        result === undefined
          ? ({ kind: 'delete', key } as const)
          : ({ kind: 'put', key, value: encodeReplica(result) } as const);
      return { result, transaction: { if: [{ key, modRevision: stored.revision }], do: [operation] } };
    });
  }

  /**
   * A transaction checks what it changes, so this node's copy is enough at first. Only the current
   * state shows that there is nothing to change.
   */
  #transact<Result>(plan: (isCurrent: boolean) => Promise<Plan<Result>>): Promise<Result> {
    let isFirst = true;
    return transact(this.#store, async () => {
      const known = isFirst ? await plan(false) : undefined;
      isFirst = false;
      return known?.transaction === undefined ? await plan(true) : known;
    });
  }
}

function isUncreated({ disk, state }: CatalogReplica): boolean {
  return disk === undefined && state !== 'left';
}
