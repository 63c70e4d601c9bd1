import type { ChannelCredentials, Principal } from '@commitlog/api';
import { checkHandshake, type Frames, type peerV1 } from '@commitlog/api/peer';
import type { Envelope, Lane, NodeHeartbeat, RaftTransport } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import type { Generation } from '../identity/generations.js';
import { FirstContacts } from './first-contacts.js';
import { FrameDecoder } from './frame-decoder.js';
import { RaftLink } from './raft-link.js';
import { frameOfHandshake, handshakeIn, redialAfterMs } from './raft-stream.js';

export interface FramedTransportInit {
  /** This node's handshake. */
  readonly self: peerV1.Handshake;
}

/** Exchanges generations with peers, so that an older copy of a data directory is recognised. */
export interface PeerCheck {
  /** Sent with each heartbeat. */
  readonly generation: Generation | undefined;
  /** Sent with each handshake. */
  seenOf(node: string): peerV1.SeenGenerations | undefined;
  /** Called before a connection carries any packet. @throws to refuse the connection */
  greeted(theirs: peerV1.Handshake): void;
  heard(peer: peerV1.Handshake, generation: Generation | undefined): void;
}

type Heartbeat = NodeHeartbeat & { readonly generation?: Generation | undefined };

export interface FramedTransportComponents {
  /**
   * Address of a node as `host:port`; `undefined` while it is unknown. Called for every packet,
   * because it may change.
   */
  readonly addressOf: (node: string) => string | undefined;
  /** Credentials for other nodes: mutual TLS, except on loopback. */
  readonly credentials: ChannelCredentials;
  readonly check?: PeerCheck;
  readonly clock: Clock;
  /** Called when a stream to a peer cannot be opened, or fails. Raft continues without it. */
  readonly onBroken: (node: string, lane: Lane, error: unknown) => void;
}

/** A peer whose handshake was accepted. */
interface Greeted {
  readonly node: string;
  readonly theirs: peerV1.Handshake;
  readonly answer: peerV1.Handshake;
  /** Call this when its stream has ended. */
  readonly ended: () => void;
  /** Whether its stream has carried a heartbeat. */
  isHeard: boolean;
}

/**
 * Transports Raft's packets over framed connections. This node opens two connections to each peer,
 * one per lane, and only sends on them. It receives on the connections that the peers open, which
 * `serveFrames` serves.
 */
export class FramedTransport implements RaftTransport {
  readonly #self: peerV1.Handshake;
  readonly #components: FramedTransportComponents;
  readonly #contacts: FirstContacts;
  readonly #links = new Map<string, RaftLink>();
  /** Number of open streams from and to each node. */
  readonly #streams = new Map<string, number>();
  /** Nodes whose streams have all ended, until the next attempt to connect has a result. */
  readonly #suspects = new Set<string>();
  /** When the streams of each node last ended. */
  readonly #suspectedAtMs = new Map<string, number>();
  /** The start id on the newest stream from each node. */
  readonly #starts = new Map<string, number>();
  #receive: ((packet: readonly Envelope[]) => void) | null = null;
  #lost: ((node: string) => void) | undefined;
  #heard: ((node: string, heartbeat: NodeHeartbeat) => void) | undefined;
  #isClosed = false;

  constructor({ self }: FramedTransportInit, components: FramedTransportComponents) {
    this.#self = self;
    this.#components = components;
    this.#contacts = new FirstContacts(components.clock);
  }

  /** Serves a framed connection that a peer has opened. */
  async serveFrames(frames: Frames, principal: Principal): Promise<void> {
    let peer: Greeted | undefined;
    let decoder: FrameDecoder | undefined;
    try {
      await frames.receive((frame) => {
        if (peer === undefined) {
          peer = this.#greet(handshakeIn(frame), principal);
          frames.send(frameOfHandshake(peer.answer));
          return;
        }
        decoder ??= new FrameDecoder(peer.node);
        const content = decoder.decode(frame);
        if (Array.isArray(content)) this.#receive?.(content);
        else this.#takeHeartbeat(peer, content);
      });
    } finally {
      peer?.ended();
    }
  }

