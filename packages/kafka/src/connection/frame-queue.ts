import { Buffer } from 'node:buffer';

const lengthBytes = 4;
/** Shorter chunks are joined, so that a client cannot cause an object for each byte. */
const chunkBytesMin = 1024;

/** Splits received bytes into frames. A declared length allocates nothing. */
export class FrameQueue {
  byteLength = 0;
  #chunks: Buffer[] = [];

  push(bytes: Uint8Array): void {
    this.byteLength += bytes.length;
    const last = this.#chunks.at(-1);
    if (last !== undefined && last.length < chunkBytesMin) {
      // Not from the shared pool, where a short chunk would keep a whole slab in memory.
      const joined = Buffer.allocUnsafeSlow(last.length + bytes.length);
      joined.set(bytes, last.copy(joined));
      this.#chunks[this.#chunks.length - 1] = joined;
    } else this.#chunks.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
  }

  /** The declared length of the first frame, once it has arrived. */
  get frameBytes(): number | undefined {
    return this.byteLength < lengthBytes ? undefined : this.#peek(lengthBytes).readUInt32BE(0);
  }

  get hasFrame(): boolean {
    return this.byteLength >= lengthBytes + (this.frameBytes ?? 0);
  }

  /** The request key of the first frame, once it has arrived; −1 if the frame is too short. */
  get apiKey(): number {
    return this.frameBytes! < 2 ? -1 : this.#peek(lengthBytes + 2).readInt16BE(lengthBytes);
  }

  /** What has arrived of the first frame, without its length, up to `bytesMax`. */
  head(bytesMax: number): Buffer {
    const end = Math.min(lengthBytes + Math.min(this.frameBytes!, bytesMax), this.byteLength);
    return this.#peek(end).subarray(lengthBytes, end);
  }

  /** Removes the first frame, which must be complete. Copies it only if it spans chunks. */
  shift(): Buffer {
    const end = lengthBytes + this.frameBytes!;
    const frame = this.#peek(end).subarray(lengthBytes, end);
    let [whole, rest] = [0, end];
    while (rest > 0 && rest >= this.#chunks[whole]!.length) rest -= this.#chunks[whole++]!.length;
    this.#chunks.splice(0, whole);
    if (rest > 0) this.#chunks[0] = this.#chunks[0]!.subarray(rest);
    this.byteLength -= end;
    return frame;
  }

  clear(): void {
    this.#chunks = [];
    this.byteLength = 0;
  }

  /** Returns at least the first `bytes` bytes. */
  #peek(bytes: number): Buffer {
    const first = this.#chunks[0]!;
    if (first.length >= bytes) return first;
    const joined = Buffer.allocUnsafe(bytes);
    for (let i = 0, at = 0; at < bytes; i += 1) at += this.#chunks[i]!.copy(joined, at);
    return joined;
  }
}
