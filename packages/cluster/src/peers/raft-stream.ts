import { ApiError, type ChannelCredentials } from '@commitlog/api';
import { connectFrames, type Frames, peerV1 } from '@commitlog/api/peer';
import type { Envelope, NodeHeartbeat } from '@commitlog/raft';
import { frameOfHeartbeat } from './json-frames.js';
import { FramePacker } from './packed-frames.js';

/** Minimum delay after a lost or refused connection before the next attempt, in ms. */
export const redialAfterMs = 100;

export interface RaftStreamComponents {
  readonly credentials: ChannelCredentials;
}

/** The framed connection of one lane to one peer. After a run has ended, another one may begin. */
export class RaftStream {
  readonly #address: string;
  readonly #with: RaftStreamComponents;
  readonly #closed = new AbortController();
  #frames: Frames | undefined;
  #packer = new FramePacker();

  constructor({ address }: { readonly address: string }, components: RaftStreamComponents) {
    this.#address = address;
    this.#with = components;
  }

  /** Bytes that were not passed to the network yet. */
  get unsentBytes(): number {
    return this.#frames?.unsentBytes ?? 0;
  }

  /**
   * Connects, and sends a handshake. Returns or throws when the connection has ended.
   *
   * @param onAnswer called with the peer's handshake. From then on packets may be sent
   */
  async run(handshake: peerV1.Handshake, onAnswer: (theirs: peerV1.Handshake) => void): Promise<void> {
    const init = { target: this.#address, signal: this.#closed.signal };
    const frames = await connectFrames(init, this.#with);
    this.#frames = frames;
    this.#packer = new FramePacker();
    try {
      frames.send(frameOfHandshake(handshake));
      await frames.receive((frame) => onAnswer(handshakeIn(frame)));
    } finally {
      this.#frames = undefined;
      frames.close();
    }
  }

  sendPacket(packet: readonly Envelope[]): void {
    this.#frames?.send(this.#packer.pack(packet));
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
