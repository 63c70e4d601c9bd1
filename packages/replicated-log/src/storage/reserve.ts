import { Buffer } from 'node:buffer';
import { isNoSpace } from '@commitlog/log';
import { type Files, hasErrorCode, type OpenFile, removeIfThere, TaskLimit } from '@commitlog/runtime';
import { writeNew } from './side-file.js';

/** Sufficient for several new segments, a small manifest, and thousands of small entries. */
const bytesMin = 256 * 1024;
/** Minimum for the urgent part of the reserve, and for the rest. */
const partBytesMin = 64 * 1024;
/**
 * Size of the pieces in which the reserve is released. Other programs may take space that is not
 * used at once.
 */
export const pieceBytes: number = 32 * 1024;
const piece = Buffer.alloc(pieceBytes, 0xff);

export interface ReserveOptions {
  /** Name of the file. Default: `RESERVE`. */
  readonly name?: string;
  /** Size of the reserve if the disk has plenty of space. Default and minimum: 256 KiB. */
  readonly bytes?: number;
  /** How long an answer about the free space is used again, in ms. Default: 0. */
  readonly answerMs?: number;
}

/**
 * Allocates disk space in advance, in a file named `RESERVE`. It is released for operations that
 * must succeed on a full disk: truncating a log needs a new segment and manifest, a new leader
 * appends its first entry, a trim appends an entry before it frees space, and a restart takes a
 * lock. Logs on the same disk may share a reserve.
 *
 * Removing the file frees no space if a copy shares its blocks, as `cp` creates on XFS and Btrfs.
 * So each process rewrites the file when it starts, and {@link hasRoom} also asks the file system.
 */
export class Reserve {
  readonly #files: Files;
  readonly #path: string;
  readonly #directory: string;
  #bytes: number;
  readonly #answerMs: number;
  readonly #answers: Map<'free' | 'room', { readonly untilMs: number; readonly answer: Promise<unknown> }> = new Map();
  #isWhole = false;
  /** Whether the last allocation found too little space for the whole size. */
  #isSmall = false;
  /** The size that it had when it was last whole. Records must not get the released part. */
  #wholeBytes: number = bytesMin;
  /** Size of the largest manifest of the logs that use the reserve, in whole pieces. */
  #manifestBytes = 0;
  /** The same for their next snapshots. */
  #snapshotBytes = 0;
  /** The same for the copies with which they free space. It is part of the surplus. */
  #copyBytes = 0;
  #isRewritten = false;
  /** Runs one operation at a time. */
  readonly #turns = new TaskLimit(1);

  constructor(
    directory: string,
    files: Files,
    { name = 'RESERVE', bytes = bytesMin, answerMs = 0 }: ReserveOptions = {},
  ) {
    this.#files = files;
    this.#path = `${directory}/${name}`;
    this.#directory = directory;
    this.#bytes = Math.max(bytes, bytesMin);
    this.#answerMs = answerMs;
  }

  /** Whether no part of the reserve is missing. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  /**
   * Allocates the missing part of the reserve.
   *
   * @returns whether the reserve is complete; false while the disk is full
   */
  async fill(): Promise<boolean> {
    return this.#isWhole || (await this.#turns.run(() => this.#fill()));
  }

