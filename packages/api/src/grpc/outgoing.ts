import { ApiError } from '../errors.js';
import type { Codec } from '../service.js';
import { encode } from './codec.js';

/**
 * Maximum number of bytes that wait in this process for a slow reader. One message may exceed it.
 */
const unsentBytesMax = 1_048_576;
/** The result of nearly all writes. */
const hasRoom = Promise.resolve();

/** Shared, because a new error for each call would capture a stack. */
export const callIsOver: ApiError = new ApiError('CANCELLED', 'the call is over');

/** The part of a `Writable` that takes encoded messages. */
export interface MessageSink {
  readonly writableNeedDrain: boolean;
  write(message: Buffer, onSent: () => void): boolean;
  end(): void;
}

/**
 * The sending side of a stream, at a server or a client. Its buffer is bounded if the caller awaits
 * each `write`.
 */
export class Outgoing<T> {
  readonly #stream: MessageSink;
  readonly #codec: Codec<T>;
  #unsentBytes = 0;
  #waiting: Array<{ readonly resolve: () => void; readonly reject: (error: Error) => void }> = [];
  #over: Error | undefined;
  #hasEnded = false;

  constructor(stream: MessageSink, codec: Codec<T>) {
    this.#stream = stream;
    this.#codec = codec;
  }

  /** Number of written bytes that have not been passed to the network. */
  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  /**
   * Sends a message. It is encoded at once, so the caller may change it afterwards. Messages keep
   * their order.
   *
   * @returns resolves when the next message may be written. Await it: otherwise the buffer grows
   * without limit.
   * @throws ApiError with the reason why the call has ended; TypeError after {@link end}; errors of
   * the codec for an invalid message
   */
  write(message: T): Promise<void> {
    let written: Promise<void>;
    try {
      if (this.#write(message)) return hasRoom;
      written = new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
    } catch (error) {
      written = Promise.reject(error as Error);
    }
    // Avoid an unhandled rejection when the caller does not await the promise.
    written.catch(() => {});
    return written;
  }

  /** @returns whether the next message may be written at once */
  #write(message: T): boolean {
    this.#requireOpen();
    if (this.#hasEnded) throw new TypeError('nothing more can be written: the stream was ended');
    const bytes = encode(this.#codec, message);
    this.#unsentBytes += bytes.length;
    const isAccepting = this.#stream.write(bytes, () => this.#sent(bytes.length));
    // The message itself may have ended the call.
    this.#requireOpen();
    return isAccepting && this.#unsentBytes <= unsentBytesMax;
  }

  /** Ends the stream. Written messages are still sent. */
  end(): void {
    this.#hasEnded = true;
    this.#stream.end();
  }

  /** Rejects all waiting writes: the call has ended. */
  close(reason: Error = callIsOver): void {
    if (this.#over !== undefined) return;
    this.#over = reason;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const { reject } of waiting) reject(reason);
  }

  #requireOpen(): void {
    if (this.#over !== undefined) throw this.#over;
  }

  #sent(byteLength: number): void {
    this.#unsentBytes -= byteLength;
    if (this.#unsentBytes > unsentBytesMax || this.#stream.writableNeedDrain) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const { resolve } of waiting) resolve();
  }
}
