import { Buffer } from 'node:buffer';
import { type Damage, type Log, LogError } from '@commitlog/log';
import type { Entry, Index } from '@commitlog/raft';
import { BatchError, checkBatch, indexOf, termOf } from '@commitlog/record';
import { bufferOf, type Files, type OpenFile, removeIfThere, unpooledCopy } from '@commitlog/runtime';
import { readWhole } from './side-file.js';
import { type TermRun, termIn } from './term-runs.js';

/**
 * Batches that were fetched for a damaged segment. The log repairs a segment in one step, but the
 * missing batches arrive in parts. Until the last one is here, they are stored in a separate,
 * synced file. Each contains its index, its term and its checksums, so no other data is needed.
 */
export class Repairs {
  readonly #log: Log;
  readonly #files: Files;
  readonly #directory: string;
  readonly #batches = new Map<Index, Buffer>();
  #file: OpenFile | undefined;
  #bytes = 0;

  private constructor(directory: string, files: Files, log: Log) {
    this.#directory = directory;
    this.#files = files;
    this.#log = log;
  }

  /** Loads batches that were fetched before a restart and are still needed. */
  static async open(directory: string, files: Files, log: Log, runs: readonly TermRun[]): Promise<Repairs> {
    const repairs = new Repairs(directory, files, log);
    const bytes = (await readWhole(files, repairs.#path)) ?? Buffer.alloc(0);
    for (const batch of wholeBatches(bytes)) {
      repairs.#bytes += batch.length;
      const [index, term] = [indexOf(batch), termOf(batch)];
      const isOfThisLog = termIn(runs, log.durable.index, index) === term;
      if (isOfThisLog && !(await isReadable(log, index))) repairs.#batches.set(index, batch);
    }
    await repairs.#mendComplete(log.damage);
    return repairs;
  }

  /** Whether the batch is stored here, although the log cannot read it. */
  has(index: Index): boolean {
    return this.#batches.has(index);
  }

  get(index: Index): Buffer | undefined {
    return this.#batches.get(index);
  }

  /**
   * Stores batches for entries that the log cannot read, and repairs the segments that are now
   * complete.
   */
  async add(entries: readonly Entry[]): Promise<void> {
    const wanted: Entry[] = [];
    for (const entry of entries) {
      if (!this.#batches.has(entry.index) && !(await isReadable(this.#log, entry.index))) wanted.push(entry);
    }
    if (wanted.length > 0) {
      await this.#write(wanted.map(({ data }) => bufferOf(data)));
      for (const { index, data } of wanted) this.#batches.set(index, unpooledCopy(data));
    }
    await this.#mendComplete(this.#log.damage);
  }

  /**
   * The start of the log was trimmed. A segment may be complete now, because its other damaged
   * batches are no longer needed. Repairs only segments with fetched batches: each repair copies a
   * segment, and the next writes wait for it.
   */
  async trimmed(): Promise<void> {
    for (const index of this.#batches.keys()) if (index <= this.#log.start.index) this.#batches.delete(index);
    const fetched = [...this.#batches.keys()];
    await this.#mendComplete(
      this.#log.damage.filter((hole) => fetched.some((index) => index >= hole.firstIndex && index <= hole.lastIndex)),
    );
  }

  /** Repairs those of the damaged segments for which all batches are here. */
  async #mendComplete(damage: readonly Damage[]): Promise<void> {
    // A repair may find more damage. Then the segment is tried again with the next batches.
    for (const segmentId of new Set(damage.map((hole) => hole.segmentId))) {
      const holes = this.#holes(segmentId);
      if (holes.length > 0 && holes.every((hole) => this.#covers(hole))) await this.#mend(segmentId);
    }
    if (this.#batches.size === 0) await this.#clear();
  }

  /** The entries from `from` on are no longer in the log. */
  async truncate(from: Index): Promise<void> {
    for (const index of this.#batches.keys()) if (index >= from) this.#batches.delete(index);
    if (this.#batches.size === 0) await this.#clear();
  }

  async close(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
  }

  get #path(): string {
    return `${this.#directory}/REPAIRS`;
  }

  /** The damage of a segment after the log's start. Trimmed batches are not needed any more. */
  #holes(segmentId: number): readonly Damage[] {
    const { damage, start } = this.#log;
    return damage
      .filter((hole) => hole.segmentId === segmentId)
      .filter(({ firstIndex, lastIndex }) => lastIndex > start.index || lastIndex < firstIndex)
      .map((hole) => ({ ...hole, firstIndex: Math.max(hole.firstIndex, start.index + 1) }));
  }

  #covers({ firstIndex, lastIndex }: Damage): boolean {
    for (let index = firstIndex; index <= lastIndex; index += 1) if (!this.#batches.has(index)) return false;
    return true;
  }

  async #mend(segmentId: number): Promise<void> {
    const batches = this.#batches;
    const fetch = async function* (first: Index, last: Index): AsyncGenerator<Buffer> {
      for (let index = first; index <= last && batches.has(index); index += 1) yield batches.get(index)!;
    };
    const mended = this.#holes(segmentId);
    try {
      await this.#log.mend(segmentId, fetch);
    } catch (error) {
      // The segment was replaced by a copy without its trimmed batches.
      if (!this.#log.fencedBy && !this.#log.segments.some(({ id }) => id === segmentId)) return;
      // A new hole was found, whose batches must be fetched too.
      const isNewHole = this.#holes(segmentId).some((hole) => !this.#covers(hole));
      if (error instanceof LogError && (error.code === 'mend' || error.code === 'damaged') && isNewHole) return;
      throw error;
    }
    for (const { firstIndex, lastIndex } of mended) {
      for (let index = firstIndex; index <= lastIndex; index += 1) batches.delete(index);
    }
  }

  async #write(batches: readonly Buffer[]): Promise<void> {
    // Append to the existing content: those batches were fetched before a restart and are still
    // valid.
    this.#file ??= await this.#files.open(this.#path, this.#bytes > 0 ? 'write' : await this.#created());
    this.#file.write(batches, this.#bytes);
    await this.#file.sync();
    await this.#files.syncDirectory(this.#directory);
    this.#bytes += batches.reduce((sum, batch) => sum + batch.length, 0);
  }

  async #created(): Promise<'create'> {
    await removeIfThere(this.#files, this.#path);
    return 'create';
  }

  async #clear(): Promise<void> {
    this.#batches.clear();
    this.#bytes = 0;
    await this.close();
    await removeIfThere(this.#files, this.#path);
  }
}

/**
 * Reads the batch itself: a sealed segment is not read when a log is opened, so its damage may be
 * unknown.
 */
async function isReadable(log: Log, index: Index): Promise<boolean> {
  try {
    await log.read({ from: { index }, maxBytes: 1, throughIndex: index });
    return true;
  } catch (error) {
    if (!(error instanceof LogError)) throw error;
    // Trimmed batches are no longer needed.
    if (error.code === 'out-of-range') return true;
    if (error.damage === undefined) throw error;
    return false;
  }
}

/** The batches of a file, up to the first incomplete one: the power failed while it was written. */
function wholeBatches(bytes: Buffer): Buffer[] {
  const found: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    try {
      const length = checkBatch(bytes, at, { batchBytesMax: bytes.length - at });
      found.push(bytes.subarray(at, at + length));
      at += length;
    } catch (error) {
      if (!(error instanceof BatchError)) throw error;
      return found;
    }
  }
  return found;
}