  send(node: string, lane: Lane, packet: readonly Envelope[]): void {
    if (this.#isClosed) return;
    const address = this.#components.addressOf(node);
    const allowed = this.#contacts.allowed(packet);
    if (address !== undefined && allowed.length > 0) this.#linkTo(node, lane, address).send(allowed);
  }

  sendHeartbeat(node: string, heartbeat: NodeHeartbeat): void {
    const address = this.#isClosed ? undefined : this.#components.addressOf(node);
    const sent: Heartbeat = { generation: this.#components.check?.generation, ...heartbeat };
    if (address !== undefined) this.#linkTo(node, 'control', address).sendHeartbeat(sent);
  }

  /** Connects to these nodes. Sends no votes until each has answered or proved unreachable. */
  contactFirst(nodes: readonly string[]): void {
    this.#contacts.expect(nodes);
    for (const node of nodes) this.connect(node);
  }

  /**
   * Connects to a node in advance, so that the first message need not wait for a TLS handshake.
   * Followers exchange no messages until their leader fails, and then every millisecond counts.
   */
  connect(node: string): void {
    const address = this.#isClosed ? undefined : this.#components.addressOf(node);
    if (address === undefined) return;
    for (const lane of ['control', 'bulk'] as const) this.#linkTo(node, lane, address).connect();
  }

  listen(
    receive: ((packet: readonly Envelope[]) => void) | null,
    lost?: (node: string) => void,
    heard?: (node: string, heartbeat: NodeHeartbeat) => void,
  ): void {
    this.#receive = receive;
    this.#lost = lost;
    this.#heard = heard;
  }

  /** Closes all connections. */
  close(): void {
    this.#isClosed = true;
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
  }

  #linkTo(node: string, lane: Lane, address: string): RaftLink {
    const name = `${lane} ${node}`;
    const known = this.#links.get(name);
    if (known?.address === address) return known;
    known?.close();
    const { credentials, clock, onBroken } = this.#components;
    const init = { node, lane, address, self: this.#self };
    const link = new RaftLink(init, {
      credentials,
      clock,
      handshake: () => this.#handshakeFor(node),
      onOpen: (theirs) => this.#opened(theirs),
      onBroken: (error) => {
        onBroken(node, lane, error);
        this.#contacts.tried(node);
        if (lane === 'control' && this.#suspects.delete(node)) this.#lost?.(node);
      },
    });
    this.#links.set(name, link);
    return link;
  }

  /**
   * Connects to a node at once, instead of after the delay that earlier failures have caused.
   *
   * @param isUseless selects the links to replace. Default: those without a connection
   */
  #reconnect(node: string, isUseless = (link: RaftLink): boolean => link.isDown): void {
    for (const lane of ['control', 'bulk'] as const) {
      const name = `${lane} ${node}`;
      const link = this.#links.get(name);
      if (link === undefined || !isUseless(link)) continue;
      link.close();
      this.#links.delete(name);
      this.#linkTo(node, lane, link.address).connect();
    }
  }

  /**
   * All streams from and to a node have ended. Its process has ended, or something between the
   * nodes has reset the connections, such as a firewall. So this connects once more. The node is
   * lost if that fails, or if the same has just happened.
   */
  #suspect(node: string): void {
    const nowMs = this.#components.clock.monotonicMs();
    const lastMs = this.#suspectedAtMs.get(node) ?? Number.NEGATIVE_INFINITY;
    this.#suspectedAtMs.set(node, nowMs);
    if (nowMs - lastMs < redialAfterMs) {
      this.#lost?.(node);
      return;
    }
    this.#suspects.add(node);
    this.#reconnect(node);
    this.connect(node);
  }

  #handshakeFor(node: string): peerV1.Handshake {
    return { ...this.#self, toNodeId: node, seen: this.#components.check?.seenOf(node) };
  }

  /**
   * Counts a stream from or to a node until the returned function is called.
   *
   * @throws as `PeerCheck.greeted` does
   */
  #opened(theirs: peerV1.Handshake): () => void {
    const node = theirs.nodeId;
    this.#components.check?.greeted(theirs);
    this.#contacts.tried(node);
    this.#suspects.delete(node);
    this.#streams.set(node, (this.#streams.get(node) ?? 0) + 1);
    return () => {
      const left = this.#streams.get(node)! - 1;
      this.#streams.set(node, left);
      if (left > 0) return;
      this.#streams.delete(node);
      if (!this.#isClosed) this.#suspect(node);
    };
  }

  /** @throws ApiError as `checkHandshake` does */
  #greet(handshake: peerV1.Handshake, principal: Principal): Greeted {
    checkHandshake(handshake, { self: this.#self, principal });
    const node = handshake.nodeId;
    // The node has just started, or its network is back.
    if (!this.#streams.has(node)) this.#reconnect(node);
    return {
      node,
      theirs: handshake,
      answer: this.#handshakeFor(node),
      ended: this.#opened(handshake),
      isHeard: false,
    };
  }

  /**
   * A power loss closes no connections. If the peer restarts before they time out, this replaces
   * them: they would lose all packets until TCP's next retransmission, which may take seconds.
   */
  #takeHeartbeat(peer: Greeted, heartbeat: Heartbeat): void {
    const { node, isHeard } = peer;
    // Only once per stream: two processes with one name would take turns.
    if (!isHeard) {
      const { start } = heartbeat;
      // The former process may have ended before it confirmed a link. Only once per process: two
      // nodes with slow handshakes would keep replacing their links.
      const isNew = this.#starts.get(node) !== start;
      this.#starts.set(node, start);
      this.#reconnect(node, (link) => link.isToOtherProcess(start) || (isNew && link.isUnconfirmed));
    }
    peer.isHeard = true;
    for (const lane of ['control', 'bulk']) this.#links.get(`${lane} ${node}`)?.notePeerStart(heartbeat.start);
    if (!this.#isClosed) this.#components.check?.heard(peer.theirs, heartbeat.generation);
    this.#heard?.(node, heartbeat);
  }
}
