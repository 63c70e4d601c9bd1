import { isDeepStrictEqual } from 'node:util';
import {
  BucketError,
  type FinishedObject,
  isBucketError,
  ObjectWriter,
  type StoredObject,
  urlOf,
} from '@commitlog/bucket';
import { LogError, type LogPosition, origin, positionAfter } from '@commitlog/log';
import { baseOffsetOf, batchBytesMaxLargest, batches, indexOf, nextOffsetOf, termOf } from '@commitlog/record';
import { batchWithin } from '@commitlog/record/format';
import { type CopySummary, isCompactedBackup, summaryOf } from '../compacted-copy.js';
import type { CheckOptions, CopyWriter, DamagedFile } from '../copy-writer.js';
import { hasBlank } from '../history-parts.js';
import type { BackupBucket } from './backup-bucket.js';
import { type CopyObject, endOfObjects, type ListedCopy } from './bucket-list.js';
import { type OnDamage, readCopy } from './copy-reader.js';
import { isPage } from './keys.js';
import { readPage } from './pages.js';
import type { Transfers } from './transfers.js';

/** What a writer needs of its run. */
export interface WriterComponents {
  readonly backup: BackupBucket;
  readonly transfers: Transfers;
  /** Stores an object under a new key, and reads it back. */
  readonly upload: (object: FinishedObject) => Promise<StoredObject>;
  /** Moves the older ones of many objects into pages. */
  readonly withPages: (objects: readonly CopyObject[]) => Promise<readonly CopyObject[]>;
  /** Receives each state of the copy that a list may have. */
  readonly save: (copy: ListedCopy) => Promise<void>;
  readonly onDamage: OnDamage;
}

/** Packs the entries of one copy into objects. It deletes nothing: that is left to the sweep. */
export class BucketCopyWriter implements CopyWriter {
  readonly isNew: boolean;
  start: LogPosition;
  tail: LogPosition;
  sourceId: string | undefined;
  readonly #with: WriterComponents;
  readonly #unwritten: ObjectWriter;
  /** Those that were read back, up to the first unfinished upload. */
  #objects: readonly CopyObject[];
  /** Resolves when all uploads are in `#objects`. After a failure, it stays rejected. */
  #uploaded: Promise<void> = Promise.resolve();
  /** Where the entries begin that may be merged. A compacted log's newest copy begins there. */
  #sealed: LogPosition;
  /** Of the compacted copies, by the index before each. */
  readonly #summaries: Map<number, CopySummary> = new Map();
  #isSynced = false;
  #hasBlanks: true | undefined;

  constructor(copy: ListedCopy | undefined, components: WriterComponents) {
    this.isNew = copy === undefined;
    this.start = copy?.start ?? origin;
    this.tail = copy === undefined ? origin : endOfObjects(copy);
    this.sourceId = copy?.sourceId;
    this.#hasBlanks = copy?.hasBlanks;
    this.#with = components;
    this.#unwritten = new ObjectWriter({ bytesMax: components.backup.limits.objectBytes });
    this.#objects = copy?.objects ?? [];
    this.#sealed = this.start;
    if (copy?.summary !== undefined) this.#summaries.set(this.start.index, copy.summary);
  }

  async saveSourceId(id: string): Promise<void> {
    this.sourceId = id;
  }

