import { basename } from 'node:path';
import {
  BucketError,
  type FinishedObject,
  isBucketError,
  putAndCompare,
  type StoredObject,
  uploadObject,
  urlOf,
} from '@commitlog/bucket';
import { LogError } from '@commitlog/log';
import { mapAtOnce, TaskLimit } from '@commitlog/runtime';
import { shellWord } from '@commitlog/runtime/internal';
import { type BackupContents, listName, storedContents } from '../backup-contents.js';
import { type BackupChange, type ChangeOptions, onlyCopy } from '../backup-place.js';
import { BackupError } from '../errors.js';
import { type BackupBucket, requestsMax } from './backup-bucket.js';
import { BucketCopyWriter } from './bucket-copy-writer.js';
import { type BucketList, type CopyObject, keysOf, type ListedCopy, usedCopies } from './bucket-list.js';
import { listKeys, newDataKey, randomId } from './keys.js';
import { mendPage, withPages } from './pages.js';
import { type Publication, publishList, requireNewest } from './publication.js';
import { type Swept, sweep } from './sweep.js';
import { Transfers } from './transfers.js';

interface ChangeInit extends ChangeOptions {
  /** The newest list. */
  readonly base: BucketList;
}

/** One run: it uploads objects, publishes a list that names them, and deletes the others. */
export class BucketChange implements BackupChange {
  readonly #base: BucketList;
  readonly #repairs: boolean;
  readonly #isOneLog: boolean;
  readonly #backup: BackupBucket;
  readonly #transfers: Transfers;
  /** The parts of the final list. */
  readonly #copies: Map<string, ListedCopy>;
  readonly #kept: Map<string, string>;
  readonly #setAside: Map<string, readonly string[]>;
  /** The progress of earlier runs that this one has neither continued nor set aside. */
  readonly #unfinished: Map<string, ListedCopy>;
  /** The keys of the objects that could not be read. */
  readonly #damaged: Set<string> = new Set();
  /** Guards `#newest`, because writers publish their progress at any time. */
  readonly #publishing = new TaskLimit(1);
  #newest: BucketList;
  #progressAtMs: number;

  /** A list stored by an earlier release, or the substitute for a lost one, gets its pages here. */
  static async create({ base, ...options }: ChangeInit, backup: BackupBucket): Promise<BucketChange> {
    const copies = { ...base.copies };
    // A copy and its progress show by their keys what they share.
    const names = Object.keys(copies).filter((name) => !Object.hasOwn(base.progress, name));
    await mapAtOnce(names, requestsMax, async (name) => {
      const owner = { number: base.number + 1, name, copies: names.length };
      copies[name] = { ...copies[name]!, objects: await withPages(copies[name]!.objects, owner, backup) };
    });
    return new BucketChange({ base: { ...base, copies }, ...options }, backup);
  }

  private constructor({ base, repairs, isOneLog }: ChangeInit, backup: BackupBucket) {
    this.#base = base;
    this.#repairs = repairs;
    this.#isOneLog = isOneLog;
    this.#backup = backup;
    this.#transfers = new Transfers(backup.limits.transferBytes);
    this.#copies = new Map(Object.entries({ ...base.copies, ...base.progress }));
    this.#kept = new Map(Object.entries(base.kept));
    this.#setAside = new Map(Object.entries(base.setAside));
    this.#unfinished = new Map(Object.entries(base.progress));
    this.#newest = { ...base, run: randomId(backup.random) };
    this.#progressAtMs = backup.clock.monotonicMs() + backup.limits.progressMs;
  }

