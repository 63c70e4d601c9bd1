import { type Log, type LogPosition, openLog, origin, positionAfter, slicesAndDamage, writeLog } from '@commitlog/log';
import { batchBytesMaxLargest, batches, batchTypes, indexOf, nextOffsetOf, typeOf } from '@commitlog/record';
import { type CopySummary, isCompactedBackup, summaryOf } from '../compacted-copy.js';
import type { BackupComponents } from '../components.js';
import type { CheckOptions, CopyWriter, DamagedFile } from '../copy-writer.js';
import { BackupError } from '../errors.js';
import { hasBlank } from '../history-parts.js';
import { entriesIn } from '../log-copy.js';
import type { Draft } from './drafts.js';

type Components = Pick<BackupComponents, 'files' | 'clock'>;

/** A write begins when this many bytes are waiting. */
const groupBytesMax = 4 * 1024 * 1024;
const batchBytesMax = batchBytesMaxLargest;
/** The storage id of a copy that has no id of its source. */
const unknownSource = '0'.repeat(32);

/**
 * Writes a copy in the format of `@commitlog/log`, many batches at a time. A new copy stays in
 * memory until its first write, which creates all its files at once. Most logs are small, so they
 * are complete then, and are never opened.
 */
export class DirectoryCopyWriter implements CopyWriter {
  readonly isNew: boolean;
  start: LogPosition = origin;
  tail: LogPosition = origin;
  sourceId: string | undefined;
  readonly #dir: string;
  readonly #with: Components;
  #log: Log | undefined;
  #draft: Draft | undefined;
  /** Whether the copy has files. */
  #isCreated: boolean;
  #group: Buffer[] = [];
  #groupBytes = 0;
  /** The write of the previous group. After a failure, it stays rejected. */
  #written: Promise<unknown> = Promise.resolve();

  private constructor(dir: string, draft: Draft | undefined, components: Components) {
    this.isNew = draft !== undefined;
    this.#isCreated = draft === undefined;
    this.#dir = dir;
    this.#draft = draft;
    this.#with = components;
  }

  /**
   * @param draft where a new log is created. Default: in its directory
   * @throws LogError if the directory contains anything else, or is damaged
   */
  static async open(dir: string, components: Components, draft?: Draft): Promise<DirectoryCopyWriter> {
    const writer = new DirectoryCopyWriter(dir, draft, components);
    if (draft !== undefined) return writer;
    const { start, tail, hardState } = await writer.#opened();
    [writer.start, writer.tail] = [start, tail];
    if (hardState.storageId !== unknownSource) writer.sourceId = hardState.storageId;
    return writer;
  }

  async saveSourceId(storageId: string): Promise<void> {
    if (this.#isCreated) {
      const log = await this.#opened();
      await log.saveHardState({ ...log.hardState, storageId });
    }
    this.sourceId = storageId;
  }

