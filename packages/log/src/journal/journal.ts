import { join, sep } from 'node:path';
import type { Clock, Files, OpenFile } from '@commitlog/runtime';
import { LogDirectory } from '../directory.js';
import { fileError, LogError, undefinedIfMissing } from '../errors.js';
import { Fence } from '../fence.js';
import { letGo, reclaim } from '../reclaim.js';
import { integer, invalid, requireClock, requireDir, requireFiles } from '../settings.js';
import { blockBytes, emptiedBytes, journalName, logKey, markBlocks } from './format.js';
import { JournaledLog, type JournalLink } from './journaled-log.js';
import { RoundWriter } from './round-writer.js';
import { type JournalPlace, StoredJournal } from './stored-journal.js';

/** The halves of the journal take at most this part of the free space. */
const freeShareMax = 1 / 8;
/** The pause after an attempt to create the file, or after a failed write. */
const retryMs = 30_000;

export interface JournalSettings extends JournalPlace {
  /**
   * Space for copies of writes in bytes, 24 KiB to 1 GiB. The file is twice as large: a replay on a
   * full disk frees the rest for the segments. Default: 32 MiB.
   */
  readonly bytes?: number | undefined;
  /**
   * The file is created once this many small groups have needed an fsync while another log waited
   * for one. A single busy log would gain nothing. Default: 16.
   */
  readonly overlapsMin?: number | undefined;
}

export interface JournalComponents {
  readonly files: Files;
  readonly clock: Clock;
  /**
   * Awaited before the first round, with true, and when the journal is empty again. Store the
   * value durably, and pass it to the next start as `isExpected`.
   */
  readonly onUse?: (isInUse: boolean) => Promise<void>;
  /**
   * Awaited if acknowledged batches may be lost, before the journal is emptied. It must store that
   * durably, or throw. It may move the file away, whose batches after the damage the logs drop.
   * Default: `openJournal` fails with `corrupt`.
   */
  readonly onDamage?: (damage: string) => Promise<void>;
  /** Called when the file cannot be created or written. Each log syncs its own segment then. */
  readonly onProblem?: (error: LogError) => void;
  /**
   * Called once if it is unknown what is durable. No log can be opened any more, so the process
   * should exit. The next start replays the journal.
   */
  readonly onFailed?: (error: LogError) => void;
}

/**
 * Lets the logs on one disk share their fsyncs. Each small write to a segment is copied to one
 * file, and the segment is synced later. Pass the journal to `openLog`.
 */
