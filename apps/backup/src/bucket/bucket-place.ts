import { setMaxListeners } from 'node:events';
import { basename } from 'node:path';
import {
  type Bucket,
  type BucketComponents,
  BucketError,
  checkAccess,
  hasConditionalPut,
  isBucketError,
  probePrefix,
  urlOf,
} from '@commitlog/bucket';
import type { Finding, Verification } from '@commitlog/log';
import { batchTypes, recordCountOf, typeOf } from '@commitlog/record';
import { type Clock, childController } from '@commitlog/runtime';
import { type BackupContents, parseContents } from '../backup-contents.js';
import {
  type BackupChange,
  type BackupPlace,
  type ChangeOptions,
  type FoundContents,
  onlyCopy,
  type StoredCopy,
} from '../backup-place.js';
import { BackupError, backupError } from '../errors.js';
import { changedError } from '../log-copy.js';
import { type BackupBucket, type BucketLimits, defaultLimits } from './backup-bucket.js';
import { BucketChange } from './bucket-change.js';
import { type BucketList, endOfObjects, usedCopies } from './bucket-list.js';
import { CopyReader, type OnDamage, type WantedCopy } from './copy-reader.js';
import { isPage, listKeys, newestNumber } from './keys.js';
import { NamedObjects } from './named-objects.js';
import { type FoundList, readNewestList } from './newest-list.js';
import { checkSpare } from './pages.js';

export interface BucketPlaceSettings {
  /** Aborts all requests. */
  readonly signal?: AbortSignal | undefined;
  /** `false` for a server that lacks or ignores `If-None-Match`. Default: `true`. */
  readonly hasConditionalWrites?: boolean | undefined;
  readonly limits?: Partial<BucketLimits>;
}

type NamedCopy = readonly [name: string, copy: WantedCopy];

/**
 * A backup in a bucket; docs/internals/bucket-backups.md explains its rules. It checks the access
 * at its first use. All reads then use the list of that moment, until a change begins or ends.
 */
export class BucketPlace implements BackupPlace {
  readonly name: string;
  readonly isLocal = false;
  readonly clock: Clock;
  readonly #backup: BackupBucket;
  readonly #requests: AbortController;
  readonly #wanted: Map<string, WantedCopy> = new Map();
  #access: Promise<void> | undefined;
  #found: Promise<FoundList> | undefined;
  #reader: CopyReader | undefined;
  #change: BucketChange | undefined;
  /** The objects of a list that another run has published since `#found`. */
  #newer: { readonly number: number; readonly named: NamedObjects } | undefined;

  /** @param components the bucket must have retries */
  constructor(settings: BucketPlaceSettings, components: BucketComponents & { readonly bucket: Bucket }) {
    const { signal, hasConditionalWrites = true, limits } = settings;
    const { bucket, clock, random } = components;
    this.name = bucket.url;
    this.clock = clock;
    this.#requests = childController(signal);
    setMaxListeners(0, this.#requests.signal);
    this.#backup = {
      bucket,
      clock,
      random,
      signal: this.#requests.signal,
      hasConditionalWrites,
      limits: { ...defaultLimits, ...limits },
    };
  }

  /** Aborts the requests in flight, such as those of the read-ahead. */
  close(): void {
    this.#requests.abort();
  }

