/** Maximum number of messages in a bundle. */
export const bundledMax = 1000;
/** A bundle grows up to this size. Beyond it, the cost per message no longer matters. */
const bundleBytesMax = 256 * 1024;

export interface BundlerComponents<Message> {
  /** Sends one or more messages as one. */
  readonly send: (messages: Message[]) => Promise<void>;
  /** Runs a function after the current turn. */
  readonly defer: (work: () => void) => void;
}

interface Bundle<Message> {
  readonly messages: Message[];
  bytes: number;
  readonly sent: Promise<void>;
  readonly resolve: (sent: Promise<void>) => void;
}

/**
 * Sends the messages of one turn together, in their order. grpc-js writes one message of a stream
 * per turn of the event loop, each with its own TLS record and system call.
 */
export class Bundler<Message> {
  readonly #with: BundlerComponents<Message>;
  #bundle: Bundle<Message> | undefined;

  constructor(components: BundlerComponents<Message>) {
    this.#with = components;
  }

  /**
   * @param message must not change until it is sent
   * @param bytes size of its record batches
   * @returns the result of `send` for the message's bundle
   */
  add(message: Message, bytes: number): Promise<void> {
    if (this.#bundle !== undefined && this.#bundle.bytes + bytes > bundleBytesMax) this.flush();
    const bundle = this.#bundle ?? this.#begin();
    bundle.messages.push(message);
    bundle.bytes += bytes;
    if (bundle.messages.length === bundledMax) this.flush();
    return bundle.sent;
  }

  /** Sends the waiting messages now. */
  flush(): void {
    const bundle = this.#bundle;
    this.#bundle = undefined;
    bundle?.resolve(this.#with.send(bundle.messages));
  }

  #begin(): Bundle<Message> {
    const { promise: sent, resolve } = Promise.withResolvers<void>();
    // Avoid an unhandled rejection when no caller awaits this promise.
    sent.catch(() => {});
    this.#bundle = { messages: [], bytes: 0, sent, resolve };
    this.#with.defer(() => this.flush());
    return this.#bundle;
  }
}
