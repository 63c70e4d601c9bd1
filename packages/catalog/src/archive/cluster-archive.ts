import { setMaxListeners } from 'node:events';
import { ApiError } from '@commitlog/api';
import { type Bucket, BucketError } from '@commitlog/bucket';
import type { SystemStore } from '@commitlog/cluster';
import { type ArchiveComponents, type ArchiveObjects, NodeArchive } from '@commitlog/replicated-log';
import type { Clock, Logger, Random } from '@commitlog/runtime';
import { readCurrentLog } from '../records/catalog-records.js';
import type { CatalogLog, LogArchive } from '../records/catalog-types.js';
import { AccessCheck, type SendProbe } from './access-check.js';
import { ArchiveUse } from './archive-use.js';
import { Claims, type ClaimsComponents, type ClaimsInit } from './claims.js';
import { readNote, writeNote } from './garbage-notes.js';
import { Holds, type HoldsComponents } from './holds.js';
import { MarkedBucket } from './marked-bucket.js';
import { sweepPurged } from './purged-archives.js';
import { Rounds } from './rounds.js';

export interface ClusterArchiveInit extends ClaimsInit {
  /** Memory for the archived records that this node reads. */
  readonly readBytesMax: number;
  /** Minimum time between two claims. Default: five minutes. */
  readonly roundMs?: number | undefined;
}

export interface ClusterArchiveComponents
  extends Pick<HoldsComponents, 'nodesToRescue' | 'isRemoved'>,
    Pick<ClaimsComponents, 'nodes'> {
  /** `undefined` if the node's settings name no bucket. */
  readonly bucket: Bucket | undefined;
  readonly store: SystemStore;
  /** Whether this node leads the system group. */
  readonly isLeader: () => boolean;
  readonly sendProbe: SendProbe;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface ArchiveProblems {
  /** Why this node cannot use the bucket. */
  readonly unreachable: string | undefined;
  /** Some objects that were missing or damaged. */
  readonly damaged: readonly string[];
  /** The address of an object by which another cluster has shown itself. */
  readonly foreignClaim: string | undefined;
  /** The nodes for whose replicas all objects are kept. */
  readonly heldFor: readonly string[];
}

/** Connects the archives of this node's replicas to the bucket and to the catalog. */
export class ClusterArchive {
  readonly access: AccessCheck;
  readonly use: ArchiveUse;
  readonly #store: SystemStore;
  readonly #bucket: MarkedBucket;
  readonly #hasBucket: boolean;
  readonly #claims: Claims;
  readonly #rounds: Rounds;
  readonly #transfers: NodeArchive;
  readonly #objectsOf: (logId: string) => ArchiveObjects;
  readonly #stopped: AbortController = new AbortController();
  #isStarted = false;

  constructor(init: ClusterArchiveInit, components: ClusterArchiveComponents) {
    const { clusterId, readBytesMax, roundMs = 300_000 } = init;
    const { signal } = this.#stopped;
    // Each log that reads the claims listens.
    setMaxListeners(0, signal);
    const bucket = new MarkedBucket(clusterId, { ...components, signal });
    const holds = new Holds(init.node, { ...components, signal });
    const claims = new Claims(init, { ...components, holds, signal });
    const shared = { ...components, bucket, claims, holds, signal };
    this.#store = components.store;
    this.#bucket = bucket;
    this.#hasBucket = components.bucket !== undefined;
    this.#claims = claims;
    this.#transfers = new NodeArchive({ readBytesMax }, { ...components, bucket: () => bucket.open() });
    this.#objectsOf = (logId) => this.#transfers.objectsOf(clusterId, logId);
    this.access = new AccessCheck(init, shared);
    this.use = new ArchiveUse(components);
    const sweep = (): Promise<void> => sweepPurged({ ...shared, objectsOf: this.#objectsOf });
    this.#rounds = new Rounds(roundMs, { ...shared, use: this.use, sweep });
  }

  get counts(): NodeArchive['counts'] {
    return this.#transfers.counts;
  }

  get problems(): ArchiveProblems {
    const { unreachable = this.#rounds.problem, damaged } = this.#transfers.problems;
    const { foreignClaim, heldFor } = this.#rounds;
    return { unreachable, damaged, foreignClaim, heldFor };
  }

  start(): void {
    if (this.#isStarted) return;
    this.#isStarted = true;
    void this.#rounds.run();
    if (this.#hasBucket) void this.#rounds.noteAddress();
  }

  /**
   * Lets deletions resume after the disks were copied or moved.
   *
   * @returns the number of foreign claims that were deleted
   * @throws ApiError `FAILED_PRECONDITION` if the bucket cannot be used
   */
  async takeOver(): Promise<number> {
    try {
      return await this.#claims.takeOver(await this.#bucket.open());
    } catch (error) {
      if (!(error instanceof BucketError)) throw error;
      throw new ApiError('FAILED_PRECONDITION', `cannot claim the archive: ${error.message}`, { cause: error });
    }
  }

  stop(): void {
    this.#stopped.abort(new Error('this node stops'));
    this.#transfers.stop();
  }

  /**
   * What a replica needs for its archive. It may upload and delete only while the log has the Raft
   * group with which it was opened, because a recovery gives the same offsets to other records.
   *
   * @param described returns the log as this node's copy of the catalog has it
   */
  componentsOf({ id, group }: Pick<CatalogLog, 'id' | 'group'>, described: () => CatalogLog): ArchiveComponents {
    const current = async (): Promise<LogArchive | undefined> => {
      const log = (await readCurrentLog(this.#store, id))?.log;
      return log?.group === group ? policyOf(log) : undefined;
    };
    return {
      objects: this.#objectsOf(id),
      policy: () => policyOf(described()),
      isCurrent: async (afterMs) => (await current())?.afterMs === afterMs,
      readNote: () => readNote(this.#store, { id, group }),
      writeNote: async (offset) => writeNote(this.#store, { id, group }, { offset, round: await this.#claims.round() }),
      mayDelete: async (notedRound) => (await this.#claims.mayDelete(notedRound)) && (await current()) !== undefined,
    };
  }
}

/**
 * A deleted log uploads nothing. Neither does one whose move out of a carrier may be given up. One
 * that is being restored does, because it may be larger than the disks.
 */
function policyOf({ state, carrier, restore, settings: { archive } }: CatalogLog): LogArchive | undefined {
  const mayUpload = (state === 'active' && carrier === undefined) || (state === 'deleted' && restore !== undefined);
  return archive === undefined || mayUpload ? archive : {};
}
