import { crc32 } from 'node:zlib';

/** Computes CRC-32 as `zlib.crc32` does. */
export type Crc32 = (bytes: Uint8Array) => number;

/** Shorter bodies gain little from a faster function. */
const longBytesMin = 4096;

let crc32OfLong: Crc32 = crc32;

/**
 * Sets a faster function for the checksums of long batches, for the whole process.
 *
 * @throws Error if it differs from `zlib.crc32` for a sample. The previous function stays then
 */
export function useCrc32(faster: Crc32): void {
  // The sample is not aligned to words, and its checksum would be negative as a signed number.
  const sample = new Uint8Array(longBytesMin + 6).map((_, at) => at % 223).subarray(3);
  const [expected, found] = [crc32(sample), faster(sample)];
  if (found !== expected) throw new Error(`expected the CRC-32 ${expected} for a sample, got ${found}`);
  crc32OfLong = faster;
}

export function crc32OfBody(body: Uint8Array): number {
  return body.length < longBytesMin ? crc32(body) : crc32OfLong(body);
}
