import type { RaftHost } from '@commitlog/raft';
import type { Gossip } from './gossip.js';
import { isGone } from './roster.js';

export interface NodeLivenessComponents {
  readonly gossip: Pick<Gossip, 'member'>;
  readonly host: Pick<RaftHost, 'isHeard' | 'isSilent'>;
}

/**
 * Says whether a node is up, as this node sees it. There are two sources: gossip, and Raft's
 * heartbeats, which notice a failure sooner. A busy node can be late for either while it still
 * works, so callers choose a method by what a wrong answer would cost them.
 */
export class NodeLiveness {
  readonly #self: string;
  readonly #gossip: NodeLivenessComponents['gossip'];
  readonly #host: NodeLivenessComponents['host'];

  /** @param self the id of this node */
  constructor(self: string, { gossip, host }: NodeLivenessComponents) {
    this.#self = self;
    this.#gossip = gossip;
    this.#host = host;
  }

  /** Whether gossip sees a node alive, and does not suspect it. True for this node. */
  isAlive(node: string): boolean {
    return node === this.#self || this.#gossip.member(node)?.status === 'alive';
  }

  /** Whether gossip sees a node alive, or only suspects it. True for this node. */
  mayAnswer(node: string): boolean {
    return node === this.#self || !isGone(this.#gossip.member(node));
  }

  /** Whether a node is not {@link isMissing missing}. True for this node, even if it has left. */
  isRunning(node: string): boolean {
    return node === this.#self || !this.isMissing(node);
  }

  /**
   * Whether a node is down or cut off, and not merely slow: it has left, or both gossip and Raft
   * have lost it or never seen it.
   */
  isMissing(node: string): boolean {
    const member = this.#gossip.member(node);
    return member?.status === 'left' || (isGone(member) && !this.#host.isHeard(node));
  }

  /**
   * Whether the heartbeats of a node have stopped for an election timeout, which is the first sign
   * of a failure. False for a node that has never sent one.
   */
  isSilent(node: string): boolean {
    return this.#host.isSilent(node);
  }

  /**
   * Whether a node is known not to respond: it is silent, or gossip knows it and it is missing.
   * False for a node that neither source has seen yet, as after this node's start.
   */
  isDown(node: string): boolean {
    return this.isSilent(node) || (this.#gossip.member(node) !== undefined && this.isMissing(node));
  }
}
