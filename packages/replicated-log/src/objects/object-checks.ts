import { type Bucket, ObjectReader, type StoredObject, urlOf } from '@commitlog/bucket';
import { untilAborted } from '@commitlog/runtime';
import type { Archive, ArchivedObject, CheckedObject } from '../archive/archive-types.js';
import { type ArchiveBucket, isDamage } from './archive-bucket.js';
import { decodeIndex, type ObjectKeys } from './object-format.js';

const requestBytes = 2 * 1024 * 1024;

/**
 * Reads whole objects, to find damage before a reader does. It does not use the cache of the
 * readers, which would hide damage, and lose the blocks that they need.
 */
export class ObjectChecks {
  readonly #keys: ObjectKeys;
  readonly #bucket: ArchiveBucket;

  constructor(keys: ObjectKeys, bucket: ArchiveBucket) {
    this.#keys = keys;
    this.#bucket = bucket;
  }

  /** See `ArchiveObjects.check`. */
  async check(archive: Archive, offset: number, signal: AbortSignal): Promise<CheckedObject | undefined> {
    const wanted = Math.max(offset, archive.firstOffset);
    const object = archive.objects.find(({ nextOffset }) => nextOffset > wanted);
    if (object === undefined) return undefined;
    const stored = this.#keys.locate(object);
    const range = { firstOffset: Math.max(wanted, object.firstOffset), nextOffset: object.nextOffset };
    try {
      if (object.level > 0) {
        const objects = await this.#childrenOf(stored, signal);
        return await this.check({ ...archive, objects }, offset, signal);
      }
      await this.#readBlocks(stored, signal);
      return { ...range, bytes: object.objectBytes };
    } catch (error) {
      if (!isDamage(error)) throw error;
      return { ...range, bytes: 0, damage: { url: error.cause.url, message: error.cause.message } };
    }
  }

  #childrenOf(index: StoredObject, signal: AbortSignal): Promise<readonly ArchivedObject[]> {
    const { key, bytes } = index;
    return this.#read({ key, part: 'index', signal }, async (bucket, stopped) =>
      decodeIndex(await bucket.getRange(key, { at: 0, bytes }, { signal: stopped }), index, urlOf(bucket, key)),
    );
  }

  async #readBlocks(object: StoredObject, signal: AbortSignal): Promise<void> {
    const { key } = object;
    const reader = await this.#read({ key, part: 'head', signal }, (bucket, stopped) =>
      ObjectReader.open(bucket, object, { signal: stopped }),
    );
    for (let next = 0; next < reader.blocks.length;) {
      const from = reader.blocks[next - 1]?.nextOffset;
      const { length } = await this.#read({ key, part: `block ${next}`, signal }, (_, stopped) =>
        reader.read({ from, bytesMax: requestBytes, signal: stopped }),
      );
      const end = reader.blocks[next]!.at + length;
      next = reader.blocks.findLastIndex(({ at }) => at < end) + 1;
    }
  }

  /** Damage stays in the node's status until the same request succeeds. */
  async #read<T>(
    { key, part, signal }: { readonly key: string; readonly part: string; readonly signal?: AbortSignal },
    request: (bucket: Bucket, stopped: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const name = `${key} ${part}`;
    try {
      const result = await untilAborted(this.#bucket.read(key, request), signal);
      this.#bucket.noteIntact(name);
      return result;
    } catch (error) {
      this.#bucket.noteDamage(name, error, () => this.#read({ key, part }, request));
      throw error;
    }
  }
}
