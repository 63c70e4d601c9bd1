import { type Log, type LogPosition, openLog, positionAfter, slicesAndDamage } from '@commitlog/log';
import { batchBytesMaxLargest, batches, batchTypes, indexOf, nextOffsetOf, typeOf } from '@commitlog/record';
import { type CopySummary, isCompactedBackup, summaryOf } from '../compacted-copy.js';
import type { BackupComponents } from '../components.js';
import type { CheckOptions, CopyWriter, DamagedFile } from '../copy-writer.js';
import { BackupError } from '../errors.js';
import { hasBlank } from '../history-parts.js';
import type { Draft } from './drafts.js';

type Components = Pick<BackupComponents, 'files' | 'clock'>;

/** Maximum size of one write, in bytes. */
const groupBytesMax = 4 * 1024 * 1024;
const batchBytesMax = batchBytesMaxLargest;
/** The storage id of a copy that has no id of its source. */
const unknownSource = '0'.repeat(32);

/** Writes a copy in the format of `@commitlog/log`, many batches at a time. */
export class DirectoryCopyWriter implements CopyWriter {
  readonly isNew: boolean;
  readonly #dir: string;
  readonly #with: Components;
  #log: Log;
  #draft: Draft | undefined;
  #isSettled = false;
  #group: Buffer[] = [];
  #groupBytes = 0;

  private constructor(dir: string, log: Log, draft: Draft | undefined, components: Components) {
    this.isNew = draft !== undefined;
    this.#dir = dir;
    this.#log = log;
    this.#draft = draft;
    this.#with = components;
  }

  /**
   * @param draft where a new log is created. Default: in its directory
   * @throws LogError if the directory contains anything else, or is damaged
   */
  static async open(dir: string, components: Components, draft?: Draft): Promise<DirectoryCopyWriter> {
    const log = await openLog(
      { dir: draft?.dir ?? dir, batchBytesMax },
      { ...components, files: draft?.files ?? components.files },
    );
    return new DirectoryCopyWriter(dir, log, draft, components);
  }

  get start(): LogPosition {
    return this.#log.start;
  }

  get tail(): LogPosition {
    const last = this.#group.at(-1);
    return last === undefined ? this.#log.tail : positionAfter(last);
  }

  get sourceId(): string | undefined {
    const { storageId } = this.#log.hardState;
    return storageId === unknownSource ? undefined : storageId;
  }

  async saveSourceId(storageId: string): Promise<void> {
    await this.#log.saveHardState({ ...this.#log.hardState, storageId });
  }

  async add(entry: Buffer): Promise<void> {
    this.#group.push(entry);
    this.#groupBytes += entry.length;
    if (this.#groupBytes < groupBytesMax) return;
    await this.sync();
    // A part of a compacted log is useless, so that stays a draft until it is complete.
    if (this.#draft === undefined || typeOf(entry) !== batchTypes.data) return;
    // So that the next run continues a long copy after a crash.
    await this.close({ isUsable: true });
    this.#log = await openLog({ dir: this.#dir, batchBytesMax }, this.#with);
  }

  async sync(): Promise<void> {
    if (this.#group.length > 0) await this.#log.appendStamped(this.#takeUnwritten());
    if (this.#draft === undefined) return;
    await this.#log.rest();
    await this.#draft.settle();
    this.#isSettled = true;
  }

  async reset(start: LogPosition): Promise<void> {
    await this.#log.reset(start);
  }

  async seal(): Promise<void> {
    await this.#log.seal();
  }

  async truncateAfter(index: number): Promise<void> {
    this.#takeUnwritten();
    await this.#log.truncateAfter(index);
  }

  async trimThrough(position: LogPosition): Promise<void> {
    await this.#log.trimBefore(position.index + 1, position);
  }

  /** See `BackupChange.trim`. */
  async trimBefore(offset: number): Promise<boolean> {
    const log = this.#log;
    const { start } = log;
    const isWhole = offset >= log.tail.nextOffset;
    await log.trimBefore(
      isWhole ? log.tail.index + 1 : indexOf((await log.read({ from: { offset }, maxBytes: 1 })).bytes),
    );
    const { id, base } = log.segments[0]!;
    if (base.index < log.start.index) await log.shorten(id);
    return log.start.index > start.index;
  }

  async verify(offset: number): Promise<void> {
    const { nextOffset } = this.tail;
    if (offset >= nextOffset) return;
    let end = offset;
    for await (const { bytes } of this.#log.slices({ from: { offset } })) {
      for (const batch of batches(bytes, { batchBytesMax })) end = nextOffsetOf(batch);
    }
    if (end === nextOffset) return;
    throw new BackupError('wrong-file', `${this.#dir} ends at offset ${end}, expected ${nextOffset}`);
  }

  async hasBlanksFrom(offset: number): Promise<boolean> {
    const { start, tail, segments } = this.#log;
    const isCompacted = isCompactedBackup({ start, end: tail });
    if (!isCompacted && offset >= tail.nextOffset) return false;
    const after = segments.findLast(({ base }) => base.index > start.index && base.nextOffset <= offset)?.base;
    for await (const entry of this.#entriesAfter(isCompacted ? start : (after ?? start))) {
      if (hasBlank(entry)) return true;
    }
    return false;
  }

  /** A directory saves no summary, so this always reads the whole copy. */
  summary(start: LogPosition): Promise<CopySummary> {
    return summaryOf({ start, end: this.#log.tail, entries: this.#entriesAfter(start) });
  }

  async damage({ readsAll, signal }: CheckOptions & { readonly signal: AbortSignal }): Promise<readonly DamagedFile[]> {
    const log = this.#log;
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
    const draft = this.#draft;
    this.#draft = undefined;
    await this.#log.close();
    await (isUsable && this.#isSettled ? draft?.publish() : draft?.discard());
  }

  async *#entriesAfter({ index }: LogPosition): AsyncGenerator<Buffer> {
    for await (const found of slicesAndDamage(this.#log, { first: index + 1, last: this.#log.tail.index })) {
      if (Buffer.isBuffer(found)) yield* batches(found, { isChecked: true, batchBytesMax });
    }
  }

  #takeUnwritten(): Buffer[] {
    this.#groupBytes = 0;
    return this.#group.splice(0);
  }
}