  async add(entry: Buffer): Promise<void> {
    this.#group.push(entry);
    this.#groupBytes += entry.length;
    this.tail = positionAfter(entry);
    if (this.#groupBytes < groupBytesMax) return;
    await this.#startWrite();
    // A part of a compacted log is useless, so that stays a draft until it is complete.
    if (this.#draft === undefined || typeOf(entry) !== batchTypes.data) return;
    // So that the next run continues a long copy after a crash.
    await this.close({ isUsable: true });
  }

  async sync(): Promise<void> {
    await this.#startWrite();
    await this.#written;
  }

  async reset(start: LogPosition): Promise<void> {
    if (this.#isCreated) await (await this.#opened()).reset(start);
    [this.start, this.tail] = [start, start];
  }

  async seal(): Promise<void> {
    if (this.tail.index === this.start.index && !this.#isCreated) return;
    await this.sync();
    await (await this.#opened()).seal();
  }

  async truncateAfter(index: number): Promise<void> {
    if (!this.#isCreated) {
      this.#group = this.#group.filter((entry) => indexOf(entry) <= index);
      this.#groupBytes = this.#group.reduce((sum, { length }) => sum + length, 0);
      this.tail = this.#group.length === 0 ? this.start : positionAfter(this.#group.at(-1)!);
      return;
    }
    this.#takeUnwritten();
    const log = await this.#opened();
    await log.truncateAfter(index);
    this.tail = log.tail;
  }

  async trimThrough(position: LogPosition): Promise<void> {
    if (position.index === this.start.index) return;
    const log = await this.#opened();
    await log.trimBefore(position.index + 1, position);
    this.start = log.start;
  }

  /** See `BackupChange.trim`. */
  async trimBefore(offset: number): Promise<boolean> {
    const log = await this.#opened();
    const { start } = log;
    const isWhole = offset >= log.tail.nextOffset;
    await log.trimBefore(
      isWhole ? log.tail.index + 1 : indexOf((await log.read({ from: { offset }, maxBytes: 1 })).bytes),
    );
    const { id, base } = log.segments[0]!;
    if (base.index < log.start.index) await log.shorten(id);
    this.start = log.start;
    return log.start.index > start.index;
  }

  async verify(offset: number): Promise<void> {
    const { nextOffset } = this.tail;
    // The first write of a new copy has read its batches back.
    if (offset >= nextOffset || this.#log === undefined) return;
    let end = offset;
    for await (const { bytes } of this.#log.slices({ from: { offset }, maxBytes: groupBytesMax })) {
      for (const batch of batches(bytes, { isChecked: true, batchBytesMax })) end = nextOffsetOf(batch);
    }
    if (end === nextOffset) return;
    throw new BackupError('wrong-file', `${this.#dir} ends at offset ${end}, expected ${nextOffset}`);
  }

  async hasBlanksFrom(offset: number): Promise<boolean> {
    const { start, tail } = this;
    const isCompacted = isCompactedBackup({ start, end: tail });
    if (!isCompacted && offset >= tail.nextOffset) return false;
    const segments = this.#log?.segments ?? [];
    const after = segments.findLast(({ base }) => base.index > start.index && base.nextOffset <= offset)?.base;
    for await (const entry of this.#entriesAfter(isCompacted ? start : (after ?? start))) {
      if (hasBlank(entry)) return true;
    }
    return false;
  }

  /** A directory saves no summary, so this always reads the whole copy. */
  summary(start: LogPosition): Promise<CopySummary> {
    return summaryOf({ start, end: this.tail, entries: this.#entriesAfter(start) });
  }

  async damage({ readsAll, signal }: CheckOptions & { readonly signal: AbortSignal }): Promise<readonly DamagedFile[]> {
    if (!this.#isCreated) return [];
    const log = await this.#opened();
    const all = { first: log.start.index + 1, last: log.tail.index };
    // A log remembers the damage that a read finds.
    if (readsAll) for await (const _ of slicesAndDamage(log, all)) signal.throwIfAborted();
    const files = new Map(log.damage.map((hole) => [hole.segmentId, hole.file]));
    return Array.from(
      files,
      ([segmentId, file]): DamagedFile => ({
        path: `${this.#dir}/${file}`,
        mend: async (fetch) => {
          await log.mend(segmentId, async function* (firstIndex, lastIndex) {
            yield* fetch(await log.positionAt(firstIndex - 1), lastIndex);
          });
        },
      }),
    );
  }

  async close({ isUsable }: { readonly isUsable: boolean }): Promise<void> {
    const [draft, log] = [this.#draft, this.#log];
    [this.#draft, this.#log] = [undefined, undefined];
    await log?.close();
    await (isUsable && this.#isCreated ? draft?.publish() : draft?.discard());
  }

  /** Waits only for the previous write, so that the next group arrives while this one is synced. */
  async #startWrite(): Promise<void> {
    await this.#written;
    const group = this.#takeUnwritten();
    if (!this.#isCreated) {
      const { start, sourceId: storageId = unknownSource } = this;
      this.#written = writeLog({ dir: this.#path, storageId, start, batches: group }, this.#with);
      await this.#written;
      this.#isCreated = true;
    } else if (group.length > 0) {
      this.#written = (await this.#opened()).appendStamped(group);
      // The next write, or `sync`, throws the error.
      this.#written.catch(() => {});
    }
  }

  get #path(): string {
    return this.#draft?.dir ?? this.#dir;
  }

  async #opened(): Promise<Log> {
    this.#log ??= await openLog({ dir: this.#path, batchBytesMax, groupBytesMax: 2 * groupBytesMax }, this.#with);
    return this.#log;
  }

  async *#entriesAfter({ index }: LogPosition): AsyncGenerator<Buffer> {
    if (index >= this.tail.index) return;
    // Opening a log costs several syncs.
    if (this.#log === undefined && index === this.start.index) return yield* entriesIn({ dir: this.#path }, this.#with);
    const log = await this.#opened();
    for await (const found of slicesAndDamage(log, { first: index + 1, last: log.tail.index })) {
      if (Buffer.isBuffer(found)) yield* batches(found, { isChecked: true, batchBytesMax });
    }
  }

  #takeUnwritten(): Buffer[] {
    this.#groupBytes = 0;
    return this.#group.splice(0);
  }
}
