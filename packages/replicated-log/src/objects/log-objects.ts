import { Buffer } from 'node:buffer';
import { checksumOf, ObjectWriter, type Page, putAndCompare } from '@commitlog/bucket';
import { appendTimeOf, BatchError, baseOffsetOf, nextOffsetOf, termOf } from '@commitlog/record';
import { plainOf } from '@commitlog/record/format';
import { type Random, type TaskLimit, untilAborted } from '@commitlog/runtime';
import type { Archive, ArchivedObject, ArchiveObjects, CheckedObject } from '../archive/archive-types.js';
import { highestTimeOf } from '../state/time-index.js';
import type { ArchiveBucket } from './archive-bucket.js';
import { MissingObjects } from './missing-objects.js';
import { ObjectChecks } from './object-checks.js';
import { encodeIndex, type ObjectKeys } from './object-format.js';
import { ObjectReads, type ObjectReadsComponents } from './object-reads.js';

/** What all logs of a node share. */
export interface LogObjectsComponents extends ObjectReadsComponents {
  readonly bucket: ArchiveBucket;
  readonly uploads: TaskLimit;
  readonly random: Random;
}

type Fill = Parameters<ArchiveObjects['store']>[0];

/** Number of objects of a log that are deleted at the same time. */
const deletionsMax = 4;

/** Stores and deletes one log's objects. */
export class LogObjects extends ObjectReads implements ArchiveObjects {
  readonly #keys: ObjectKeys;
  readonly #with: LogObjectsComponents;

  constructor(keys: ObjectKeys, components: LogObjectsComponents) {
    super(keys, components);
    this.#keys = keys;
    this.#with = components;
  }

  store(fill: Fill, signal: AbortSignal): Promise<ArchivedObject> {
    const stored = this.#with.uploads.run(() => this.#store(fill, signal));
    return untilAborted(stored, signal);
  }

  storeIndex(objects: readonly ArchivedObject[], signal: AbortSignal): Promise<ArchivedObject> {
    const content = encodeIndex(objects);
    const { level, nextOffset, term, appendTime } = objects.at(-1)!;
    const index = {
      level: level + 1,
      firstOffset: objects[0]!.firstOffset,
      nextOffset,
      bytes: objects.reduce((sum, { bytes }) => sum + bytes, 0),
      checksum: checksumOf(content),
      term,
      appendTime,
      highestTime: Math.max(...objects.map(({ highestTime }) => highestTime)),
    };
    return this.#upload(index, content, signal);
  }

  async deleteThrough(offset: number, mayDelete: () => Promise<boolean>, signal: AbortSignal): Promise<boolean> {
    const { prefix } = this.#keys;
    let token: string | undefined;
    do {
      const page: Page = await this.#with.bucket.write((bucket) => bucket.list({ prefix, token, signal }), signal);
      const own = page.objects.map(({ key }) => key).filter((key) => this.#keys.nextOffsetOf(key) !== undefined);
      const garbage = own.filter((key) => this.#keys.nextOffsetOf(key)! <= offset);
      // Only an answer after the listing shows that it has no object of a later Raft group.
      if (garbage.length > 0 && !(await mayDelete())) return false;
      await this.#delete(garbage, signal);
      token = garbage.length < own.length ? undefined : page.token;
    } while (token !== undefined);
    return true;
  }

  missing(archive: Archive, signal: AbortSignal): AsyncIterable<string> {
    return new MissingObjects({ keys: this.#keys, archive, signal }, this.#with).among(archive.objects);
  }

  check(archive: Archive, offset: number, signal: AbortSignal): Promise<CheckedObject | undefined> {
    return new ObjectChecks(this.#keys, this.#with.bucket).check(archive, offset, signal);
  }

  reviewDamageFrom(offset: number): void {
    this.#with.bucket.forgetDamage(this.#keys.prefix, this.#keys.keyOf({ nextOffset: offset + 1, id: '' }));
    this.#with.bucket.recheckDamage(this.#keys.prefix);
  }

  async #store(fill: Fill, signal: AbortSignal): Promise<ArchivedObject> {
    signal.throwIfAborted();
    const writer = new ObjectWriter();
    const last = { nextOffset: 0, term: 0, appendTime: 0, highestTime: Number.MIN_SAFE_INTEGER };
    await fill((batch) => {
      if (writer.bytes > 0 && baseOffsetOf(batch) !== last.nextOffset) {
        throw new RangeError(`expected a batch at offset ${last.nextOffset}, found ${baseOffsetOf(batch)}`);
      }
      if (!writer.add(batch)) return false;
      last.nextOffset = nextOffsetOf(batch);
      last.term = termOf(batch);
      last.appendTime = appendTimeOf(batch);
      last.highestTime = Math.max(last.highestTime, timeBoundOf(batch));
      return true;
    });
    const { content, batches, checksum, firstOffset } = writer.finish();
    return await this.#upload({ level: 0, firstOffset, bytes: batches.length, checksum, ...last }, content, signal);
  }

  async #upload(
    fields: Omit<ArchivedObject, 'id' | 'objectBytes'>,
    content: Buffer,
    signal: AbortSignal,
  ): Promise<ArchivedObject> {
    const id = Buffer.from(this.#with.random.bytes(16)).toString('hex');
    const object = { id, objectBytes: content.length, ...fields };
    const key = this.#keys.keyOf(object);
    await this.#with.bucket.write(async (bucket) => {
      try {
        await putAndCompare(bucket, key, content, { signal });
      } catch (error) {
        // No entry will name this key. If the deletion fails too, retention removes the object.
        bucket.delete(key, { signal }).catch(() => {});
        throw error;
      }
    }, signal);
    this.#with.bucket.counts.uploadedBytes += content.length;
    return object;
  }

  async #delete(keys: readonly string[], signal: AbortSignal): Promise<void> {
    const deleteOne = async (key: string): Promise<void> => {
      await this.#with.bucket.write((bucket) => bucket.delete(key, { signal }), signal);
      this.#with.bucket.counts.deletedObjects += 1;
    };
    for (let at = 0; at < keys.length; at += deletionsMax)
      await Promise.all(keys.slice(at, at + deletionsMax).map(deleteOne));
  }
}

/** No record of the batch has a later time. The result is finite, because it is stored as JSON. */
function timeBoundOf(batch: Buffer): number {
  try {
    return Math.min(highestTimeOf(plainOf(batch), appendTimeOf(batch)), Number.MAX_VALUE);
  } catch (error) {
    // The reader of such a batch reports it. It must not stop the archiving.
    if (error instanceof BatchError) return Number.MAX_VALUE;
    throw error;
  }
}
