import type { Buffer } from 'node:buffer';

/** Big-endian. Beyond ±(2^53 − 1) the result is rounded, and is not a safe integer. */
export function readInt64(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4);
}

/** Big-endian. Accepts all results of {@link readInt64}, which rounds 2^63 − 1 up. */
export function writeInt64(bytes: Buffer, at: number, value: number): void {
  const isLargest = value === 2 ** 63;
  bytes.writeInt32BE(isLargest ? 0x7fff_ffff : Math.floor(value / 2 ** 32), at);
  bytes.writeUInt32BE(isLargest ? 0xffff_ffff : value >>> 0, at + 4);
}
