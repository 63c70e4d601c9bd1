import { ApiError, type adminV1 } from '@commitlog/api';
import { featuresAfter, peerProtocol, type peerV1 } from '@commitlog/api/peer';
import type { Member as GossipMember } from '@commitlog/membership';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import type { Logger, Wakeup } from '@commitlog/runtime';
import type { DataDirectory } from '../identity/data-directory.js';
import { type ClusterState, decodeClusterState, encodeClusterState } from './cluster-state.js';
import { protocolHintOf, type Roster, tagNames } from './roster.js';

export interface ProtocolUpgradeComponents {
  /** This node's handshake. */
  readonly self: peerV1.Handshake;
  readonly log: Pick<ReplicatedLog, 'member' | 'metadata' | 'changeMetadata'>;
  readonly directory: Pick<DataDirectory, 'identity' | 'change'>;
  /** The ids of all nodes that are members, or that gossip knows and has not seen leaving. */
  readonly nodes: () => readonly string[];
  readonly gossipOf: (node: string) => GossipMember | undefined;
  readonly roster: Pick<Roster, 'addressOf'>;
  /**
   * Makes a handshake with a node. Rejects if its certificate belongs to another node, or it does
   * not answer in time.
   */
  readonly prove: (node: string, address: string) => Promise<peerV1.Handshake>;
  readonly wakeup: Wakeup;
  readonly logger: Logger;
}

/** The handshake of each node that was not removed; `undefined` if it has not answered. */
type Proofs = ReadonlyMap<string, peerV1.Handshake | undefined>;

const everyMs = 1000;

/**
 * Moves the cluster to a higher protocol number. The leader commits a number once every node that
 * was not removed has proved in a handshake that it knows it. Every node then notes the number in
 * its data directory.
 *
 * If a handshake asks for it, the leader waits for {@link finalize}. That needs no stored state: a
 * node that is down proves nothing, so it holds the number back as well.
 *
 * The lowest number of this release needs neither proofs nor an operator. Each node has noted it
 * before it opened a log (`openNodeDirectory`), so there is no way back to keep open.
 */
export class ProtocolUpgrade {
  readonly #with: ProtocolUpgradeComponents;
  readonly #stopped = new AbortController();

  constructor(components: ProtocolUpgradeComponents) {
    this.#with = components;
  }

  start(): void {
    void this.#run();
  }

  stop(): void {
    this.#stopped.abort();
  }

