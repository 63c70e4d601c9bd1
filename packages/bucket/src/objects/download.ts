import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { lengthOf, nextOffsetOf } from '@commitlog/record';
import { type Bucket, type RequestOptions, urlOf } from '../bucket.js';
import { damagedError } from '../errors.js';
import { objectBytesMax } from '../limits.js';
import { type Block, decodeIndex, indexBytesMax, type ObjectIndex, type StoredObject } from './object-index.js';

/** Consecutive blocks of an object, as the server has sent them: not yet checked. */
export interface Download {
  readonly url: string;
  readonly blocks: readonly Block[];
  /** Position of `content` in the object. */
  readonly at: number;
  readonly content: Buffer;
}

export async function downloadIndex(
  bucket: Bucket,
  object: StoredObject,
  options: RequestOptions,
): Promise<ObjectIndex> {
  const start = await bucket.getRange(object.key, { at: 0, bytes: indexBytesMax }, options);
  return decodeIndex(start, object, urlOf(bucket, object.key));
}

/** Gets the index and all blocks in one request. */
export async function downloadObject(bucket: Bucket, object: StoredObject, options: RequestOptions): Promise<Download> {
  const url = urlOf(bucket, object.key);
  // A listing can report any size for an object that was replaced.
  const bytes = Math.min(Math.max(object.bytes, 1), objectBytesMax);
  const content = await bucket.getRange(object.key, { at: 0, bytes }, options);
  return { url, blocks: decodeIndex(content, object, url).blocks, at: 0, content };
}

export async function downloadBlocks(
  bucket: Bucket,
  key: string,
  blocks: readonly Block[],
  options: RequestOptions,
): Promise<Download> {
  const at = blocks[0]?.at ?? 0;
  const bytes = blocks.reduce((sum, block) => sum + block.bytes, 0);
  const content = bytes === 0 ? Buffer.alloc(0) : await bucket.getRange(key, { at, bytes }, options);
  return { url: urlOf(bucket, key), blocks, at, content };
}

/**
 * Returns the batches of a block, as a view.
 *
 * @throws BucketError `damaged`
 */
export function checkBlock({ url, at, content }: Download, block: Block): Buffer {
  const slice = content.subarray(block.at - at, block.at - at + block.bytes);
  if (slice.length === block.bytes && crc32(slice) === block.crc) return slice;
  const problem = slice.length < block.bytes ? 'is incomplete' : 'has a wrong checksum';
  throw damagedError(url, `the block at byte ${block.at}, before offset ${block.nextOffset}, ${problem}`);
}

/** The blocks that end after the offset `from`. */
export function blocksFrom(blocks: readonly Block[], from: number | undefined): readonly Block[] {
  return from === undefined ? blocks : blocks.filter(({ nextOffset }) => nextOffset > from);
}

/** The batches of a checked slice that end after the offset `from`. */
export function batchesFrom(slice: Buffer, from: number | undefined): Buffer {
  if (from === undefined) return slice;
  let at = 0;
  while (at < slice.length && nextOffsetOf(slice, at) <= from) at += lengthOf(slice, at);
  return slice.subarray(at);
}
