import { checkHandshake, type peerV1 } from '@commitlog/api/peer';
import { type Envelope, isSnapshotPart, type Lane, type NodeHeartbeat } from '@commitlog/raft';
import { batchBytesMaxLargest } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import { RaftStream, type RaftStreamComponents, redialAfterMs } from './raft-stream.js';

/**
 * Maximum number of bytes that wait for a peer. Further packets are dropped; Raft sends them again.
 * The limit covers everything that Raft has in flight to one follower: less than 8 MiB, and one
 * more batch.
 */
const unsentBytesMax: { readonly [L in Lane]: number } = { control: 2 ** 20, bulk: 9 * 2 ** 20 + batchBytesMaxLargest };

/** Up to this size, packets of one turn of the event loop share a message. */
const joinedBytesMax = 2 ** 18;

/**
 * A peer that runs answers the handshake and sends a heartbeat within this time, in ms. A restart
 * after a power loss takes longer.
 */
const confirmMs = 1000;

/** The peer and the lane of a link. */
export interface LinkInit {
  /** The node at the other end. */
  readonly node: string;
  readonly lane: Lane;
  /** `host:port`. */
  readonly address: string;
  /** This node's handshake, with which the peer's is compared. */
  readonly self: peerV1.Handshake;
}

export interface LinkComponents extends RaftStreamComponents {
  readonly clock: Clock;
  /** Returns the handshake for the peer. */
  readonly handshake: () => peerV1.Handshake;
  /**
   * Called when the peer has answered the handshake. The returned function is called when the
   * stream ends. If it throws, nothing is sent.
   */
  readonly onOpen: (theirs: peerV1.Handshake) => () => void;
  /** Called when a stream could not be opened, or has failed. */
  readonly onBroken: (error: unknown) => void;
}

interface Waiting {
  readonly envelopes: Envelope[];
  bytes: number;
}

/**
 * One lane to one peer, with its own connection. `send` and `connect` open the connection if there
 * is none, but not within 100 ms after a failure.
 */
export class RaftLink {
  readonly address: string;
  readonly #init: LinkInit;
  readonly #components: LinkComponents;
  readonly #stream: RaftStream;
  /** Packets that wait for the end of the turn, or for the peer's handshake. */
  #waiting: Waiting[] = [];
  #waitingBytes = 0;
  /** Number of packets in this turn of the event loop, and in the last one that had any. */
  #inTurn = 0;
  #inLastTurn = 0;
  #state: 'down' | 'connecting' | 'ready' = 'down';
  /** Start id in the peer's first heartbeat since the connection became ready. */
  #peerStart: number | undefined;
  #dialedAtMs = 0;
  #redialAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(init: LinkInit, components: LinkComponents) {
    this.address = init.address;
    this.#init = init;
    this.#components = components;
    this.#stream = new RaftStream(init, components);
  }

  /** Whether there is neither a connection nor an attempt to open one. */
  get isDown(): boolean {
    return this.#state === 'down';
  }

  /** Whether the link began to connect a while ago, and has not learned the peer's start id. */
  get isUnconfirmed(): boolean {
    const ageMs = this.#components.clock.monotonicMs() - this.#dialedAtMs;
    return !this.isDown && this.#peerStart === undefined && ageMs >= confirmMs;
  }

  /**
   * Sends a packet at the end of this turn of the event loop, because a message costs more than its
   * content: with many active groups, the packets of a turn share one. While packets come one at a
   * time, it is sent at once. Drops the packet if there is no connection, or if too much is
   * waiting.
   */
  send(packet: readonly Envelope[]): void {
    if (this.#isClosed) return;
    if (this.isDown && !this.#dial()) return;
    const unsentBytes = this.#waitingBytes + this.#stream.unsentBytes;
    const bytes = bytesOf(packet);
    // A packet of any size is accepted if no other is waiting.
    if (unsentBytes > 0 && unsentBytes + bytes > unsentBytesMax[this.#init.lane]) return;
    const last = this.#waiting.at(-1);
    if (last !== undefined && last.bytes + bytes <= joinedBytesMax) {
      last.envelopes.push(...packet);
      last.bytes += bytes;
    } else this.#waiting.push({ envelopes: [...packet], bytes });
    this.#waitingBytes += bytes;
    if (this.#state === 'ready') this.#flushSoon();
  }

  /** Sends a heartbeat of this node. Only on the lane `control`. Drops it without a connection. */
  sendHeartbeat(heartbeat: NodeHeartbeat): void {
    this.connect();
    if (this.#state !== 'ready' || this.#stream.unsentBytes > unsentBytesMax.control) return;
    this.#stream.sendHeartbeat(heartbeat);
  }

  /** Connects now, unless there is a connection, or the last one failed a moment ago. */
  connect(): void {
    if (!this.#isClosed && this.isDown) this.#dial();
  }

  /** Called with the start id in each heartbeat of the peer. */
  notePeerStart(start: number): void {
    if (this.#state === 'ready') this.#peerStart ??= start;
  }

  /** Whether the connection leads to another process than the one with this start id. */
  isToOtherProcess(start: number): boolean {
    return this.#peerStart !== undefined && this.#peerStart !== start;
  }

  close(): void {
    this.#isClosed = true;
    this.#stream.close();
  }

  #dial(): boolean {
    if (this.#components.clock.monotonicMs() < this.#redialAt) return false;
    void this.#run();
    return true;
  }

  /**
   * Sends the handshake, then the waiting packets once the peer has answered. Returns when the
   * stream has ended.
   */
  async #run(): Promise<void> {
    const { self, node } = this.#init;
    let ended: (() => void) | undefined;
    this.#state = 'connecting';
    this.#dialedAtMs = this.#components.clock.monotonicMs();
    try {
      await this.#stream.run(this.#components.handshake(), (handshake) => {
        // Refuse to talk to any node but the expected one.
        checkHandshake(handshake, { self, principal: { kind: 'node', cluster: '', nodeId: node } });
        ended ??= this.#components.onOpen(handshake);
        this.#state = 'ready';
        this.#flush();
      });
    } catch (error) {
      if (!this.#isClosed) this.#components.onBroken(error);
    } finally {
      [this.#state, this.#waiting, this.#waitingBytes] = ['down', [], 0];
      this.#peerStart = undefined;
      this.#redialAt = this.#components.clock.monotonicMs() + redialAfterMs;
      ended?.();
    }
  }

  #flushSoon(): void {
    this.#inTurn += 1;
    if (this.#inTurn > 1) return;
    if (this.#inLastTurn <= 1) this.#flush();
    this.#components.clock.after(0, () => {
      [this.#inLastTurn, this.#inTurn] = [this.#inTurn, 0];
      // Another stream may have to wait for its handshake.
      if (this.#state === 'ready') this.#flush();
    });
  }

  #flush(): void {
    const waiting = this.#waiting;
    [this.#waiting, this.#waitingBytes] = [[], 0];
    for (const { envelopes } of waiting) this.#stream.sendPacket(envelopes);
  }
}

/** Approximate size of a packet in the protocol. */
function bytesOf(packet: readonly Envelope[]): number {
  const headerBytes = 128;
  return packet.reduce((sum, { message }) => {
    if (message.kind === 'append' || message.kind === 'fetched') {
      return message.entries.reduce((bytes, { data }) => bytes + data.length + 32, sum + headerBytes);
    }
    return sum + headerBytes + (isSnapshotPart(message) ? message.data.length : 0);
  }, 0);
}
