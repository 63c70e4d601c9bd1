import { membersOf, nodeOf } from '@commitlog/raft';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import type { Wakeup } from '@commitlog/runtime';
import type { FramedTransport } from '../peers/raft-transport.js';

export interface PeerConnectionsComponents {
  readonly log: { readonly member: Pick<ReplicatedLog['member'], 'self' | 'status'> };
  readonly transport: Pick<FramedTransport, 'connect'>;
  /** Rung when gossip has news, so that a returning node is contacted at once. */
  readonly wakeup: Wakeup;
}

/** Interval between attempts to connect to missing nodes. */
const everyMs = 1000;

/**
 * Keeps connections to all other members. Followers exchange no messages until their leader fails.
 * If they only connected then, every election would include TLS handshakes, and candidates that do
 * not hear of each other in time would split the vote.
 */
export class PeerConnections {
  readonly #with: PeerConnectionsComponents;
  readonly #stopped = new AbortController();
  #isStarted = false;

  constructor(components: PeerConnectionsComponents) {
    this.#with = components;
  }

  start(): void {
    if (this.#isStarted) return;
    this.#isStarted = true;
    void this.#run();
  }

  stop(): void {
    this.#stopped.abort();
  }

  async #run(): Promise<void> {
    const { log, transport, wakeup } = this.#with;
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      const { self, status } = log.member;
      for (const member of membersOf(status.configuration.configuration)) {
        if (member !== self) transport.connect(nodeOf(member));
      }
      await wakeup.next(everyMs, signal);
    }
  }
}