  pathOf(copy: string): string {
    return copy === onlyCopy ? this.name : urlOf(this.#backup.bucket, copy);
  }

  async kind(): Promise<'empty' | 'cluster' | 'one-log'> {
    const { list, damage } = await this.#find();
    if (list.contents !== undefined) return 'cluster';
    if (onlyCopy in list.copies || onlyCopy in list.progress) return 'one-log';
    return damage === undefined ? 'empty' : 'cluster';
  }

  async contents(): Promise<FoundContents | undefined> {
    if ((await this.kind()) !== 'cluster') return undefined;
    const { list, damage } = await this.#find();
    const path = this.pathOf(listKeys(list.number)[0]);
    const contents = list.contents ? parseContents(JSON.stringify(list.contents), path) : { logs: [], groups: [] };
    return damage ? { ...contents, damage: new BackupError('wrong-file', damage.message, { path }) } : contents;
  }

  async onlyLogContents(): Promise<BackupContents | undefined> {
    const { onlyLog, number } = await this.#current();
    return onlyLog && parseContents(JSON.stringify(onlyLog), this.pathOf(listKeys(number)[0]));
  }

  noBackupError(): BackupError {
    const message = `${this.name} has no backup: check the address, and that a backup to it has finished once`;
    return new BackupError('wrong-file', message, { path: this.name });
  }

  async keptNames(): Promise<readonly string[]> {
    return Object.keys((await this.#current()).kept);
  }

  async keptContents(name: string): Promise<BackupContents | undefined> {
    const { bucket, signal } = this.#backup;
    const list = await this.#current();
    const { kept } = list;
    if (!Object.hasOwn(kept, name)) return undefined;
    const content = await bucket.get(kept[name]!, { signal }).catch(async (error: unknown) => {
      if (isBucketError(error, 'missing') && (await this.#isReplaced(kept[name]!, list))) throw changedError(this.name);
      throw backupError(error, isBucketError(error, 'missing') ? 'wrong-file' : 'unreadable-file');
    });
    return parseContents(content.toString(), this.pathOf(name));
  }

  async copies(): Promise<readonly string[]> {
    const list = await this.#current();
    return [...inReadingOrder(list), ...Object.keys(list.setAside)].filter((name) => name !== onlyCopy);
  }

  async read(name: string, fromOffset?: number): Promise<StoredCopy | undefined> {
    const { list, isSubstitute = false } = await this.#find();
    if (!Object.hasOwn(list.copies, name)) return undefined;
    const copy = { ...list.copies[name]!, fromOffset };
    this.#want([[name, copy]]);
    const entries = { [Symbol.asyncIterator]: () => this.#entriesOf([name, copy], list, () => {}) };
    return { start: copy.start, end: endOfObjects(copy), summary: copy.summary, entries, isEndLost: isSubstitute };
  }

  async verify(name: string, progress: (bytes: number, allBytes: number) => void): Promise<Verification> {
    const { list, damage } = await this.#find();
    const listed = list.copies[name];
    if (listed === undefined) {
      throw new BackupError('wrong-file', `${this.pathOf(name)} has no complete backup`, { path: this.name });
    }
    if (this.#wanted.get(name) !== listed) this.#want(Object.entries(list.copies));
    const findings: Finding[] = [];
    const report = ({ url, message }: BucketError): void =>
      void findings.push({ severity: 'damage', file: basename(url), message });
    // `contents` reports the list of a cluster.
    if (name === onlyCopy && damage !== undefined) report(damage);
    const allBytes = listed.objects.reduce((sum, object) => sum + object.bytes, 0);
    const read = { batches: 0, records: 0, bytes: 0 };
    for await (const entry of this.#entriesOf([name, listed], list, (_, error) => report(error))) {
      read.batches += 1;
      if (typeOf(entry) === batchTypes.data) read.records += recordCountOf(entry);
      read.bytes += entry.length;
      progress(read.bytes, allBytes);
    }
    for (const { key } of listed.objects.filter((object) => isPage(object.key))) {
      const error = await this.#checkSpare(key, list);
      if (error !== undefined) report(error);
    }
    const segments = listed.objects.reduce((sum, { count = 1 }) => sum + count, 0);
    return { isSound: findings.length === 0, findings, segments, ...read };
  }

  /** A BucketError keeps its class inside `work`, so that no single log is blamed for an outage. */
  async change<T>(work: (change: BackupChange) => Promise<T>, options: ChangeOptions): Promise<T> {
    this.#forgetList();
    try {
      const { list: base } = await this.#find();
      await this.#requireChangeable(options);
      this.#change = await BucketChange.create({ base, ...options }, this.#backup);
      return await work(this.#change).catch(async (error: unknown) => {
        if (isBucketError(error, 'missing')) await this.#change?.requireNewest();
        throw error;
      });
    } catch (error) {
      throw backupError(error, 'unwritable-file');
    } finally {
      this.#change = undefined;
      this.#forgetList();
    }
  }

  async #requireChangeable({ isOneLog, repairs }: ChangeOptions): Promise<void> {
    const { bucket, signal, hasConditionalWrites } = this.#backup;
    const refusal = (message: string): BackupError => new BackupError('wrong-file', message, { path: this.name });
    const kind = await this.kind();
    if (kind === 'one-log' && !isOneLog) throw refusal(`${this.name} is the backup of one log: name an unused address`);
    if (kind === 'cluster' && isOneLog) {
      throw refusal(`${this.name} is the backup of a cluster: leave out --log, or name an unused address`);
    }
    const { damage } = await this.#find();
    if (isOneLog && damage !== undefined && !repairs) throw refusal(`${damage.message}: add --repair to replace it`);
    if (hasConditionalWrites && !(await hasConditionalPut(bucket, { signal }))) {
      const problem =
        'the server lacks conditional writes (If-None-Match): add --s3-conditional-writes off to each command that changes this backup';
      throw new BucketError('unsupported', this.name, problem);
    }
    // No such object exists. This finds a missing permission before the run, instead of at its end.
    await bucket.delete(`${probePrefix}deletion`, { signal });
  }

  /** The read-ahead covers only what callers have asked for, because downloads cost money. */
  #want(copies: readonly NamedCopy[]): void {
    for (const [name, copy] of copies) this.#wanted.set(name, copy);
    this.#reader = undefined;
  }

  async *#entriesOf([name, copy]: NamedCopy, list: BucketList, onDamage: OnDamage): AsyncGenerator<Buffer, void> {
    if (this.#wanted.get(name) !== copy) this.#want([[name, copy]]);
    this.#reader ??= new CopyReader(
      inReadingOrder(list).flatMap((each) => this.#wanted.get(each) ?? []),
      this.#backup,
    );
    try {
      yield* this.#reader.entriesOf(copy, async (object, error) => {
        if (await this.#isReplaced(object.key, list)) throw changedError(this.name);
        await onDamage(object, error);
      });
    } catch (error) {
      throw backupError(error, 'unreadable-file');
    }
  }

  /** Readers take no lock, so a run may delete an object that they still need. */
  async #isReplaced(key: string, { number }: BucketList): Promise<boolean> {
    const newest = await newestNumber(this.#backup);
    if (newest <= number) return false;
    if (this.#newer?.number !== newest) {
      const { list } = await readNewestList(this.#backup);
      this.#newer = { number: list.number, named: await NamedObjects.of(list, this.#backup) };
    }
    const { named, number: read } = this.#newer;
    // Yet another run may have deleted the pages that seem lost.
    return !named.mayName(key) || (named.lostPages.length > 0 && (await newestNumber(this.#backup)) > read);
  }

  async #checkSpare(page: string, list: BucketList): Promise<BucketError | undefined> {
    try {
      const error = await checkSpare(page, this.#backup);
      return error === undefined || (await this.#isReplaced(page, list)) ? undefined : error;
    } catch (error) {
      throw backupError(error, 'unreadable-file');
    }
  }

  async #current(): Promise<BucketList> {
    return this.#change?.list ?? (await this.#find()).list;
  }

  #find(): Promise<FoundList> {
    const { bucket, signal } = this.#backup;
    this.#access ??= checkAccess(bucket, { access: 'read', signal }, this.#backup);
    this.#found ??= this.#access
      .then(() => readNewestList(this.#backup))
      .catch((error: unknown) => {
        throw backupError(error, 'unreadable-file');
      });
    return this.#found;
  }

  #forgetList(): void {
    this.#reader?.close();
    this.#reader = undefined;
    this.#wanted.clear();
    this.#found = undefined;
  }
}

/** The names of the copies, first those that a restore reads, in its order. */
function inReadingOrder({ contents, copies }: BucketList): string[] {
  return [...new Set([...usedCopies(contents), ...Object.keys(copies)])].filter((name) => name in copies);
}
