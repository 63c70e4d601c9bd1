import { ApiError } from '@commitlog/api';
import type { Envelope, NodeHeartbeat } from '@commitlog/raft';
import { decodeJsonFrame } from './json-frames.js';
import { FrameUnpacker, isPacked } from './packed-frames.js';

/** Decodes the frames of one connection, in their order. */
export class FrameDecoder {
  readonly #sender: string;
  readonly #unpacker: FrameUnpacker;

  constructor(sender: string) {
    this.#sender = sender;
    this.#unpacker = new FrameUnpacker(sender);
  }

  /**
   * The data of the result are views of the received bytes. This checks only the form of the frame,
   * and that the sender speaks for itself. Raft checks the content.
   *
   * @throws ApiError `MALFORMED_MESSAGE`; as `decodeJsonFrame` does
   */
  decode(frame: Buffer): Envelope[] | NodeHeartbeat {
    try {
      return isPacked(frame) ? this.#unpacker.unpack(frame) : decodeJsonFrame(frame, this.#sender);
    } catch (cause) {
      if (cause instanceof ApiError) throw cause;
      throw new ApiError('MALFORMED_MESSAGE', `cannot decode a frame: ${(cause as Error).message}`, { cause });
    }
  }
}
