/** As `streamWindowBytes` of a server, and the buffer of `Outgoing`. */
const windowBytes = 4 * 2 ** 20;
const unsentBytesMax = 2 ** 20;

/** Sends a message. The receiver calls `onRead` when its program takes the message. */
type Transmit = (onRead: () => void) => void;

/** HTTP/2's flow control for one direction of a call: a slow reader makes the writer wait. */
export class FlowWindow {
  /** Size of the messages that wait in the writer's process. */
  unsentBytes = 0;
  readonly #sendUpdate: (update: () => void) => void;
  readonly #unsent: { readonly bytes: number; readonly transmit: Transmit }[] = [];
  readonly #writes: { readonly resolve: () => void; readonly reject: (error: Error) => void }[] = [];
  #freeBytes = windowBytes;
  /** Read since the last window update. */
  #readBytes = 0;

  /** @param sendUpdate carries a window update from the reader to the writer */
  constructor(sendUpdate: (update: () => void) => void) {
    this.#sendUpdate = sendUpdate;
  }

  /** @returns resolves when the next message may be written */
  write(bytes: number, transmit: Transmit): Promise<void> {
    this.#unsent.push({ bytes, transmit });
    this.unsentBytes += bytes;
    this.#flush();
    if (this.unsentBytes <= unsentBytesMax) return Promise.resolve();
    const written = new Promise<void>((resolve, reject) => this.#writes.push({ resolve, reject }));
    // As with `Outgoing.write`, the caller need not await it.
    written.catch(() => {});
    return written;
  }

  /** Call this when the call has ended for the writer. */
  failWrites(error: Error): void {
    for (const { reject } of this.#writes.splice(0)) reject(error);
  }

  #flush(): void {
    while (this.#unsent.length > 0 && this.#freeBytes > 0) {
      const { bytes, transmit } = this.#unsent.shift()!;
      this.#freeBytes -= bytes;
      this.unsentBytes -= bytes;
      transmit(() => this.#read(bytes));
    }
    if (this.unsentBytes <= unsentBytesMax) for (const { resolve } of this.#writes.splice(0)) resolve();
  }

  #read(bytes: number): void {
    this.#readBytes += bytes;
    if (this.#readBytes < windowBytes / 2) return;
    const freedBytes = this.#readBytes;
    this.#readBytes = 0;
    this.#sendUpdate(() => {
      this.#freeBytes += freedBytes;
      this.#flush();
    });
  }
}
