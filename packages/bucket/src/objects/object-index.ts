import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { BucketError, damagedError } from '../errors.js';

/*
 * An object is an index, followed by blocks of whole batches. Numbers are little-endian.
 *
 *     bytes  field
 *     4      "CLOB"
 *     2      version: 1
 *     2      length of the index, from the object's first byte
 *     8      base offset of the first batch
 *     16     for each block: the offset after its last batch (8), its length (4), its CRC-32 (4)
 *
 * The object's checksum is the first half of the SHA-256 of the index. It is kept outside of the
 * object, because an intact object under the wrong key would match a checksum of its own.
 *
 * Later versions must keep the first three fields, the checksum and `indexBytesMax`. Then this
 * version can tell them from damage.
 */

const magic = 'CLOB';
const version = 1;
const fieldAt = { version: 4, length: 6, firstOffset: 8, blocks: 16 } as const;
const blockFieldAt = { nextOffset: 0, bytes: 8, crc: 12 } as const;
const entryBytes = 16;

export const indexBytesMax = 4096;

/** What a reader must know about an object of batches. */
export interface StoredObject {
  readonly key: string;
  /** Size of the whole object. */
  readonly bytes: number;
  /** 32 hexadecimal digits. The same batches always have the same checksum. */
  readonly checksum: string;
}

export interface BlockEntry {
  readonly nextOffset: number;
  readonly bytes: number;
  readonly crc: number;
}

export interface Block extends BlockEntry {
  /** Position in the object. */
  readonly at: number;
}

export interface ObjectIndex {
  readonly firstOffset: number;
  /** At least one. */
  readonly blocks: readonly Block[];
}

export function encodeIndex(firstOffset: number, blocks: readonly BlockEntry[]): Buffer {
  const index = Buffer.alloc(fieldAt.blocks + blocks.length * entryBytes);
  index.write(magic);
  index.writeUInt16LE(version, fieldAt.version);
  index.writeUInt16LE(index.length, fieldAt.length);
  index.writeBigUInt64LE(BigInt(firstOffset), fieldAt.firstOffset);
  for (const [number, { nextOffset, bytes, crc }] of blocks.entries()) {
    const entry = index.subarray(fieldAt.blocks + number * entryBytes);
    entry.writeBigUInt64LE(BigInt(nextOffset), blockFieldAt.nextOffset);
    entry.writeUInt32LE(bytes, blockFieldAt.bytes);
    entry.writeUInt32LE(crc, blockFieldAt.crc);
  }
  return index;
}

export function checksumOf(index: Buffer): string {
  return createHash('sha256').update(index).digest('hex').slice(0, 32);
}

/**
 * @param start the object, or at least its first {@link indexBytesMax} bytes
 * @throws BucketError `damaged` or `unsupported`
 */
export function decodeIndex(start: Buffer, object: StoredObject, url: string): ObjectIndex {
  if (start.length < fieldAt.blocks) throw damagedError(url, `it has only ${start.length} bytes`);
  const index = start.subarray(0, start.readUInt16LE(fieldAt.length));
  const checksum = checksumOf(index);
  if (checksum !== object.checksum) {
    throw damagedError(url, `expected the checksum ${object.checksum}, found ${checksum}`);
  }
  const found = start.readUInt16LE(fieldAt.version);
  if (found !== version) {
    throw new BucketError('unsupported', url, `expected format version ${version}, found ${found}: upgrade Commitlog`);
  }
  const blocks: Block[] = [];
  let at = index.length;
  for (let entry = index.subarray(fieldAt.blocks); entry.length >= entryBytes; entry = entry.subarray(entryBytes)) {
    const nextOffset = Number(entry.readBigUInt64LE(blockFieldAt.nextOffset));
    const bytes = entry.readUInt32LE(blockFieldAt.bytes);
    blocks.push({ at, bytes, nextOffset, crc: entry.readUInt32LE(blockFieldAt.crc) });
    at += bytes;
  }
  if (blocks.length === 0 || at !== object.bytes) {
    throw damagedError(url, `its index describes ${at} bytes, but it is listed with ${object.bytes}`);
  }
  return { firstOffset: Number(index.readBigUInt64LE(fieldAt.firstOffset)), blocks };
}
