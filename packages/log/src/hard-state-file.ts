import { type OpenFile, TaskLimit } from '@commitlog/runtime';
import type { LogDirectory } from './directory.js';
import { LogError } from './errors.js';
import type { Fence } from './fence.js';
import {
  copyBytes,
  copyDistance,
  decodeCopy,
  encodeCopy,
  type HardState,
  type HardStateCopy,
} from './format/hard-state.js';
import { names } from './layout.js';
import { letGo } from './reclaim.js';

/** The file with Raft's hard state. It has two copies, so one damaged sector loses no vote. */
export class HardStateFile {
  readonly #directory: LogDirectory;
  /** `undefined` while the log rests. */
  #file: OpenFile | undefined;
  readonly #fence: Fence;
  #sequence: number;
  #state: HardState;
  /** The copy to write first. It is never the only good one. */
  #firstCopy: number;
  readonly #hasStale: boolean;
  readonly #turns = new TaskLimit(1);

  /** @param stale the copy that is not the newest, 0 or 1; −1 if both are */
  private constructor(directory: LogDirectory, fence: Fence, file: OpenFile, newest: HardStateCopy, stale: number) {
    this.#directory = directory;
    this.#fence = fence;
    this.#file = file;
    this.#sequence = newest.sequence;
    this.#state = newest.state;
    this.#hasStale = stale >= 0;
    this.#firstCopy = Math.max(0, stale);
  }

  /** Creates the file without syncing its name. */
  static async create(directory: LogDirectory, state: HardState): Promise<void> {
    await directory.replaceWith(names.hardState, HardStateFile.contentOf(state, 1));
  }

  /** The bytes of a new file. */
  static contentOf(state: HardState, sequence: number): Buffer {
    const copy = { sequence, state };
    const bytes = Buffer.alloc(copyDistance + copyBytes);
    encodeCopy(copy).copy(bytes);
    encodeCopy(copy).copy(bytes, copyDistance);
    return bytes;
  }

  /** @throws LogError as {@link HardStateFile.read} does */
  static async open(directory: LogDirectory, fence: Fence): Promise<HardStateFile> {
    const { newest, stale } = await HardStateFile.read(directory);
    const file = await directory.open(names.hardState, 'write');
    await directory.keepOwnerOf(file).catch(async (error: unknown) => {
      await file.close();
      throw error;
    });
    return new HardStateFile(directory, fence, file, newest, stale);
  }

  /**
   * Returns the newest copy, and which copy is stale: 0 or 1, or −1 if both are the newest.
   *
   * @throws LogError `corrupt` if the file is missing or both copies are damaged: a forgotten vote
   * could elect two leaders
   */
  static async read(directory: LogDirectory): Promise<{ readonly newest: HardStateCopy; readonly stale: number }> {
    const path = directory.pathOf(names.hardState);
    const copies = await HardStateFile.readCopies(directory);
    const newest = newestOf(copies);
    if (newest === undefined) {
      const found = copies === undefined ? 'is missing' : 'is damaged in both copies';
      throw new LogError(
        'corrupt',
        `${path} ${found}, so the promises of this replica are unknown. Nothing was changed. Rebuild it from its peers under a new storage id`,
        { path },
      );
    }
    const stale = copies?.findIndex((copy) => copy?.sequence !== newest.sequence) ?? -1;
    return { newest, stale };
  }

  /**
   * Repairs a copy that a crash or damage has left incomplete. This must happen before the next
   * change overwrites the other one.
   */
  async repair(): Promise<void> {
    if (this.#hasStale) await this.save(this.#state);
  }

  /** Reads both copies, each `undefined` if it is damaged. Returns `undefined` without a file. */
  static async readCopies(directory: LogDirectory): Promise<readonly (HardStateCopy | undefined)[] | undefined> {
    const bytes = await directory.readAround(names.hardState);
    return bytes && [decodeCopy(bytes), decodeCopy(bytes.subarray(copyDistance))];
  }

  /** The last saved state. */
  get state(): HardState {
    return this.#state;
  }

  /**
   * Makes a state durable in both copies. Calls run one after the other.
   *
   * @throws LogError `settings` for a field out of range, `fenced` if a sync fails. Then the old
   * state is in force until the next start, which may find either one, because one copy may have
   * been written
   */
  async save(state: HardState): Promise<void> {
    // Copy it, because the caller may change the object before its turn comes.
    const copy = { ...state };
    await this.#turns.run(() => this.#writeBoth(copy));
  }

  /** Closes the file after the saves in progress. The next save opens it again. */
  async rest(): Promise<void> {
    await this.#turns.run(async () => {
      const file = this.#file;
      this.#file = undefined;
      await letGo(file);
    });
  }

  async close(): Promise<void> {
    await this.#turns.run(async () => await this.#file?.close());
  }

  async #writeBoth(state: HardState): Promise<void> {
    this.#fence.check();
    this.#file ??= await this.#directory.open(names.hardState, 'write');
    const file = this.#file;
    const sequence = this.#sequence + 1;
    const bytes = encodeCopy({ sequence, state });
    this.#sequence = sequence;
    for (const copy of [this.#firstCopy, 1 - this.#firstCopy]) {
      // If this write fails, the other copy is the good one.
      this.#firstCopy = copy;
      this.#directory.write(file, names.hardState, [bytes], copy * copyDistance);
      await this.#directory.sync(file, names.hardState);
    }
    this.#state = state;
  }
}

export function newestOf(copies: readonly (HardStateCopy | undefined)[] | undefined): HardStateCopy | undefined {
  const readable = copies?.filter((copy) => copy !== undefined) ?? [];
  return readable.sort((a, b) => b.sequence - a.sequence)[0];
}
