import { type ApiChannel, ApiError, type CallContext, type CallSettings } from '@commitlog/api';
import { forwardedHeaders } from '@commitlog/api/peer';
import { subjectOf } from '@commitlog/auth/server';
import type { Clock } from '@commitlog/runtime';
import { type Dialer, openChannel } from './open-channel.js';

export interface ForwardingComponents extends Dialer {
  /** `host:port` of a node, if known. */
  readonly addressOf: (node: string) => string | undefined;
  readonly clock: Clock;
}

/** A call to another node for a client of this one. */
export interface ForwardedCall {
  readonly channel: ApiChannel;
  /** They name the client, and end the call together with that of the client. */
  readonly settings: CallSettings;
  /**
   * Call this when the call has ended.
   *
   * @param isLeft whether the caller has left the responses before their end
   */
  readonly release: (isLeft?: boolean) => void;
}

/** A bidirectional call to another node. */
export interface ForwardedStream extends ForwardedCall {
  /** Whether it uses gRPC, although a new call would get the cheaper framed connection. */
  readonly isOutdated: () => boolean;
}

type Client = Pick<CallContext, 'principal' | 'timesForwarded' | 'signal' | 'deadlineMs'>;

interface Connection {
  /** `host:port`. */
  readonly target: string;
  readonly channel: ApiChannel;
  calls: number;
  cancelled: number;
}

/** For a call that belongs to no single client. */
export const ofThisNode: CallContext = {
  method: '',
  principal: { kind: 'client', subject: '' },
  peer: '',
  deadlineMs: Number.POSITIVE_INFINITY,
  // One signal for all calls would collect their listeners, and Node.js warns at eleven.
  get signal(): AbortSignal {
    return new AbortController().signal;
  },
  mayUse: () => true,
  timesForwarded: 0,
};

/** Number of calls per connection, below the limit of a server. */
const callsMax = 100;
/**
 * After this many cancelled calls, a connection gets no new ones. Node.js ends a connection with
 * all its calls after 1000 cancellations, plus 33 per second.
 */
const cancelledMax = 500;

/** Passes calls of clients on to other nodes. The calls share connections. */
export class Forwarding {
  readonly #with: ForwardingComponents;
  /** By node. */
  readonly #connections = new Map<string, readonly Connection[]>();

  constructor(components: ForwardingComponents) {
    this.#with = components;
  }

  /** @throws ApiError `UNAVAILABLE` if the address of the node is not known; the signal's reason */
  open(node: string, client: Client): ForwardedCall {
    return this.#callOn(this.#connectionTo(node, client), node, client);
  }

  /**
   * As {@link open}, but on frames, where the messages of one tick share a write. grpc-js writes
   * one message per turn of the event loop, so the other node would form rounds of single appends.
   * The first streams use gRPC, so that none waits for another handshake.
   */
  openStream(node: string, client: Client): ForwardedStream {
    const connection = this.#connectionTo(node, client);
    const { channel, target } = connection;
    const isFramed = channel.hasFrames(target);
    if (!isFramed) void channel.connectFrames(target);
    const { settings, release } = this.#callOn(connection, node, client, isFramed);
    const isOutdated = (): boolean => !isFramed && channel.hasFrames(target);
    return { channel, settings: { ...settings, ...(isFramed && { framedTo: target }) }, release, isOutdated };
  }

  close(): void {
    for (const { channel } of [...this.#connections.values()].flat()) channel.close();
    this.#connections.clear();
  }

  #callOn(connection: Connection, node: string, client: Client, isFramed = false): ForwardedCall {
    const { principal, timesForwarded, signal, deadlineMs } = client;
    connection.calls += 1;
    const leftMs = deadlineMs - this.#with.clock.wallMs();
    return {
      channel: connection.channel,
      settings: {
        signal,
        metadata: forwardedHeaders({ subject: subjectOf(principal), times: timesForwarded + 1 }),
        ...(leftMs !== Number.POSITIVE_INFINITY && { timeoutMs: Math.max(leftMs, 1) }),
      },
      release: (isLeft) => {
        if (!isFramed && (isLeft === true || signal.aborted)) connection.cancelled += 1;
        connection.calls -= 1;
        if (connection.calls === 0) this.#closeUnused(node);
      },
    };
  }

  #connectionTo(node: string, { signal }: Client): Connection {
    // The call to the other node would fail at once, and never be released.
    signal.throwIfAborted();
    const target = this.#with.addressOf(node);
    if (target === undefined) throw new ApiError('UNAVAILABLE', `the address of node "${node}" is not known yet`);
    const connections = this.#connections.get(node) ?? [];
    const free = connections.find((each) => each.calls < callsMax && isUsable(each, target));
    if (free !== undefined) return free;
    const connection = { target, channel: openChannel(target, this.#with), calls: 0, cancelled: 0 };
    this.#connections.set(node, [...connections, connection]);
    return connection;
  }

  /** Closes the connections without calls, unless one is the node's only usable connection. */
  #closeUnused(node: string): void {
    const connections = this.#connections.get(node) ?? [];
    const target = this.#with.addressOf(node);
    const usable = connections.filter((each) => isUsable(each, target));
    const spare = usable.some(({ calls }) => calls > 0) ? undefined : usable[0];
    const kept = connections.filter((each) => each.calls > 0 || each === spare);
    for (const each of connections) if (!kept.includes(each)) each.channel.close();
    this.#connections.set(node, kept);
  }
}

/** @param target the node's present address. In Kubernetes, each restart may change it */
function isUsable(connection: Connection, target: string | undefined): boolean {
  return connection.target === target && connection.cancelled < cancelledMax;
}