export class Journal {
  readonly #directory: LogDirectory;
  readonly #halfBlocks: number;
  readonly #overlapsMin: number;
  readonly #with: JournalComponents;
  readonly #link: JournalLink;
  #rounds: RoundWriter | undefined;
  /** The same, but also while the file is being emptied. */
  #lastRounds: RoundWriter | undefined;
  /** Set while the file is being created or emptied. It never rejects. */
  #changing: Promise<void> | undefined;
  #missedSyncs = 0;
  #overlaps = 0;
  #retryAtMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(directory: LogDirectory, { bytes, overlapsMin }: JournalSettings, components: JournalComponents) {
    this.#directory = directory;
    this.#halfBlocks = Math.floor(integer('bytes', bytes ?? 2 ** 25, 6 * blockBytes, 2 ** 30) / blockBytes / 2);
    this.#overlapsMin = integer('overlapsMin', overlapsMin ?? 16, 0, Number.MAX_SAFE_INTEGER);
    this.#with = components;
    this.#link = { fence: directory.fence, rounds: () => this.#rounds, missed: (sync) => this.#missed(sync) };
  }

  /** Whether small writes go to the journal at present. */
  get isInUse(): boolean {
    return this.#rounds !== undefined && this.#directory.fence.error === undefined;
  }

  /**
   * Call this before a log's files are changed.
   *
   * @throws LogError `settings` for a directory that is not below the journal's; `fenced`, because
   * a recovery could cut off batches that only the journal has
   */
  requireUsableFor(logPath: string): void {
    this.#pathBelow(logPath);
    this.#directory.fence.check();
  }

  /**
   * The id for the first segment of a new log. The journal may have batches of a deleted log in the
   * same directory, and damage may hide their release. They must not fit the new files.
   */
  get unusedSegmentId(): number {
    return (this.#lastRounds?.segmentIdMax ?? 0) + 1;
  }

  attach(logPath: string, storageId: string): JournaledLog {
    return new JournaledLog(logKey(storageId, this.#pathBelow(logPath)), this.#link);
  }

  /** Relative to the journal's directory, and with `/` on every system. */
  #pathBelow(logPath: string): string {
    const { path } = this.#directory;
    const [above, whole] = [join(path, sep), join(logPath, '.')];
    if (whole === above || !whole.startsWith(above)) {
      throw invalid('dir', `a directory below that of the journal, ${path}`, logPath);
    }
    return whole.slice(above.length).replaceAll(sep, '/');
  }

  /**
   * Syncs all segments, and removes the file. Logs that are still open sync their own segments from
   * then on. After a failure, the file stays for the next start.
   *
   * @throws LogError `fenced` if a sync fails meanwhile
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#changing;
    const hasFailed = this.#directory.fence.error !== undefined;
    const rounds = this.#rounds;
    this.#rounds = undefined;
    await rounds?.end().catch((error: unknown) => {
      if (!hasFailed) throw error;
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #missed(sync: Promise<void>): void {
    // After a failure, the file has batches that only the next start can replay.
    if (this.#rounds !== undefined || this.#directory.fence.error !== undefined) return;
    if (this.#missedSyncs > 0) this.#overlaps += 1;
    this.#missedSyncs += 1;
    sync.then(this.#synced, this.#synced);
    if (this.#overlaps < this.#overlapsMin || this.#changing !== undefined || this.#isClosed) return;
    if (this.#with.clock.monotonicMs() >= this.#retryAtMs) this.#change(this.#begin());
  }

  readonly #synced = (): void => {
    this.#missedSyncs -= 1;
  };

  #change(change: Promise<void>): void {
    this.#changing = change
      .catch((error: unknown) => this.#report(error))
      .finally(() => {
        this.#changing = undefined;
        this.#retryAtMs = this.#with.clock.monotonicMs() + retryMs;
      });
  }

  async #begin(): Promise<void> {
    const directory = this.#directory;
    const { files, clock, onUse } = this.#with;
    const blocks = 2 * this.#halfBlocks;
    const freeBytes = (await files.freeBytes?.(directory.path)) ?? Number.POSITIVE_INFINITY;
    requireSpace(blocks * blockBytes, freeBytes, directory.path);
    // The owner may still expect an emptied file, and would take an unfinished one for damage.
    if ((await directory.sizeOf(journalName).catch(undefinedIfMissing)) !== undefined) await onUse?.(false);
    const file = await directory.create(journalName);
    const empty = (): Promise<void> => emptyJournal(directory, file, this.#with);
    try {
      // No round uses the second half of the file. It is the space that a replay may need.
      await RoundWriter.allocate(directory, file, markBlocks + 2 * blocks);
      await files.syncDirectory(directory.path);
      await onUse?.(true);
    } catch (error) {
      // It has no batches, so it may stay.
      await reclaim(empty);
      await letGo(file);
      throw error;
    }
    const onWriteFailed = (error: unknown): void => {
      this.#report(error);
      this.#rounds = undefined;
      this.#change(rounds.end());
    };
    const rounds: RoundWriter = new RoundWriter(this.#halfBlocks, { directory, file, clock, empty, onWriteFailed });
    this.#rounds = rounds;
    this.#lastRounds = rounds;
  }

  #report(error: unknown): void {
    const { fence, path } = this.#directory;
    if (fence.error === undefined) this.#with.onProblem?.(fileError(error, `write ${journalName}`, path));
  }
}

/**
 * Opens the journal of a directory. If a crash has left one, its batches are written to their
 * segments first. So call this before any log below the directory is opened, moved or deleted. The
 * caller must keep other processes out, for example with a lock.
 *
 * @throws LogError `settings`; `corrupt` if the journal is damaged and there is no `onDamage`;
 * `no-space`, `permission`, `read-only`, `io`, `fenced`. The journal is kept then
 */
export async function openJournal(settings: JournalSettings, components: JournalComponents): Promise<Journal> {
  requireDir(settings?.dir);
  requireClock(components);
  const files = requireFiles(components);
  const { onFailed = () => {}, onDamage = refuseDamage } = components;
  const directory = new LogDirectory(files.absolute(settings.dir), files, new Fence(onFailed));
  const journal = new Journal(directory, settings, components);
  const stored = await StoredJournal.load(directory, settings.isExpected ?? false);
  if (stored === undefined) return journal;
  await stored.replay();
  if (stored.damage !== undefined) await onDamage(stored.damage);
  const file = await directory.open(journalName, 'write').catch(undefinedIfMissing);
  try {
    await emptyJournal(directory, file, components);
  } catch (error) {
    throw fileError(error, `empty ${journalName}`, directory.path);
  } finally {
    await letGo(file);
  }
  return journal;
}

function requireSpace(bytes: number, freeBytes: number, path: string): void {
  const neededBytes = bytes / freeShareMax;
  if (freeBytes >= neededBytes) return;
  const message = `cannot create ${journalName} (${path}): expected ${neededBytes} free bytes, found ${freeBytes}. Free some space`;
  throw new LogError('no-space', message, { path });
}

/** Removes the content durably, which needs no space, and then the file if that is possible. */
async function emptyJournal(
  directory: LogDirectory,
  file: OpenFile | undefined,
  { onUse }: JournalComponents,
): Promise<void> {
  await file?.resize(emptiedBytes);
  await file?.sync();
  await reclaim(async () => {
    await onUse?.(false);
    await directory.removeIfThere(journalName);
  });
}

function refuseDamage(damage: string): never {
  const message = `${damage}, so any log may lack acknowledged batches. Rebuild the logs from their replicas, or pass onDamage to continue without these batches`;
  throw new LogError('corrupt', message);
}
