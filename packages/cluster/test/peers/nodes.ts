import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { ApiServer, ChannelCredentials, ServerCredentials } from '@commitlog/api';
import { peerProtocol, type peerV1 } from '@commitlog/api/peer';
import { type Envelope, type Lane, memberId, type NodeHeartbeat, type RaftTransport } from '@commitlog/raft';
import { nodeClock } from '@commitlog/runtime/node';
import { FramedTransport } from '../../src/peers/raft-transport.js';

export function handshakeOf(nodeId: string, clusterId = 'c1'): peerV1.Handshake {
  const { min, max } = peerProtocol;
  const anyPeer = { toNodeId: '', toStorageId: '' };
  return { protocolMin: min, protocolMax: max, clusterId, nodeId, storageId: `disk of ${nodeId}`, ...anyPeer };
}

export function heartbeat(from: string, to: string, id: number, group = 'g'): Envelope {
  const header = { id, from: memberId(from, '1'), to: memberId(to, '1'), term: 1 };
  return { group, message: { kind: 'heartbeat', ...header, round: id, commit: 0 } };
}

const markers = 'markers';

interface NodeOptions {
  readonly self?: peerV1.Handshake;
}

/** A node: a server, its transport, and the errors of its streams. */
export class Node implements RaftTransport {
  readonly name: string;
  readonly transport: FramedTransport;
  /** The time that its transport reads. Default: the real time. */
  nowMs: number | undefined;
  readonly broken: { readonly node: string; readonly lane: Lane; readonly error: unknown }[] = [];
  /** Errors that the server could not explain. */
  readonly defects: unknown[] = [];
  /** Nodes whose connections have all closed. */
  readonly lost: string[] = [];
  /** The heartbeats of other nodes, each with its sender. */
  readonly heard: (readonly [node: string, heartbeat: NodeHeartbeat])[] = [];
  readonly #server: ApiServer;
  #listener: ((packet: readonly Envelope[]) => void) | null = null;
  readonly #awaited = new Map<number, () => void>();

  private constructor(name: string, addresses: Map<string, string>, { self = handshakeOf(name) }: NodeOptions) {
    this.name = name;
    this.transport = new FramedTransport(
      { self },
      {
        addressOf: (node) => addresses.get(node),
        credentials: ChannelCredentials.createInsecure(),
        clock: { ...nodeClock, monotonicMs: () => this.nowMs ?? nodeClock.monotonicMs() },
        onBroken: (node, lane, error) => this.broken.push({ node, lane, error }),
      },
    );
    this.transport.listen(
      (packet) => {
        const sent = packet.filter(({ group }) => group !== markers);
        if (sent.length > 0) this.#listener?.(sent);
        for (const { group, message } of packet) if (group === markers) this.#awaited.get(message.id)?.();
      },
      (node) => this.lost.push(node),
      (node, heartbeat) => this.heard.push([node, heartbeat]),
    );
    this.#server = new ApiServer(
      { address: '127.0.0.1:0' },
      {
        credentials: ServerCredentials.createInsecure(),
        security: 'insecure',
        onDefect: ({ error }) => void this.defects.push(error),
      },
    );
    this.#server.serveFrames((frames, principal) => this.transport.serveFrames(frames, principal));
  }

  static async start(name: string, addresses: Map<string, string>, options: NodeOptions = {}): Promise<Node> {
    const node = new Node(name, addresses, options);
    await node.#server.start();
    addresses.set(name, node.address);
    return node;
  }

  get address(): string {
    return `127.0.0.1:${this.#server.port}`;
  }

  send(node: string, lane: Lane, packet: readonly Envelope[]): void {
    this.transport.send(node, lane, packet);
  }

  listen(listener: ((packet: readonly Envelope[]) => void) | null): void {
    this.#listener = listener;
  }

  /**
   * Resolves when everything that this node has sent to another has arrived. A lane keeps its
   * order.
   */
  async flush(to: Node): Promise<void> {
    for (const lane of ['control', 'bulk'] as const) {
      const id = Math.floor(performance.now() * 1000);
      await new Promise<void>((arrived) => {
        to.#awaited.set(id, arrived);
        this.send(to.name, lane, [heartbeat(this.name, to.name, id, markers)]);
      });
    }
  }

  async stop(): Promise<void> {
    this.transport.close();
    await this.#server.stop(0);
  }
}

/** Forwards TCP connections to a node, and can reset all of them, as a firewall does. */
export async function relayTo({ address }: Node) {
  const sockets = new Set<Socket>();
  let accepted = 0;
  let stalls = 0;
  const server = createServer((near) => {
    accepted += 1;
    const far = connect(Number(address.split(':')[1]), '127.0.0.1');
    for (const socket of [near, far]) {
      sockets.add(socket);
      socket
        .on('error', () => {})
        .on('close', () => {
          sockets.delete(socket);
          near.destroy();
          far.destroy();
        });
    }
    if (stalls > 0) stalls -= 1;
    else near.pipe(far).pipe(near);
  });
  const reset = (): void => {
    for (const socket of sockets) socket.resetAndDestroy();
  };
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    reset,
    /** Number of connections so far. */
    accepted: () => accepted,
    /** Accepts the next connections and never answers, as if the power failed in the handshake. */
    stall: (count: number) => {
      stalls = count;
    },
    /** Drops all further data of the open connections and keeps them open, as in a power loss. */
    silence: () => {
      for (const socket of sockets) socket.unpipe().resume();
    },
    stop: async () => {
      const closed = new Promise((resolve) => void server.close(resolve));
      reset();
      await closed;
    },
  };
}
