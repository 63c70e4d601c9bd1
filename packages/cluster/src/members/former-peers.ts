import type { peerV1 } from '@commitlog/api/peer';
import { type Clock, type Logger, sleep, Wakeup } from '@commitlog/runtime';

export interface FormerPeersComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Aborts when the node stops. */
  readonly signal: AbortSignal;
}

/** How often the log repeats why the node creates no cluster. */
const repeatMs = 10_000;

/**
 * Tells a lost disk from a first start, which look the same to a node with `bootstrap`. The
 * members of a cluster try to connect to a missing one at least once a second. So if the node had a
 * cluster before, it soon gets the handshake of a former peer.
 */
export class FormerPeers {
  readonly #with: FormerPeersComponents;
  readonly #heard: Wakeup;
  #peer: peerV1.Handshake | undefined;

  constructor(components: FormerPeersComponents) {
    this.#with = components;
    this.#heard = new Wakeup(components);
  }

  /** Call this with the first message of a connection that only authenticated nodes may open. */
  hear(handshake: peerV1.Handshake): void {
    if (handshake.clusterId === '') return;
    this.#peer ??= handshake;
    this.#heard.ring();
  }

  /**
   * Resolves if no former peer connects within this time. Otherwise it waits until the node stops.
   * Ending the process would be less safe: a supervisor would restart it again and again, until one
   * start finds the peers silent.
   *
   * @throws the signal's reason
   */
  async waitForSilence(waitMs: number): Promise<void> {
    if (waitMs === 0) return;
    const { clock, logger, signal } = this.#with;
    logger.info({ waitMs }, 'the data directory is empty: listening for former peers before creating a cluster');
    if (this.#peer === undefined) await this.#heard.next(waitMs, signal);
    signal.throwIfAborted();
    while (this.#peer !== undefined) {
      const { nodeId, clusterId } = this.#peer;
      logger.error(
        { node: nodeId, clusterId },
        `will not create a second cluster: the data directory is empty, but node "${nodeId}" expects a member of its cluster at this address. If the volume is not mounted, mount it and restart this node. If the disk is lost, restart it with --join and the address of "${nodeId}". To create a new cluster, first stop all nodes of the old one`,
      );
      await sleep(repeatMs, clock, signal);
      signal.throwIfAborted();
    }
  }
}
