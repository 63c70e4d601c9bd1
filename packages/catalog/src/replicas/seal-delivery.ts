import { nodeOf } from '@commitlog/raft';
import type { ReplicatedLog, ServedLog } from '@commitlog/replicated-log';
import { sealRevisionOf, withSeal } from './seal.js';

/** Everything that a node needs to seal a log. It may be cut off from the catalog. */
export interface SealRequest {
  readonly logId: string;
  /** The id of the log's carrier, if it has one. */
  readonly carrier?: string | undefined;
  /** The Raft group of the carrier, or else of the log. */
  readonly group: string;
  readonly revision: number;
  /** A node with a replica, for a receiver that has none. */
  readonly replicaNode: string;
  readonly timesForwarded: number;
}

/**
 * Calls {@link SealDelivery.deliver} on another node. Resolves to false without an answer in time.
 */
export type SendSeal = (node: string, request: SealRequest) => Promise<boolean>;

export interface SealDeliveryComponents {
  /** This node's member in the Raft group of a log or carrier, if it is open. */
  readonly groupOf: (id: string) => ReplicatedLog | undefined;
  readonly sendSeal: SendSeal;
}

/** To a node with a replica, and from there to the leader. */
const forwardsMax = 2;

/** Brings a seal to the leader of a log, and commits it there. */
export class SealDelivery {
  readonly #with: SealDeliveryComponents;
  /** A seal may arrive through several nodes, and is proposed once. */
  readonly #committing: Map<ServedLog, Promise<void>> = new Map();

  constructor(components: SealDeliveryComponents) {
    this.#with = components;
  }

  /** @returns whether the log is sealed. Otherwise, try again */
  async deliver(request: SealRequest): Promise<boolean> {
    const { logId, carrier, revision } = request;
    const group = this.#with.groupOf(carrier ?? logId);
    if (group?.member.id !== request.group) return await this.#passOn(request.replicaNode, request);
    const { isLeader, leader } = group.member;
    if (!isLeader) return leader !== null && (await this.#passOn(nodeOf(leader), request));
    const carried = carrier === undefined ? undefined : group.carried(logId);
    const log = carried ?? group;
    // A frozen log needs no seal: it accepts no appends, and its new group serves it only after a
    // change of the catalog, which follows the deletion.
    const isDone = (): boolean => carried?.isFrozen === true || sealRevisionOf(log.metadata) >= revision;
    if (!isDone()) await this.#commit(log, revision);
    return isDone();
  }

  async #passOn(node: string, request: SealRequest): Promise<boolean> {
    const timesForwarded = request.timesForwarded + 1;
    return timesForwarded <= forwardsMax && (await this.#with.sendSeal(node, { ...request, timesForwarded }));
  }

  /** Never rejects: the metadata shows the result. */
  #commit(log: ServedLog, revision: number): Promise<void> {
    const committing =
      this.#committing.get(log) ??
      log
        .changeMetadata((metadata) => withSeal(metadata, revision))
        .catch(() => {})
        .finally(() => this.#committing.delete(log));
    this.#committing.set(log, committing);
    return committing;
  }
}
