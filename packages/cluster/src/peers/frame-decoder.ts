import { ApiError } from '@commitlog/api';
import type { Envelope, NodeHeartbeat } from '@commitlog/raft';
import { decodeJsonFrame } from './json-frames.js';
import { FrameUnpacker, isPacked } from './packed-frames.js';
import { decodeShortFrame, isShort, type Route, routeOf } from './short-frames.js';

/** Decodes the frames of one connection, in their order. */
export class FrameDecoder {
  readonly #sender: string;
  readonly #unpacker: FrameUnpacker;
  /** For the next short frame. */
  #route: Route | undefined;

  constructor(sender: string) {
    this.#sender = sender;
    this.#unpacker = new FrameUnpacker(sender);
  }

  /**
   * The data of the result are views of the received bytes. This checks only the form of the frame,
   * and that the sender speaks for itself. Raft checks the content.
   *
   * @throws ApiError `MALFORMED_MESSAGE`; as `requireSender` does
   */
  decode(frame: Buffer): Envelope[] | NodeHeartbeat {
    try {
      if (isPacked(frame)) return this.#unpacker.unpack(frame);
      if (isShort(frame)) {
        if (this.#route === undefined) throw new Error('expected a message with names before a short one');
        return [{ group: this.#route.group, message: decodeShortFrame(frame, this.#route) }];
      }
      const content = decodeJsonFrame(frame, this.#sender);
      if (Array.isArray(content)) this.#route = routeAfter(content);
      return content;
    } catch (cause) {
      if (cause instanceof ApiError) throw cause;
      throw new ApiError('MALFORMED_MESSAGE', `cannot decode a frame: ${(cause as Error).message}`, { cause });
    }
  }
}

function routeAfter(packet: readonly Envelope[]): Route | undefined {
  const last = packet.at(-1);
  return last && routeOf(last);
}
