import { ApiChannel, ApiError, type ChannelCredentials, type Duplex } from '@commitlog/api';
import { connectFrames, type Frames, peerV1, protocolNumbers, raftV1 } from '@commitlog/api/peer';
import type { Envelope, Lane, NodeHeartbeat } from '@commitlog/raft';
import { frameOfHeartbeat, frameOfPacket } from './json-frames.js';
import { FramePacker } from './packed-frames.js';
import { encodePacket } from './raft-codec.js';

/** Minimum delay after a lost or refused connection before the next attempt, in ms. */
export const redialAfterMs = 100;

/** Carries one lane to one peer. After a run has ended, another one may begin. */
export interface RaftStream {
  /**
   * Connects, and sends a handshake. Returns or throws when the connection has ended.
   *
   * @param onAnswer called with the peer's handshake. From then on packets may be sent
   */
  run(handshake: peerV1.Handshake, onAnswer: (theirs: peerV1.Handshake | undefined) => void): Promise<void>;
  sendPacket(packet: readonly Envelope[]): void;
  sendHeartbeat(heartbeat: NodeHeartbeat): void;
  /** Bytes that were not passed to the network yet. */
  readonly unsentBytes: number;
  close(): void;
}

export interface FramedStreamComponents {
  readonly credentials: ChannelCredentials;
  /** Whether all nodes can read packed frames. */
  readonly allowsPackedFrames: () => boolean;
}

/** A framed connection, for clusters whose nodes all know them. */
export class FramedStream implements RaftStream {
  readonly #address: string;
  readonly #with: FramedStreamComponents;
  readonly #closed = new AbortController();
  #frames: Frames | undefined;
  #packer = new FramePacker();
  /** The cluster's protocol number ignores removed nodes, which may still have replicas. */
  #peerKnowsPackedFrames = false;

  constructor({ address }: { readonly address: string }, components: FramedStreamComponents) {
    this.#address = address;
    this.#with = components;
  }

  get unsentBytes(): number {
    return this.#frames?.unsentBytes ?? 0;
  }

  async run(handshake: peerV1.Handshake, onAnswer: (theirs: peerV1.Handshake) => void): Promise<void> {
    const init = { target: this.#address, signal: this.#closed.signal };
    const frames = await connectFrames(init, this.#with);
    this.#frames = frames;
    this.#packer = new FramePacker();
    try {
      frames.send(frameOfHandshake(handshake));
      await frames.receive((frame) => {
        const theirs = handshakeIn(frame);
        this.#peerKnowsPackedFrames = theirs.protocolMax >= protocolNumbers.packedFrames;
        onAnswer(theirs);
      });
    } finally {
      this.#frames = undefined;
      frames.close();
    }
  }

  sendPacket(packet: readonly Envelope[]): void {
    const mayPack = this.#peerKnowsPackedFrames && this.#with.allowsPackedFrames();
    this.#frames?.send(mayPack ? this.#packer.pack(packet) : frameOfPacket(packet));
  }

  sendHeartbeat(heartbeat: NodeHeartbeat): void {
    this.#frames?.send(frameOfHeartbeat(heartbeat));
  }

  close(): void {
    this.#closed.abort();
  }
}

/** The first frame in each direction. */
export function frameOfHandshake(handshake: peerV1.Handshake): Uint8Array[] {
  return [peerV1.Handshake.encode(handshake).finish()];
}

/** @throws ApiError `MALFORMED_MESSAGE` */
export function handshakeIn(frame: Buffer): peerV1.Handshake {
  try {
    return peerV1.Handshake.decode(frame);
  } catch (cause) {
    throw new ApiError('MALFORMED_MESSAGE', 'expected a handshake in the first frame', { cause });
  }
}

/**
 * Keeps the connections of the two lanes apart. By default, grpc-js shares connections to the same
 * address.
 */
const ownConnection = {
  'grpc.use_local_subchannel_pool': 1,
  'grpc.initial_reconnect_backoff_ms': redialAfterMs,
  // An election may wait for a node that has just started.
  'grpc.max_reconnect_backoff_ms': 300,
};

/** A gRPC stream, which every release knows. */
export class GrpcStream implements RaftStream {
  readonly #lane: Lane;
  readonly #channel: ApiChannel;
  #stream: Duplex<raftV1.ControlRequest, raftV1.ControlResponse> | undefined;

  constructor(
    { address, lane }: { readonly address: string; readonly lane: Lane },
    { credentials }: { readonly credentials: ChannelCredentials },
  ) {
    this.#lane = lane;
    this.#channel = new ApiChannel({ target: address, options: ownConnection }, { credentials });
  }

  get unsentBytes(): number {
    return this.#stream?.unsentBytes ?? 0;
  }

  async run(handshake: peerV1.Handshake, onAnswer: (theirs: peerV1.Handshake | undefined) => void): Promise<void> {
    this.#stream = this.#channel.client(raftV1.RaftServiceDefinition)[this.#lane]();
    try {
      this.#write({ $case: 'handshake', value: handshake });
      for await (const response of this.#stream) onAnswer(response.handshake);
    } finally {
      this.#stream = undefined;
    }
  }

  sendPacket(packet: readonly Envelope[]): void {
    this.#write({ $case: 'packet', value: encodePacket(packet) });
  }

  sendHeartbeat({ left, ...numbers }: NodeHeartbeat): void {
    this.#write({ $case: 'heartbeat', value: { ...numbers, left: [...left] } });
  }

  close(): void {
    this.#stream?.cancel();
    this.#channel.close();
  }

  #write(content: raftV1.ControlRequest['content']): void {
    this.#stream?.write({ content }).catch(() => {
      // The stream has ended. Its reader gets the error, and Raft sends lost messages again.
    });
  }
}
