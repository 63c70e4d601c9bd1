import { crc32 } from 'node:zlib';

/** Maximum number of partitions of a log. */
export const partitionsMax = 1024;

/** `crc32` is that of zlib and librdkafka. `murmur2` is that of Kafka's Java client. */
export const partitionHashes = ['crc32', 'murmur2'] as const;

export type PartitionHash = (typeof partitionHashes)[number];

/** How a partitioned log divides its records. The count can grow. */
export interface Partitioning {
  readonly count: number;
  readonly hash: PartitionHash;
  /** Only for a log that has grown: its former counts, oldest first. */
  readonly earlierCounts?: readonly number[];
}

export function isPartitionHash(hash: unknown): hash is PartitionHash {
  return partitionHashes.includes(hash as PartitionHash);
}

/** The number of the partition that has the records with this key. Text is encoded as UTF-8. */
export function partitionOf(key: Uint8Array | string, { count, hash }: Partitioning): number {
  if (hash === 'crc32') return crc32(key) % count;
  return (murmur2(typeof key === 'string' ? Buffer.from(key) : key) & 0x7fff_ffff) % count;
}

/** The name of one log in a partitioned log. */
export function partitionName(name: string, index: number): string {
  return `${name}/${index}`;
}

/** MurmurHash2 with Kafka's seed. */
function murmur2(bytes: Uint8Array): number {
  const factor = 0x5bd1_e995;
  const wordAt = (at: number): number =>
    bytes[at]! | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16) | ((bytes[at + 3] ?? 0) << 24);
  let hash = 0x9747_b28c ^ bytes.length;
  let at = 0;
  for (; at + 4 <= bytes.length; at += 4) {
    const word = Math.imul(wordAt(at), factor);
    hash = Math.imul(hash, factor) ^ Math.imul(word ^ (word >>> 24), factor);
  }
  if (at < bytes.length) hash = Math.imul(hash ^ wordAt(at), factor);
  hash = Math.imul(hash ^ (hash >>> 13), factor);
  return hash ^ (hash >>> 15);
}