  /** The part for hard states, manifests and small snapshots, which other writes must leave. */
  get urgentBytes(): number {
    // A reserve that could not grow must still have space for a new leader's first entry.
    return Math.min(partBytesMin + this.#manifestBytes, this.#wholeBytes - partBytesMin);
  }

  /**
   * Whether the reserve is larger than its own purposes need. Compaction and cleaning may borrow
   * the surplus, because they free as much as they write.
   */
  get hasSurplus(): boolean {
    return this.#wholeBytes > this.#neededBytes;
  }

  /** The part of the surplus that is not spent. */
  async surplusBytes(): Promise<number> {
    if (!this.hasSurplus) return 0;
    const bytes = this.#isWhole ? this.#wholeBytes : await this.#turns.run(() => this.#withFile((file) => file.size()));
    return Math.max(0, bytes - this.#neededBytes);
  }

  /** Like {@link spend}, but releases only the surplus. */
  lend<T>(bytes: number, write: () => Promise<T>): Promise<T> {
    return this.#spend(write, () => this.#giveUpPiece(this.#neededBytes, 0, bytes));
  }

  /**
   * A start and a trim write a new manifest next to the old one, and a trim also a new snapshot.
   * From now on, the reserve is whole only with twice these sizes. {@link fill} allocates them.
   *
   * @param copyBytes further space, for copies of records that are needed to free a full disk
   */
  async growFor(manifestBytes: number, snapshotBytes = 0, copyBytes = 0): Promise<void> {
    const [manifest, snapshot] = [inWholePieces(manifestBytes), inWholePieces(snapshotBytes)];
    const copies = inWholePieces(copyBytes);
    if (manifest <= this.#manifestBytes && snapshot <= this.#snapshotBytes && copies <= this.#copyBytes) return;
    await this.#turns.run(async () => {
      this.#manifestBytes = Math.max(this.#manifestBytes, manifest);
      this.#snapshotBytes = Math.max(this.#snapshotBytes, snapshot);
      this.#copyBytes = Math.max(this.#copyBytes, copies);
      this.#bytes = Math.max(this.#bytes, this.#wholeBytesMin);
      if (this.#wholeBytes < this.#wholeBytesMin) this.#isWhole = false;
    });
  }

  /**
   * Runs an operation that must succeed on a full disk. If it finds no space, releases the reserve
   * piece by piece until it does.
   *
   * @param run must change nothing when it throws for lack of space, because it is called again
   * @param leftBytes part of the reserve to keep for more urgent operations
   * @throws errors of `run`
   */
  spend<T>(run: () => Promise<T>, leftBytes = 0): Promise<T> {
    return this.#spend(run, () => this.#giveUpPiece(leftBytes));
  }

  /**
   * Like {@link spend}, for a file that may be larger than the reserve. A large file leaves the
   * urgent part. It gets nothing if it cannot fit, because other programs could take that space.
   *
   * @param options.isUrgent whether the file may use the whole reserve in any case
   */
  spendOnFile<T>(
    bytes: number,
    write: () => Promise<T>,
    { isUrgent = false }: { readonly isUrgent?: boolean } = {},
  ): Promise<T> {
    if (bytes <= pieceBytes) return this.spend(write);
    return this.#spend(write, async () => {
      const missingBytes = Math.max(0, bytes - (await this.#freeBytes()));
      // Each attempt writes the file from its beginning, so the steps are large.
      const stepBytes = Math.max(missingBytes, bytes / 8);
      if (isUrgent) return await this.#giveUpPiece(0, 0, stepBytes);
      return await this.#giveUpPiece(this.urgentBytes, missingBytes, stepBytes);
    });
  }

  /** Runs a write that must not get the space that the reserve has released for others. */
  protectFrom<T>(write: () => Promise<T>): Promise<T> {
    return this.#turns.run(async () => {
      await this.#fill();
      return await write();
    });
  }

