/** Computes CRC-32C (Castagnoli), as an unsigned integer. */
export type Crc32c = (bytes: Uint8Array) => number;

const polynomial = 0x82f63b78;
/** Shorter batches gain nothing from a call into a native library. */
const longBytesMin = 256;

/** Entry `256 * n + byte` is the remainder of that byte, followed by n zeros. */
const table = new Int32Array(4 * 256);
for (let at = 0; at < table.length; at += 1) {
  let crc = at < 256 ? at : table[at - 256]!;
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? polynomial : 0);
  table[at] = crc;
}

let crc32cOfLong: Crc32c = byTable;

/**
 * Sets a faster function for the whole process, such as `crc32c` of `@node-rs/crc32`.
 *
 * @throws Error if its result for a sample is wrong. The previous function stays then
 */
export function useCrc32c(faster: Crc32c): void {
  // The samples are not aligned to words, and some checksums would be negative as signed numbers.
  for (let start = 1; start < 8; start += 1) {
    const sample = new Uint8Array(2 * longBytesMin).map((_, at) => at % 223).subarray(start);
    const [expected, found] = [byTable(sample), faster(sample)];
    if (found !== expected) throw new Error(`expected the CRC-32C ${expected} for a sample, got ${found}`);
  }
  crc32cOfLong = faster;
}

export function crc32c(bytes: Uint8Array): number {
  return bytes.length < longBytesMin ? byTable(bytes) : crc32cOfLong(bytes);
}

function byTable(bytes: Uint8Array): number {
  let crc = -1;
  let at = 0;
  for (; at + 4 <= bytes.length; at += 4) {
    crc ^= bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    crc =
      table[768 + (crc & 255)]! ^
      table[512 + ((crc >>> 8) & 255)]! ^
      table[256 + ((crc >>> 16) & 255)]! ^
      table[crc >>> 24]!;
  }
  for (; at < bytes.length; at += 1) crc = table[(crc ^ bytes[at]!) & 255]! ^ (crc >>> 8);
  return ~crc >>> 0;
}