  /** The backup with all changes so far. */
  get list(): BucketList {
    return {
      ...this.#newest,
      copies: Object.fromEntries(this.#copies),
      progress: {},
      kept: Object.fromEntries(this.#kept),
      setAside: Object.fromEntries(this.#setAside),
    };
  }

  async begin(contents?: BackupContents): Promise<void> {
    if (contents === undefined && this.#newest.number > 0) return;
    await this.#publishNext({ contents: contents && storedContents(contents) });
  }

  async open(name: string): Promise<BucketCopyWriter> {
    // Objects without any list would look like damage.
    await this.begin();
    return new BucketCopyWriter(this.#copies.get(name), {
      backup: this.#backup,
      transfers: this.#transfers,
      upload: (object) => this.#upload(name, object),
      withPages: (objects) => this.#withPages(name, objects),
      save: (copy) => this.#save(name, copy),
      onDamage: async ({ key }) => {
        await this.requireNewest();
        this.#damaged.add(key);
      },
    });
  }

  async setAside(name: string): Promise<string> {
    const keys = name === listName ? await this.#saveDamagedList() : keysOf(this.#copies.get(name)!);
    const newName = this.#setKeysAside(name, keys);
    this.#copies.delete(name);
    this.#unfinished.delete(name);
    return urlOf(this.#backup.bucket, keys.length === 1 ? keys[0]! : newName);
  }

  setProgressAside(name: string): string | undefined {
    const [published, progress] = [this.#base.copies[name], this.#unfinished.get(name)];
    if (published === undefined || progress === undefined) return undefined;
    this.#unfinished.delete(name);
    const shared = new Set(keysOf(published));
    const added = keysOf(progress).filter((key) => !shared.has(key));
    this.#copies.set(name, published);
    return urlOf(this.#backup.bucket, this.#setKeysAside(name, added));
  }

  async remove(name: string): Promise<void> {
    this.#copies.delete(name);
    this.#unfinished.delete(name);
    this.#setAside.delete(name);
  }

  async trim(name: string, offset: number): Promise<boolean> {
    const copy = this.#copies.get(name);
    // A writer would reveal the hidden progress.
    if (copy === undefined || copy.start.nextOffset >= offset || this.#unfinished.has(name)) return false;
    const writer = await this.open(name);
    await writer.trimBefore(offset);
    await writer.sync();
    await writer.close({ isUsable: true });
    return writer.start.nextOffset > copy.start.nextOffset;
  }

  async keep(name: string, contents: BackupContents): Promise<void> {
    this.#kept.set(name, await this.#put(name, Buffer.from(JSON.stringify(storedContents(contents)))));
  }

  async forget(names: readonly string[]): Promise<void> {
    for (const name of names) this.#kept.delete(name);
  }

  /** @throws LogError `damaged` if the list is published, but earlier records are unreadable */
  async publish(contents?: BackupContents): Promise<void> {
    const { url } = this.#backup.bucket;
    const publication = await this.#publishNext(this.#finalList(contents));
    const swept = await this.#sweep(publication).catch((cause: unknown) => {
      if (!(cause instanceof BucketError)) throw cause;
      const message = `the backup is complete, but replaced objects, which may have erased values, stay until the next run: ${cause.message}`;
      throw new BackupError('unwritable-file', message, { path: url, cause });
    });
    this.#reportDamage(swept);
  }

  /**
   * Call this before a missing object counts as damage: another run may have deleted it.
   *
   * @throws LogError `locked`
   */
  requireNewest(): Promise<void> {
    return this.#publishing.run(() => requireNewest(this.#newest.number, this.#backup));
  }

  /** Progress that this run has not continued stays hidden: it does not fit the other logs. */
  #finalList(changed: BackupContents | undefined): BucketList {
    const { list } = this;
    const stored = changed && storedContents(changed);
    const { contents, onlyLog } = {
      ...list,
      ...(stored && (this.#isOneLog ? { onlyLog: stored } : { contents: stored })),
    };
    const copies = { ...list.copies };
    const progress: Record<string, ListedCopy> = {};
    // The replaced contents count too, because they stay as a restore point.
    for (const name of [onlyCopy, ...usedCopies(contents), ...usedCopies(list.contents)]) {
      const [published, unfinished] = [this.#base.copies[name], this.#unfinished.get(name)];
      if (published === undefined || unfinished === undefined) continue;
      copies[name] = published;
      progress[name] = unfinished;
    }
    return { ...list, contents, onlyLog, copies, progress };
  }

  #setKeysAside(name: string, keys: readonly string[]): string {
    const newName = `damaged/${this.#backup.clock.wallMs()}-${basename(name)}`;
    this.#setAside.set(newName, keys);
    return newName;
  }

  async #sweep(publication: Publication): Promise<Swept> {
    const swept = await sweep(publication, this.#backup);
    // The sweep does not read spare copies.
    if (this.#repairs) await mapAtOnce(swept.named.pages, requestsMax, (page) => mendPage(page, this.#backup));
    return swept;
  }

  #reportDamage({ named, missing }: Swept): void {
    const { bucket } = this.#backup;
    // A repair has its own report of the objects that it has read.
    const found = this.#repairs ? missing.filter((key) => !this.#damaged.has(key)) : [...missing, ...this.#damaged];
    const [first, ...others] = new Set(found.filter((key) => named.mayName(key)));
    if (first === undefined) return;
    const objects = `${urlOf(bucket, first)} ${others.length > 0 ? `and ${others.length} more are` : 'is'}`;
    const advice = this.#repairs
      ? `\`commitlog log verify ${shellWord(bucket.url)}\` names their copies, and --delete-copy removes an unused one`
      : "add --repair, and check the bucket's lifecycle rules";
    const message = `the backup was updated, but ${objects} missing or damaged: ${advice}`;
    throw new LogError('damaged', message, { path: bucket.url });
  }

  async #save(name: string, copy: ListedCopy): Promise<void> {
    const { clock, limits } = this.#backup;
    this.#copies.set(name, copy);
    this.#unfinished.delete(name);
    if (clock.monotonicMs() < this.#progressAtMs) return;
    this.#progressAtMs = clock.monotonicMs() + limits.progressMs;
    const changed = [...this.#copies].filter(([each, { objects }]) => objects !== this.#base.copies[each]?.objects);
    await this.#publishNext({ progress: Object.fromEntries(changed), setAside: Object.fromEntries(this.#setAside) });
  }

  #publishNext(changes: Partial<BucketList>): Promise<Publication> {
    return this.#publishing.run(async () => {
      const publication = await publishList({ ...this.#newest, ...changes }, this.#backup).catch((error: unknown) => {
        // Otherwise the run would copy the rest of a long log before it notices.
        this.#transfers.fail(error);
        throw error;
      });
      this.#newest = publication.list;
      return publication;
    });
  }

  async #saveDamagedList(): Promise<readonly string[]> {
    const { bucket, signal } = this.#backup;
    const content = await bucket.get(listKeys(this.#base.number)[0], { signal }).catch((error: unknown) => {
      if (!isBucketError(error, 'missing')) throw error;
      return Buffer.alloc(0);
    });
    return [await this.#put(listName, content)];
  }

  #upload(name: string, object: FinishedObject): Promise<StoredObject> {
    const { bucket, signal } = this.#backup;
    return uploadObject(bucket, this.#newKey(name, object.checksum), object, { signal });
  }

  #withPages(name: string, objects: readonly CopyObject[]): Promise<readonly CopyObject[]> {
    const owner = { number: this.#base.number + 1, name, copies: this.#copies.size };
    return withPages(objects, owner, this.#backup).catch((error: unknown) => {
      this.#transfers.fail(error);
      throw error;
    });
  }

  async #put(name: string, content: Buffer): Promise<string> {
    const { bucket, signal } = this.#backup;
    const key = this.#newKey(name);
    await putAndCompare(bucket, key, content, { signal });
    return key;
  }

  /** The sweeps of the base and of earlier lists do not reach this number. */
  #newKey(name: string, checksum?: string): string {
    return newDataKey(this.#base.number + 1, name, this.#backup.random, checksum);
  }
}