  async #spend<T>(run: () => Promise<T>, release: () => Promise<boolean>): Promise<T> {
    // While there is space, the logs that share a reserve do not wait for each other.
    try {
      return await run();
    } catch (error) {
      if (!isNoSpace(error)) throw error;
    }
    return await this.#turns.run(async () => {
      for (;;) {
        try {
          return await run();
        } catch (error) {
          if (!isNoSpace(error) || !(await release())) throw error;
        }
      }
    });
  }

  /**
   * The free space of the disk in addition to the reserve; `Infinity` if it is unknown.
   *
   * @param nowMs time of a monotonic clock; with it, a recent answer is used again
   */
  freeBytes(nowMs?: number): Promise<number> {
    if (nowMs === undefined) return this.#freeBytes();
    return this.#recent('free', nowMs, async () => {
      const freeBytes = await this.#freeBytes();
      // The next `fill` enlarges the reserve.
      if (this.#isSmall && this.#isAmple(freeBytes)) this.#isWhole = false;
      return freeBytes;
    });
  }

  /**
   * Returns whether a file of this size fits in addition to the reserve. It writes one, because
   * quotas are invisible until a write fails.
   *
   * @param nowMs time of a monotonic clock; with it, a recent answer is used again
   */
  hasRoom(bytes: number, nowMs?: number): Promise<boolean> {
    const probe = (): Promise<boolean> => this.#turns.run(() => this.#hasRoom(bytes));
    return nowMs === undefined ? probe() : this.#recent('room', nowMs, probe);
  }

  get #neededBytes(): number {
    // Twice, because both continue to grow until the next call of `growFor`.
    return Math.max(bytesMin, 2 * this.#manifestBytes) + 2 * this.#snapshotBytes;
  }

  get #wholeBytesMin(): number {
    return this.#neededBytes + this.#copyBytes;
  }

  /** Hundreds of logs that share the reserve ask the same each second. */
  #recent<T>(question: 'free' | 'room', nowMs: number, ask: () => Promise<T>): Promise<T> {
    const known = this.#answers.get(question);
    if (known !== undefined && nowMs < known.untilMs) return known.answer as Promise<T>;
    const answer = ask();
    this.#answers.set(question, { untilMs: nowMs + this.#answerMs, answer });
    return answer;
  }

  async #freeBytes(): Promise<number> {
    return (await this.#files.freeBytes?.(this.#directory)) ?? Number.POSITIVE_INFINITY;
  }

  /** A large reserve must not take the last space of a disk. */
  #isAmple(freeBytes: number, bytes = this.#bytes): boolean {
    return freeBytes > 4 * bytes;
  }

  async #hasRoom(bytes: number): Promise<boolean> {
    if (!(await this.#fill())) return false;
    try {
      await writeNew(this.#files, this.#probe, filler(bytes));
      return true;
    } catch (error) {
      if (isNoSpace(error)) return false;
      throw error;
    } finally {
      await removeIfThere(this.#files, this.#probe);
    }
  }

  async #fill(): Promise<boolean> {
    if (this.#isWhole) return true;
    await removeIfThere(this.#files, this.#probe);
    try {
      const isAmple = this.#bytes > bytesMin && this.#isAmple(await this.#freeBytes());
      this.#isSmall = this.#bytes > bytesMin && !isAmple;
      const needed = Math.max(this.#wholeBytes, this.#wholeBytesMin);
      this.#isWhole = await this.#withFile(async (file) => {
        if (isAmple && (await this.#allocate(file, this.#bytes))) return true;
        if (await this.#allocate(file, needed)) return true;
        // It grows as far as it can, and so gets back what it has released.
        await this.#allocatePart(file, needed);
        return false;
      });
    } catch (error) {
      if (!isNoSpace(error)) throw error;
    }
    return this.#isWhole;
  }

  /** Makes the file as large as the disk allows, if it has no space for this size. */
  async #allocatePart(file: OpenFile, tooLargeBytes: number): Promise<void> {
    let [low, high] = [await file.size(), tooLargeBytes];
    if (!this.#isRewritten && !(await this.#allocate(file, low))) return;
    while (high - low >= 2 * pieceBytes) {
      const middle = low + inWholePieces((high - low) / 2);
      if (await this.#allocate(file, middle)) low = middle;
      else high = middle;
    }
  }

  /** Makes the file at least this large. */
  async #allocate(file: OpenFile, wanted: number): Promise<boolean> {
    const size = await file.size();
    // The previous process has enlarged it, possibly for a log that is not open yet.
    if (size > this.#bytes && !this.#isAmple(await this.#freeBytes(), size)) this.#bytes = size;
    const end = Math.min(Math.max(size, wanted), this.#bytes);
    const from = this.#isRewritten ? Math.min(size, this.#bytes) : 0;
    try {
      file.write(filler(end - from), from);
      await file.sync();
    } catch (error) {
      if (!isNoSpace(error)) throw error;
      await file.resize(Math.min(size, this.#bytes));
      return false;
    }
    if (size > this.#bytes) await file.resize(this.#bytes);
    this.#isRewritten = true;
    this.#wholeBytes = Math.max(this.#wholeBytes, end);
    return true;
  }

  /** @returns false, and releases nothing, unless there is more than `neededBytes` to release */
  async #giveUpPiece(leftBytes: number, neededBytes = 0, wantedBytes = 0): Promise<boolean> {
    this.#isWhole = false;
    return await this.#withFile(async (file) => {
      const size = await file.size();
      if (size <= leftBytes + neededBytes) return false;
      await file.resize(Math.max(leftBytes, size - inWholePieces(wantedBytes) - pieceBytes));
      // Some file systems free the blocks of a file only with its next sync.
      await file.sync();
      return true;
    }).catch((error: unknown) => {
      // There is no space even for an empty file, or there was none for its directory.
      if (isNoSpace(error) || hasErrorCode(error, 'ENOENT')) return false;
      throw error;
    });
  }

  async #withFile<T>(run: (file: OpenFile) => Promise<T>): Promise<T> {
    const file = await this.#files.open(this.#path, 'write').catch((error: unknown) => {
      if (hasErrorCode(error, 'ENOENT')) return this.#files.open(this.#path, 'create');
      throw error;
    });
    try {
      return await run(file);
    } finally {
      await file.close();
    }
  }

  /** Removed at once; after a crash, with the next {@link fill}. */
  get #probe(): string {
    return `${this.#path}.probe`;
  }
}

/** Content of this size, which takes no memory of its own. */
function filler(bytes: number): Buffer[] {
  return [...new Array<Buffer>(Math.floor(bytes / pieceBytes)).fill(piece), piece.subarray(0, bytes % pieceBytes)];
}

/** Rounds down: the minimum size of a reserve has space for the rest. */
function inWholePieces(bytes: number): number {
  return Math.floor(bytes / pieceBytes) * pieceBytes;
}
