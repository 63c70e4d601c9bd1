/*
 * `Buffer.from`, `Buffer.concat` and `Buffer.allocUnsafe` take buffers under 32 KiB from a shared
 * slab of 64 KiB (`Buffer.poolSize`). One such buffer keeps its whole slab in memory, so a limit
 * that counts lengths can be exceeded many times over. Use these functions for bytes that are kept
 * for long. Short-lived buffers belong in the pool, which is faster.
 */
import { Buffer } from 'node:buffer';

/** Returns a copy that takes only as much memory as its length. */
export function unpooledCopy(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return copy;
}

/** Returns a copy if the buffer is a part of larger memory, and otherwise the buffer itself. */
export function unpooled(bytes: Buffer): Buffer {
  return bytes.buffer.byteLength > bytes.length ? unpooledCopy(bytes) : bytes;
}
