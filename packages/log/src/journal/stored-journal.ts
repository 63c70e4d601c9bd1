import { join } from 'node:path';
import { type Files, type OpenFile, TaskLimit } from '@commitlog/runtime';
import { LogDirectory } from '../directory.js';
import { fileError, isNoSpace, LogError, undefinedIfMissing } from '../errors.js';
import { HardStateFile, newestOf } from '../hard-state-file.js';
import { identify } from '../layout.js';
import { letGo } from '../reclaim.js';
import { requireDir, requireFiles } from '../settings.js';
import { decodeJournal, journalName, type LogWrites, type SegmentWrite, splitLogKey } from './format.js';

/** Number of logs that are replayed at a time. */
const replayedAtOnce = 16;

/** Where a journal is. */
export interface JournalPlace {
  /** The directory of the file `JOURNAL`. The directories of its logs are below it. */
  readonly dir: string;
  /** Whether the journal was in use, so that a missing or blank file is damage. Default: false. */
  readonly isExpected?: boolean | undefined;
}

/** The writes to one replica of a log. */
interface StoredLog {
  readonly storageId: string;
  readonly writes: LogWrites;
}

/** What was found in the place of a journal. */
interface Found {
  /** By the absolute path of the log's directory. */
  readonly logs?: ReadonlyMap<string, readonly StoredLog[]>;
  /** The part of the file that a replay needs. */
  readonly usedBytes?: number;
  readonly damage?: string | undefined;
  readonly skipped?: string;
}

/** What a crash has left in a journal: acknowledged batches that their segments may lack. */
export class StoredJournal {
  /** Set if some of these batches are lost. They may belong to any log. */
  readonly damage: string | undefined;
  /** Why the journal is not applied, if a running program seems to use it. */
  readonly skipped?: string | undefined;
  readonly #directory: LogDirectory;
  readonly #logs: ReadonlyMap<string, readonly StoredLog[]>;
  readonly #usedBytes: number;

  constructor(directory: LogDirectory, { logs = new Map(), usedBytes = 0, damage, skipped }: Found = {}) {
    this.#directory = directory;
    this.#logs = logs;
    this.#usedBytes = usedBytes;
    this.damage = damage;
    this.skipped = skipped;
  }

  /** @returns `undefined` if there is no journal, and none is expected */
  static async load(directory: LogDirectory, isExpected: boolean): Promise<StoredJournal | undefined> {
    const path = directory.pathOf(journalName);
    let readError: LogError | undefined;
    const bytes = await directory.readWhole(journalName).catch(async (error: unknown) => {
      if (!(error instanceof LogError) || error.code !== 'io') throw error;
      // The unreadable block may have had the newest rounds, which would leave no gap.
      readError = error;
      return await directory.readAround(journalName);
    });
    if (bytes === undefined)
      return isExpected ? new StoredJournal(directory, { damage: `${path} is missing` }) : undefined;
    const content = decodeJournal(bytes, isExpected);
    const logs = new Map<string, StoredLog[]>();
    for (const [key, writes] of content.logs) {
      const { storageId, path: below } = splitLogKey(key);
      // A tool may run as root, on a directory that others could write.
      if (below.split(/[/\\]/).includes('..')) continue;
      const dir = join(directory.path, below);
      logs.set(dir, [...(logs.get(dir) ?? []), { storageId, writes }]);
    }
    const damage = readError?.message ?? (content.damage && `${path} is damaged: ${content.damage}`);
    return new StoredJournal(directory, { logs, usedBytes: content.usedBytes, damage });
  }

