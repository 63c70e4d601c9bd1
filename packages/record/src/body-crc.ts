import { crc32 } from 'node:zlib';

/** Computes CRC-32 as `zlib.crc32` does. */
export type Crc32 = (bytes: Uint8Array) => number;

/** Shorter bodies gain little from a faster function. */
const longBytesMin = 4096;

let crc32OfLong: Crc32 = crc32;

/** Sets a faster function for the checksums of long batches, for the whole process. */
export function useCrc32(faster: Crc32): void {
  crc32OfLong = faster;
}

export function crc32OfBody(body: Uint8Array): number {
  return body.length < longBytesMin ? crc32(body) : crc32OfLong(body);
}
