import { Buffer } from 'node:buffer';

/** Smaller buffers cause few garbage collections. */
const pooledBytesMin = 32 * 1024;
/** Larger buffers are rare, and would fill the pool. */
const pooledBytesMax = 2 * 1024 * 1024;

/**
 * Reuses buffers of 32 KiB to 2 MiB. V8 may collect its whole heap after each 64 MiB of new
 * buffers, which costs more than filling them.
 */
export class BufferPool {
  readonly #spareBytesMax: number;
  /** Unused memory. The most recently released comes last. */
  readonly #spare: ArrayBufferLike[] = [];
  #spareBytes = 0;
  readonly #inUse: WeakSet<Buffer> = new WeakSet();

  /** @param spareBytesMax limit on the unused memory that the pool keeps */
  constructor(spareBytesMax: number) {
    this.#spareBytesMax = spareBytesMax;
  }

  /**
   * Returns a buffer with old content, like `Buffer.allocUnsafe`. Its memory is less than twice its
   * length. If it is never released, the garbage collector frees it.
   */
  allocate(length: number): Buffer {
    if (length < pooledBytesMin || length > pooledBytesMax) return Buffer.allocUnsafe(length);
    const bytes = 2 ** Math.ceil(Math.log2(length));
    const at = this.#spare.findLastIndex(({ byteLength }) => byteLength === bytes);
    const memory = at === -1 ? Buffer.allocUnsafeSlow(bytes).buffer : this.#takeSpare(at);
    const buffer = Buffer.from(memory, 0, length);
    this.#inUse.add(buffer);
    return buffer;
  }

  /**
   * Takes back a buffer from {@link allocate}. Do not use it, or any view of it, afterwards.
   * Ignores other buffers, and a second release.
   */
  release(buffer: Buffer): void {
    if (!this.#inUse.delete(buffer)) return;
    this.#spare.push(buffer.buffer);
    this.#spareBytes += buffer.buffer.byteLength;
    while (this.#spareBytes > this.#spareBytesMax) this.#takeSpare(0);
  }

  #takeSpare(at: number): ArrayBufferLike {
    const memory = this.#spare.splice(at, 1)[0]!;
    this.#spareBytes -= memory.byteLength;
    return memory;
  }
}
