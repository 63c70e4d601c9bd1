import { ApiError } from '../errors.js';

/** Messages up to this size are bounded by the number of calls alone. */
export const smallBytesMax: number = 2 * 1024 * 1024;

/**
 * Time limit for receiving a large message, in milliseconds. Meanwhile it uses space that others
 * need.
 */
export const largeMessageMs = 60_000;

/** Number of messages that are decompressed at the same time. */
const decompressedAtOnceMax = 4;

/**
 * Bounds the total memory for large messages of clients, from their first bytes until their
 * handlers have finished. A message without space is refused. Its client must not wait instead: the
 * data that it had sent would fill the flow-control window of its connection, and block messages
 * that have space.
 */
export class LargeMessages {
  readonly #bytesMax: number;
  readonly #waiting: (() => void)[] = [];
  #bytes = 0;
  #decompressed = 0;

  constructor({ bytesMax }: { readonly bytesMax: number }) {
    this.#bytesMax = bytesMax;
  }

  isLarge(bytes: number): boolean {
    return bytes > smallBytesMax;
  }

  /**
   * @returns gives the space back, to be called once; `undefined` if there is no space. One message
   *   always has space.
   */
  enter(bytes: number): (() => void) | undefined {
    if (this.#bytes > 0 && this.#bytes + bytes > this.#bytesMax) return undefined;
    this.#bytes += bytes;
    return () => {
      this.#bytes -= bytes;
    };
  }

  /**
   * Decompresses a message as soon as few others are being decompressed. Ten kilobytes can become
   * ten megabytes, which is known only afterwards.
   */
  async inTurn(decompress: () => Promise<Buffer>): Promise<Buffer> {
    if (this.#decompressed < decompressedAtOnceMax) this.#decompressed += 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await decompress();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#decompressed -= 1;
      else next();
    }
  }
}

export function noSpace(): ApiError {
  const message = 'too many large messages are being received: send this one again';
  return new ApiError('OVERLOADED', message, { retryAfterMs: 100 });
}

export function tooSlow(): ApiError {
  return new ApiError('DEADLINE_EXCEEDED', `a large message took longer than ${largeMessageMs} ms to arrive`);
}