  /**
   * Writes the batches to their segments again, and syncs those. The journal keeps its batches,
   * so this can be repeated. None of the logs may be open.
   *
   * @throws LogError `no-space`, `permission`, `read-only`, `io`, `fenced`
   */
  async replay(): Promise<void> {
    await this.#replayAll().catch(async (error: unknown) => {
      if (!isNoSpace(error)) throw error;
      await this.#freeUnusedPart();
      await this.#replayAll();
    });
  }

  /** A log's directory as it would be after the replay, for reading only. */
  async directoryAt(path: string): Promise<LogDirectory> {
    const directory = new LogDirectory(path, this.#directory.files);
    const writes = await this.#writesTo(directory);
    return writes === undefined ? directory : new ReplayedDirectory(directory, writes);
  }

  async #replayAll(): Promise<void> {
    const limit = new TaskLimit(replayedAtOnce);
    const replays = [...this.#logs.keys()].map((path) => limit.run(() => this.#replayLog(path)));
    for (const replay of await Promise.allSettled(replays)) if (replay.status === 'rejected') throw replay.reason;
  }

  /** A power cut frees the space of unsynced batches, and another program may have taken it. */
  async #freeUnusedPart(): Promise<void> {
    const directory = this.#directory;
    const file = await directory.open(journalName, 'write');
    try {
      await file.resize(this.#usedBytes);
      // Some file systems free the blocks of a file only with its next sync.
      await directory.sync(file, journalName);
    } catch (error) {
      throw fileError(error, `shorten ${journalName}`, directory.path);
    } finally {
      await letGo(file);
    }
  }

  async #replayLog(path: string): Promise<void> {
    const directory = new LogDirectory(path, this.#directory.files);
    for (const [name, writes] of (await this.#writesTo(directory)) ?? []) {
      if (identify(name)?.kind !== 'segment') continue;
      // A trim or a truncation has removed it.
      const file = await directory.open(name, 'write').catch(undefinedIfMissing);
      if (file === undefined) continue;
      try {
        for (const { bytes, position } of writes) directory.write(file, name, [bytes], position);
        await directory.sync(file, name);
      } finally {
        await letGo(file);
      }
    }
  }

  /** Another replica may have taken the directory, and has segments with the same names. */
  async #writesTo(directory: LogDirectory): Promise<LogWrites | undefined> {
    const logs = this.#logs.get(directory.path);
    if (logs === undefined) return undefined;
    const found = newestOf(await HardStateFile.readCopies(directory))?.state.storageId;
    return logs.findLast(({ storageId }) => found === undefined || storageId === found)?.writes;
  }
}

/**
 * Reads a journal without changing it, for a tool that works on the logs of a stopped program. Pass
 * the result to `readLog` and `verifyLog`, or replay it before `openLog`. While a program has
 * locked the directory, the segments lack nothing. Then the result is empty, and has `skipped`.
 *
 * @throws LogError `settings`, `permission`, `io`
 */
export async function readJournal(
  { dir, isExpected = false }: JournalPlace,
  components: { readonly files: Files },
): Promise<StoredJournal> {
  requireDir(dir);
  const files = requireFiles(components);
  const directory = new LogDirectory(files.absolute(dir), files);
  try {
    const stored = await StoredJournal.load(directory, isExpected);
    if (stored !== undefined) await files.requireUnlocked?.(directory.path);
    return stored ?? new StoredJournal(directory);
  } catch (cause) {
    const error = fileError(cause, `read ${journalName}`, directory.path);
    if (error.code !== 'locked') throw error;
    return new StoredJournal(directory, { skipped: error.message });
  }
}

/** Shows the writes of a journal on top of the segments. */
class ReplayedDirectory extends LogDirectory {
  readonly #writes: LogWrites;

  constructor({ path, files }: LogDirectory, writes: LogWrites) {
    super(path, files);
    this.#writes = writes;
  }

  override async open(name: string, mode: 'read' | 'write' | 'create'): Promise<OpenFile> {
    const file = await super.open(name, mode);
    const writes = this.#writes.get(name);
    return writes === undefined ? file : withWrites(file, writes);
  }
}

/** @param writes in the order of their positions, because a segment only grows */
function withWrites(file: OpenFile, writes: readonly SegmentWrite[]): OpenFile {
  const last = writes.at(-1)!;
  const end = last.position + last.bytes.length;
  return {
    size: async () => Math.max(await file.size(), end),
    async read(into, start) {
      const stored = await file.read(into, start);
      const length = Math.max(stored, Math.min(into.length, end - start));
      into.fill(0, stored, length);
      for (const { position, bytes } of writes) {
        if (position >= start + length || position + bytes.length <= start) continue;
        bytes.copy(into, Math.max(0, position - start), Math.max(0, start - position));
      }
      return length;
    },
    permissions: () => file.permissions(),
    write: (buffers, position) => file.write(buffers, position),
    resize: (bytes) => file.resize(bytes),
    sync: () => file.sync(),
    close: () => file.close(),
  };
}
