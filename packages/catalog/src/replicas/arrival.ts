import { type LogStorageComponents, type MoveSettings, moveLog, type ReplicatedLog } from '@commitlog/replicated-log';
import { type NewFiles, sleep } from '@commitlog/runtime';
import type { CatalogEntry, CatalogLog, CatalogReplica } from '../records/catalog-types.js';

export interface ArrivalInit {
  /** The directory that contains one directory for each replica. */
  readonly dir: string;
}

export interface ArrivalComponents extends LogStorageComponents {
  /** The replica of a carrier on this node, if it is open. */
  readonly carrierOf: (id: string) => ReplicatedLog | undefined;
  /** Reads a log from the catalog, with every change that was answered before the call. */
  readonly currentEntry: (id: string) => Promise<CatalogEntry | undefined>;
}

/** Ends a copy that the catalog no longer asks for. */
export const outdatedCopy: Error = new Error('the log has moved, or has other founders');

/** The other founders wait this long for the carrier's leader, and then begin again. */
const frozenMsMax = 10_000;
const checkEveryMs = 5;
/** Space that a new replica needs besides its records. */
const roomBytes = 2 * 1024 * 1024;
/** A log can grow while it waits for its move. A larger one is copied directly to the disk. */
const inMemoryBytesMax = 16 * 1024 * 1024;

/** Brings one log from its carrier to a replica of its own on this node. */
export class Arrival {
  readonly #init: ArrivalInit;
  readonly #with: ArrivalComponents;
  #copying: AbortController | undefined;
  #isStopped = false;

  constructor(init: ArrivalInit, components: ArrivalComponents) {
    this.#init = init;
    this.#with = components;
  }

  /**
   * The log to which a replica belongs. Each attempt to move a log has another group, so this reads
   * the current catalog while the log has a carrier.
   *
   * @param seen the log in this node's copy of the catalog
   */
  async logOf(replica: CatalogReplica, seen: CatalogLog): Promise<CatalogLog> {
    if (seen.carrier === undefined) return seen;
    const current = await this.#with.currentEntry(seen.id);
    if (current?.replicas.some(({ id, state }) => id === replica.id && state !== 'left')) return current.log;
    throw new Error(`replica ${replica.id} was removed meanwhile`);
  }

  /**
   * Creates the directory of a founder from the log's batches in its carrier. The founder on the
   * carrier's leader freezes the log, once it has read most of them.
   *
   * @param newFiles keeps the copy in memory. Appends wait for the copy, which otherwise takes
   * about 200 disk operations, one after the other
   * @returns `newFiles` if it has the copy, and must be settled; `undefined` if the disk has it
   * @throws `outdatedCopy`; another error if that is not possible now. The directory may be
   * incomplete
   */
  async copy(
    { id, carrier: carrierId, founders }: CatalogLog,
    settings: Omit<MoveSettings, 'source' | 'voters'>,
    newFiles?: NewFiles,
  ): Promise<NewFiles | undefined> {
    const { carrierOf, files, clock } = this.#with;
    const carrier = carrierOf(carrierId!);
    if (carrier === undefined) throw new Error('the shared group of the log is not open on this node');
    if (this.#isStopped) throw new Error('this node stops');
    this.#copying = new AbortController();
    const { signal } = this.#copying;
    const log = carrier.carried(id);
    // A log that cannot move should not be frozen.
    const neededBytes = (carrier.carriedSize(id)?.bytes ?? 0) + roomBytes;
    const freeBytes = (await files.freeBytes?.(this.#init.dir)) ?? Number.POSITIVE_INFINITY;
    if (freeBytes < neededBytes) throw new Error(`the log needs ${neededBytes} free bytes to move`);
    const prepared = await log.prepareMove(signal);
    for (const endMs = clock.monotonicMs() + frozenMsMax; !log.isFrozen; await sleep(checkEveryMs, clock, signal)) {
      signal.throwIfAborted();
      if (clock.monotonicMs() >= endMs) throw new Error('the leader of the shared group has not frozen the log');
      // The next turn tries again, or another leader does.
      if (carrier.member.isLeader && !log.isMoving) log.freeze().catch(() => {});
    }
    const inMemory = (carrier.carriedSize(id)?.bytes ?? 0) <= inMemoryBytesMax ? newFiles : undefined;
    const components = { ...this.#with, files: inMemory ?? files };
    await moveLog({ ...settings, voters: founders!, source: prepared.frozen() }, components);
    return inMemory;
  }

  /** Call this when the log has changed in the catalog. */
  changed(before: CatalogLog, after: CatalogLog): void {
    if (after.carrier !== before.carrier || after.group !== before.group) this.#copying?.abort(outdatedCopy);
  }

  stop(): void {
    this.#isStopped = true;
    this.#copying?.abort(new Error('this node stops'));
  }
}
