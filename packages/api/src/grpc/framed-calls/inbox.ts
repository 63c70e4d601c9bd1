import { Queue } from '@commitlog/runtime';
import { ApiError } from '../../errors.js';
import { smallBytesMax } from '../large-messages.js';
import { type CallFrames, frameKinds, malformed } from './call-frames.js';

/** The memory of a waiting message in addition to its bytes. */
const feeBytes = 256;

export interface InboxInit {
  readonly messageBytesMax: number;
  /**
   * Called when a large message begins.
   *
   * @returns a function that gives its space back
   * @throws ApiError to refuse it
   */
  readonly onLarge?: (bytes: number) => () => void;
}

/** The newest large message, from its announcement until it is read. */
interface LargeMessage {
  readonly bytes: Buffer;
  readonly release: (() => void) | undefined;
  filled: number;
}

/** The messages that have arrived for one call, until they are read. */
export class Inbox {
  /** Number of messages that have arrived. */
  count = 0;
  readonly #init: InboxInit;
  /** Absent once the connection no longer waits for the reader. */
  #frames: CallFrames | undefined;
  readonly #messages = new Queue<Buffer>();
  #unreadBytes = 0;
  #large: LargeMessage | undefined;
  #end: { readonly error: ApiError | undefined } | undefined;
  #wake = (): void => {};

  constructor(init: InboxInit, frames: CallFrames) {
    this.#init = init;
    this.#frames = frames;
  }

  /** Whether a large message has arrived only in part. */
  get isReceiving(): boolean {
    return this.#large !== undefined && this.#large.filled < this.#large.bytes.length;
  }

  /**
   * Takes a frame of the kind `message` or `large`.
   *
   * @throws ApiError with which the call must end
   */
  add(kind: number, body: Buffer): void {
    if (this.#end !== undefined) throw malformed('no message after the end', 'one');
    if (kind === frameKinds.large) this.#beginLarge(body);
    else if (this.isReceiving) this.#continueLarge(this.#large!, body);
    else {
      requireSize(body.length, this.#init.messageBytesMax);
      this.#push(body);
    }
  }

  /** No more messages arrive. Those that wait can still be read, and then `error` is thrown. */
  end(error?: ApiError): void {
    this.#end ??= { error: error ?? (this.isReceiving ? malformed('the rest of a message', 'the end') : undefined) };
    if (this.isReceiving) this.#releaseLarge();
    this.#wake();
  }

  /** As {@link end}, but the connection no longer waits for the reader, which may never come. */
  detach(error: ApiError | undefined): void {
    this.end(error);
    this.#frames?.countUnread(-this.#unreadBytes);
    this.#frames = undefined;
  }

  /** Drops the messages that wait. The reader gets `error` instead. */
  drop(error: ApiError): void {
    this.end(error);
    if (this.#messages.length > 0) this.#end = { error };
    while (this.#messages.length > 0) this.#shift();
  }

  /** @throws the error of the end; errors of `decode` */
  async *read<T>(decode: (bytes: Buffer) => T): AsyncGenerator<T, void, void> {
    while (this.#messages.length > 0 || this.#end === undefined) {
      if (this.#messages.length > 0) yield decode(this.#shift());
      else {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    }
    if (this.#end.error !== undefined) throw this.#end.error;
  }

  #beginLarge(body: Buffer): void {
    if (body.length !== 4 || this.isReceiving) throw malformed('the length of a new message', 'other bytes');
    const length = body.readUInt32BE();
    requireSize(length, this.#init.messageBytesMax);
    if (length <= smallBytesMax) throw malformed(`a length above ${smallBytesMax}`, length);
    // An unread one counts towards the connection's window, and must not block its own call.
    this.#releaseLarge();
    const release = this.#init.onLarge?.(length);
    this.#large = { bytes: Buffer.allocUnsafe(length), release, filled: 0 };
  }

  #continueLarge(large: LargeMessage, part: Buffer): void {
    const leftBytes = large.bytes.length - large.filled;
    if (part.length > leftBytes) throw malformed(`the last ${leftBytes} bytes of a message`, part.length);
    large.filled += part.copy(large.bytes, large.filled);
    if (part.length === leftBytes) this.#push(large.bytes);
  }

  #releaseLarge(): void {
    this.#large?.release?.();
    this.#large = undefined;
  }

  #push(message: Buffer): void {
    this.count += 1;
    this.#messages.push(message);
    this.#countUnread(feeBytes + message.length);
    this.#wake();
  }

  #shift(): Buffer {
    const message = this.#messages.shift()!;
    if (message === this.#large?.bytes) this.#releaseLarge();
    this.#countUnread(-feeBytes - message.length);
    return message;
  }

  #countUnread(bytes: number): void {
    this.#unreadBytes += bytes;
    this.#frames?.countUnread(bytes);
  }
}

/** @throws ApiError `MESSAGE_TOO_LARGE` */
export function requireSize(bytes: number, limit: number): void {
  if (bytes <= limit) return;
  const message = `expected a message of at most ${limit} bytes, got ${bytes}`;
  throw new ApiError('MESSAGE_TOO_LARGE', message, { metadata: { limit } });
}