  /**
   * The nodes that run an older release than this one. While the cluster does not use the highest
   * number yet, these nodes prevent it, and so do nodes that do not answer: those are listed, too.
   */
  get heldBackBy(): readonly string[] {
    const state = decodeClusterState(this.#with.log.metadata);
    if (state === undefined) return [];
    const isHighest = state.protocol >= peerProtocol.max;
    return this.#nodes(state).filter((node) => {
      const member = this.#with.gossipOf(node);
      return member?.status === 'alive' ? protocolHintOf(member) < peerProtocol.max : !isHighest;
    });
  }

  /** What waits for {@link finalize}, according to gossip. */
  get pending(): adminV1.PendingUpgrade | undefined {
    const state = decodeClusterState(this.#with.log.metadata);
    if (state === undefined || state.protocol >= peerProtocol.max) return undefined;
    const manualNodeIds = this.#nodes(state).filter((node) => this.#with.gossipOf(node)?.tags[tagNames.manual]);
    if (manualNodeIds.length === 0) return undefined;
    return { protocol: peerProtocol.max, manualNodeIds, features: featuresAfter(state.protocol) };
  }

  /**
   * Commits the number of the newest release that a node runs. Only the leader can.
   *
   * @throws ApiError `FAILED_PRECONDITION` unless every node proves that number; `ABORTED` if a
   * node joins meanwhile; ReplicatedLogError as `changeMetadata` does
   */
  async finalize(): Promise<adminV1.FinalizeUpgradeResponse> {
    const state = decodeClusterState(this.#with.log.metadata);
    if (state === undefined) throw new ApiError('NO_LEADER', 'the cluster is being created: try again');
    const proofs = await this.#proofsOf(state);
    const protocol = Math.max(...numbersIn(proofs));
    if (protocol <= state.protocol) return { protocol: state.protocol, previousProtocol: state.protocol };
    requireKnown(protocol, proofs);
    if (!(await this.#commit(protocol, proofs))) {
      throw new ApiError('ABORTED', 'a node has joined during the call, so the upgrade is not final yet: try again');
    }
    return { protocol, previousProtocol: state.protocol };
  }

  async #run(): Promise<void> {
    const { wakeup, logger } = this.#with;
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      try {
        await this.#noteNumber();
        await this.#raiseNumber();
      } catch (error) {
        if (!signal.aborted) logger.warn({ error }, 'the protocol number could not be raised: trying again');
      }
      await wakeup.next(everyMs, signal);
    }
  }

  async #noteNumber(): Promise<void> {
    const { log, directory } = this.#with;
    const { identity } = directory;
    const protocol = decodeClusterState(log.metadata)?.protocol ?? 1;
    if (identity !== undefined && identity.protocol < protocol) await directory.change({ protocol });
  }

  async #raiseNumber(): Promise<void> {
    const { log, gossipOf } = this.#with;
    const state = decodeClusterState(log.metadata);
    if (!log.member.isLeader || state === undefined || state.protocol >= peerProtocol.max) return;
    if (state.protocol < peerProtocol.min) return await this.#commitLowest();
    // Gossip is only a hint: it avoids handshakes during an upgrade, and never leads to a commit.
    const isHinted = this.#nodes(state).every((node) => protocolHintOf(gossipOf(node)) > state.protocol);
    if (!isHinted || this.pending !== undefined) return;
    const proofs = await this.#proofsOf(state);
    const protocol = Math.min(...numbersIn(proofs));
    const isManual = [...proofs.values()].some((proof) => proof?.finalizesManually);
    if (protocol > state.protocol && !isManual && !this.#stopped.signal.aborted) await this.#commit(protocol, proofs);
  }

  async #commitLowest(): Promise<void> {
    const { log, logger } = this.#with;
    const protocol = peerProtocol.min;
    await log.changeMetadata((current) => {
      const now = decodeClusterState(current)!;
      return encodeClusterState({ ...now, protocol: Math.max(now.protocol, protocol) });
    });
    logger.info({ protocol }, `the cluster uses protocol number ${protocol} from now on, the lowest of this release`);
  }

  /** @returns false if a node has joined since the handshakes, and so has proved nothing */
  async #commit(protocol: number, proofs: Proofs): Promise<boolean> {
    const { log, logger } = this.#with;
    let isProved = false;
    await log.changeMetadata((current) => {
      const now = decodeClusterState(current);
      isProved = now !== undefined && this.#nodes(now).every((node) => proofs.has(node));
      return now && isProved ? encodeClusterState({ ...now, protocol: Math.max(now.protocol, protocol) }) : current;
    });
    if (!isProved) return false;
    logger.info({ protocol }, `every node knows protocol number ${protocol}: the cluster uses it from now on`);
    return true;
  }

  async #proofsOf(state: ClusterState): Promise<Proofs> {
    const proofs = this.#nodes(state).map(async (node) => [node, await this.#proofOf(node)] as const);
    return new Map(await Promise.all(proofs));
  }

  async #proofOf(node: string): Promise<peerV1.Handshake | undefined> {
    const { self, roster, prove } = this.#with;
    if (node === self.nodeId) return self;
    const address = roster.addressOf(node);
    // The status names a node that does not answer.
    return address === undefined ? undefined : await prove(node, address).catch(() => undefined);
  }

  #nodes({ removed }: ClusterState): readonly string[] {
    return this.#with.nodes().filter((node) => !removed.has(node));
  }
}

function numbersIn(proofs: Proofs): number[] {
  return Array.from(proofs.values(), (proof) => proof?.protocolMax ?? 0);
}

function requireKnown(protocol: number, proofs: Proofs): void {
  const obstacles = [...proofs].flatMap(([node, proof]) => {
    if (proof === undefined) return [`${node} does not answer`];
    return proof.protocolMax < protocol ? [`${node} runs an older release`] : [];
  });
  if (obstacles.length === 0) return;
  const message = `cannot finalize the upgrade, because ${obstacles.join(' and ')}: start each node with the new release, or remove it with \`commitlog cluster remove NODE\``;
  throw new ApiError('FAILED_PRECONDITION', message);
}
