import { ApiChannel, ApiError, anonymous, type ChannelCredentials, type Handler } from '@commitlog/api';
import { checkHandshake, membershipV1, type peerV1 } from '@commitlog/api/peer';
import type { ExchangeListener, Exchanges } from '@commitlog/membership';
import type { Address } from '@commitlog/runtime';
import { addressText } from '../address.js';

type GossipHandler = Handler<(typeof membershipV1.MembershipServiceDefinition)['methods']['gossip']>;

export interface GossipExchangesComponents {
  /**
   * Returns this node's handshake. Called each time, because the node may join a cluster meanwhile.
   */
  readonly self: () => peerV1.Handshake;
  /** Credentials for other nodes: mutual TLS, except on loopback. */
  readonly credentials: ChannelCredentials;
  /**
   * The `host:port` that the node at an address has published, if any. Its certificate may contain
   * only host names.
   */
  readonly targetOf?: (address: Address) => string | undefined;
}

/**
 * Number of connections that stay open after an exchange. The members are asked in turn, so a small
 * cluster needs no further TLS handshakes. In a larger one, a connection to each would cost more.
 */
const keptMax = 8;

/**
 * Exchanges of gossip over the gRPC service of the nodes, whose streams are authenticated and
 * limited to the cluster.
 */
export class GossipExchanges implements Exchanges {
  readonly #components: GossipExchangesComponents;
  #answer: ((question: Uint8Array) => Uint8Array | undefined) | undefined;
  /** Connections that no exchange uses, by their targets. The last one was used last. */
  readonly #kept: Map<string, ApiChannel> = new Map();
  #isClosed = false;

  constructor(components: GossipExchangesComponents) {
    this.#components = components;
  }

  /** Serves `Gossip`. Each frame is a question, and the next frame in return is its answer. */
  readonly gossip: GossipHandler = async (requests, { principal }, responses) => {
    let isKnown = false;
    for await (const { content } of requests) {
      if (!isKnown) {
        const self = this.#components.self();
        const theirs = content?.$case === 'handshake' ? content.value : undefined;
        checkHandshake(theirs, { self, principal });
        isKnown = true;
        await responses.write({ content: { $case: 'handshake', value: { ...self, toNodeId: theirs!.nodeId } } });
        continue;
      }
      if (content?.$case !== 'frame') throw malformed('a frame after the handshake');
      const answer = this.#answer?.(content.value);
      if (answer === undefined) throw new ApiError('UNAVAILABLE', 'this question has no answer');
      await responses.write({ content: { $case: 'frame', value: answer } });
    }
  };

  /** @param local address of a running server */
  async listen(local: Address, answer: (question: Uint8Array) => Uint8Array | undefined): Promise<ExchangeListener> {
    this.#answer = answer;
    this.#isClosed = false;
    const close = (): Promise<void> => {
      this.#answer = undefined;
      this.#isClosed = true;
      for (const channel of this.#kept.values()) channel.close();
      this.#kept.clear();
      return Promise.resolve();
    };
    return { local, close };
  }

  async ask(
    to: Address,
    question: Uint8Array,
    { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal?: AbortSignal },
  ): Promise<Uint8Array> {
    const { credentials, self, targetOf } = this.#components;
    const target = targetOf?.(to) ?? addressText(to);
    const channel = this.#kept.get(target) ?? new ApiChannel({ target }, { credentials });
    this.#kept.delete(target);
    let hasAnswered = false;
    try {
      const stream = channel
        .client(membershipV1.MembershipServiceDefinition)
        .gossip({ timeoutMs: Math.ceil(timeoutMs), ...(signal && { signal }) });
      void stream.write({ content: { $case: 'handshake', value: self() } });
      for await (const { content } of stream) {
        if (content?.$case === 'frame') {
          hasAnswered = true;
          return content.value;
        }
        const theirs = content?.$case === 'handshake' ? content.value : undefined;
        // Any node of the cluster may answer. TLS has verified that it is one.
        checkHandshake(theirs, { self: self(), principal: anonymous });
        void stream.write({ content: { $case: 'frame', value: question } });
      }
      throw new ApiError('UNAVAILABLE', 'the peer has ended the stream without an answer');
    } finally {
      if (hasAnswered) this.#keep(target, channel);
      else channel.close();
    }
  }

  #keep(target: string, channel: ApiChannel): void {
    // Another exchange with the same node may have ended meanwhile.
    if (this.#isClosed || this.#kept.has(target)) {
      channel.close();
      return;
    }
    this.#kept.set(target, channel);
    const [oldest] = this.#kept;
    if (this.#kept.size <= keptMax || oldest === undefined) return;
    this.#kept.delete(oldest[0]);
    oldest[1].close();
  }
}

function malformed(expected: string): ApiError {
  return new ApiError('INVALID_REQUEST', `expected ${expected}`, { metadata: { field: 'content' } });
}