  async add(entry: Buffer): Promise<void> {
    if (!continues(entry, this.tail)) {
      const found = `index ${indexOf(entry)}, offset ${baseOffsetOf(entry)} and term ${termOf(entry)}`;
      throw new RangeError(`expected the entry after ${JSON.stringify(this.tail)}, found ${found}`);
    }
    if (hasBlank(entry)) this.#hasBlanks = true;
    while (!this.#unwritten.add(entry)) await this.#startUpload([]);
    this.tail = positionAfter(entry);
    if (this.#isCompacted) await this.#summarize(entry);
  }

  async sync(): Promise<void> {
    await this.#uploaded;
    if (this.#unwritten.bytes > 0) await this.#startUpload(this.#mergeable());
    await this.#uploaded;
    this.#isSynced = true;
  }

  async reset(start: LogPosition): Promise<void> {
    if (this.tail.index !== this.start.index) throw new RangeError('expected an empty copy');
    this.start = start;
    this.tail = start;
    this.#sealed = start;
  }

  async seal(): Promise<void> {
    await this.sync();
    this.#sealed = this.tail;
  }

  async truncateAfter(index: number): Promise<void> {
    if (index >= this.tail.index) return;
    if (this.#unwritten.bytes > 0) this.#unwritten.finish();
    await this.#uploaded;
    this.#objects = (await this.#splitAfter(index)).before;
    this.tail = endOfObjects(this.#stored);
    for (const [start, { lastIndex }] of this.#summaries) if (lastIndex > index) this.#summaries.delete(start);
  }

  async trimThrough(position: LogPosition): Promise<void> {
    await this.#uploaded;
    this.#objects = (await this.#splitAfter(position.index)).after;
    this.start = position;
  }

  /** See `BackupChange.trim`. It writes the rest of the first object again. */
  async trimBefore(offset: number): Promise<void> {
    const cut = this.#objects.find(({ end }) => end.nextOffset > offset);
    this.#objects = await this.#unpackedAt(cut?.end.index ?? Infinity).catch((error: unknown) => {
      // The read below reports a lost page.
      if (isBucketError(error, 'missing', 'damaged')) return this.#objects;
      throw error;
    });
    const lastRemoved = this.#objects.findLast(({ end }) => end.nextOffset <= offset);
    if (lastRemoved !== undefined) await this.trimThrough(lastRemoved.end);
    const [first, ...later] = this.#objects;
    if (first === undefined || this.start.nextOffset >= offset) return;
    const onDamage: OnDamage = async (object, error) => {
      await this.#with.onDamage(object, error);
      throw new LogError('damaged', error.message);
    };
    let { start } = this;
    const rest: Buffer[] = [];
    for await (const entry of readCopy({ start, objects: [first] }, onDamage, this.#with.backup)) {
      if (nextOffsetOf(entry) <= offset) start = positionAfter(entry);
      else rest.push(batchWithin(entry, offset, nextOffsetOf(entry)));
    }
    start = { ...start, nextOffset: offset };
    const part = new BucketCopyWriter({ start, objects: [] }, { ...this.#with, save: async () => {} });
    for (const entry of rest) await part.add(entry);
    await part.sync();
    [this.start, this.#objects] = [start, [...part.#objects, ...later]];
  }

  async hasBlanksFrom(): Promise<boolean> {
    return this.#hasBlanks ?? false;
  }

  async summary(start: LogPosition, { readsAll }: CheckOptions): Promise<CopySummary> {
    if (readsAll || !this.#summaries.has(start.index)) {
      const copy = { start, objects: (await this.#splitAfter(start.index)).after };
      const entries = readCopy(copy, this.#with.onDamage, this.#with.backup);
      this.#summaries.set(start.index, await summaryOf({ start, end: this.tail, entries }));
    }
    return this.#summaries.get(start.index)!;
  }

  async damage({ readsAll, signal }: CheckOptions & { readonly signal: AbortSignal }): Promise<readonly DamagedFile[]> {
    if (!readsAll) return [];
    const { backup } = this.#with;
    const files: DamagedFile[] = [];
    const onDamage: OnDamage = async (object, error) => {
      await this.#with.onDamage(object, error);
      files.push({ path: urlOf(backup.bucket, object.key), mend: (fetch) => this.#mend(object, fetch) });
    };
    for await (const _ of readCopy(this.#stored, onDamage, backup)) signal.throwIfAborted();
    return files;
  }

  async close({ isUsable }: { readonly isUsable: boolean }): Promise<void> {
    await this.#uploaded;
    if (!isUsable || !this.#isSynced) return;
    this.#objects = await this.#with.withPages(this.#objects);
    await this.#with.save(this.#stored);
  }

  get #stored(): ListedCopy {
    const { start, sourceId } = this;
    const stored = { start, sourceId, summary: this.#summaries.get(start.index), objects: this.#objects };
    return this.#hasBlanks ? { ...stored, hasBlanks: true } : stored;
  }

  get #isCompacted(): boolean {
    return isCompactedBackup({ start: this.start, end: this.tail });
  }

  /** The read-back compares all bytes, so the summary can count entries when they are added. */
  async #summarize(entry: Buffer): Promise<void> {
    const start = this.#sealed;
    const before = this.#summaries.get(start.index);
    if (before === undefined && this.tail.index !== start.index + 1) return;
    const entries = (async function* () {
      yield entry;
    })();
    const added = await summaryOf({ start, end: this.tail, entries });
    const { head = added.head, records = 0, isDamaged = false } = before ?? {};
    this.#summaries.set(start.index, { ...added, head, records: records + added.records, isDamaged });
  }

  /** Sizes then at least double towards the start, so frequent runs leave few objects. */
  #mergeable(): readonly CopyObject[] {
    const small: CopyObject[] = [];
    let { bytes } = this.#unwritten;
    for (const object of this.#objects.toReversed()) {
      if (object.end.index <= this.#sealed.index) break;
      if (isPage(object.key)) break;
      if (object.bytes > 2 * bytes || object.bytes + bytes > this.#with.backup.limits.objectBytes) break;
      small.unshift(object);
      bytes += object.bytes;
    }
    return small;
  }

  /** @param small the last objects. The new one includes and replaces them, if they are intact */
  async #startUpload(small: readonly CopyObject[]): Promise<void> {
    const [added, end] = [this.#unwritten.finish(), this.tail];
    const bytes = small.reduce((sum, object) => sum + object.bytes, added.content.length);
    const { result } = await this.#with.transfers.start(bytes, async () => {
      const merged = small.length > 0 ? await this.#merge(small, added) : undefined;
      const object = { ...(await this.#with.upload(merged ?? added)), end };
      return { object, replaced: merged === undefined ? 0 : small.length };
    });
    this.#uploaded = this.#appendInOrder(result);
    // `sync` and `close` throw the error.
    this.#uploaded.catch(() => {});
  }

  async #appendInOrder(upload: Promise<{ readonly object: CopyObject; readonly replaced: number }>): Promise<void> {
    const [{ object, replaced }] = await Promise.all([upload, this.#uploaded]);
    this.#objects = await this.#with.withPages(
      this.#objects.toSpliced(this.#objects.length - replaced, replaced, object),
    );
    // A part of a compacted copy is of no use to a later run.
    if (!this.#isCompacted) await this.#with.save(this.#stored);
  }

  /** @returns `undefined` if one of the objects is damaged */
  async #merge(objects: readonly CopyObject[], added: FinishedObject): Promise<FinishedObject | undefined> {
    const start = endOfObjects(this.#stored, this.#objects.length - objects.length);
    const merged = new ObjectWriter();
    let isIntact = true;
    const onDamage: OnDamage = (object, error) => {
      isIntact = false;
      return this.#with.onDamage(object, error);
    };
    for await (const entry of readCopy({ start, objects }, onDamage, this.#with.backup)) merged.add(entry);
    for (const entry of batches(added.batches, { isChecked: true, batchBytesMax: batchBytesMaxLargest }))
      merged.add(entry);
    return isIntact ? merged.finish() : undefined;
  }

  /** Two logs with the same entry at one position have the same entries before it (Raft, §5.3). */
  async #mend(object: CopyObject, fetch: Parameters<DamagedFile['mend']>[0]): Promise<void> {
    await this.#uploaded;
    const objects = isPage(object.key) ? this.#objects : await this.#unpackedAt(object.end.index);
    const at = objects.findIndex(({ key }) => key === object.key);
    const start = endOfObjects({ start: this.start, objects }, at);
    const part = new BucketCopyWriter({ start, objects: [] }, { ...this.#with, save: async () => {} });
    try {
      for await (const entry of fetch(start, object.end.index)) {
        if (!continues(entry, part.tail)) break;
        await part.add(entry);
      }
    } finally {
      await part.sync();
    }
    if (!isDeepStrictEqual(part.tail, object.end)) {
      throw new LogError('mend', `the fetched entries are not those of ${object.key}`);
    }
    this.#objects = objects.toSpliced(at, 1, ...part.#objects);
    await this.#with.save(this.#stored);
  }

  /** Divides the objects at an index, at which one of them must end. */
  async #splitAfter(index: number): Promise<Record<'before' | 'after', readonly CopyObject[]>> {
    const endsThere = ({ end }: CopyObject): boolean => end.index === index;
    if (index === this.start.index) return { before: [], after: this.#objects };
    const objects = this.#objects.some(endsThere) ? this.#objects : await this.#unpackedAt(index);
    const count = objects.findIndex(endsThere) + 1;
    if (count === 0) throw new RangeError(`expected an object to end at index ${index}`);
    return { before: objects.slice(0, count), after: objects.slice(count) };
  }

  /** The objects, with the page that covers an entry replaced by those that it names. */
  async #unpackedAt(index: number): Promise<readonly CopyObject[]> {
    const objects = this.#objects;
    const at = objects.findIndex(({ end }) => end.index >= index);
    if (at < 0 || !isPage(objects[at]!.key)) return objects;
    const named = await readPage(objects[at]!.key, this.#with.backup);
    if (named instanceof BucketError) throw named;
    return objects.toSpliced(at, 1, ...named);
  }
}

function continues(entry: Buffer, { index, term, nextOffset }: LogPosition): boolean {
  return indexOf(entry) === index + 1 && baseOffsetOf(entry) === nextOffset && termOf(entry) >= term;
}
