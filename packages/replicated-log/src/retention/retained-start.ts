import { LogError, type LogPosition, type RetentionPolicy } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { appendTimeOf, indexOf } from '@commitlog/record';
import type { ReadableLog } from '../carried/carried-batches.js';
import type { LogState } from '../state/log-state.js';

export interface RetainedStartComponents {
  readonly log: ReadableLog;
  readonly state: Pick<LogState, 'start'> & Partial<Pick<LogState, 'copiedBytes'>>;
}

/**
 * Finds the first batch that a policy keeps, in a log with its own files or in a carried one. It
 * remembers what it has read, so that a log without appends causes no disk operation.
 */
export class RetainedStart {
  readonly #with: RetainedStartComponents;
  /** The append time of the first record, while that has this offset. */
  #oldest: { readonly offset: number; readonly appendTime: number } | undefined;
  /** The last batch beyond a size limit, while the log ends at this offset. */
  #excess: { readonly endOffset: number; readonly bytesMax: number; readonly index: Index } | undefined;

  constructor(components: RetainedStartComponents) {
    this.#with = components;
  }

  /**
   * @param end from `reclaimableEnd`
   * @returns the new start; `undefined` if it would remove no record
   * @throws LogError if the log is trimmed or closed meanwhile
   */
  async find(
    { ageMsMax, bytesMax }: RetentionPolicy,
    nowMs: number,
    end: LogPosition,
  ): Promise<LogPosition | undefined> {
    const { log, state } = this.#with;
    if (end.nextOffset <= state.start.nextOffset) return undefined;
    const last = Math.max(
      ageMsMax === undefined ? 0 : await this.#lastBefore(nowMs - ageMsMax, end),
      bytesMax === undefined ? 0 : await this.#lastBeyond(bytesMax, end),
    );
    if (last <= state.start.index) return undefined;
    const start = last >= end.index ? end : await log.positionAt(last);
    // A trim appends a batch, so trim only if that removes records.
    if (start.nextOffset <= state.start.nextOffset) return undefined;
    return start.nextOffset === end.nextOffset ? end : start;
  }

  /** The last batch that was appended before a time; 0 if no record is that old. */
  async #lastBefore(time: number, end: LogPosition): Promise<Index> {
    const { log, state } = this.#with;
    if (end.appendTime < time) return end.index;
    const { nextOffset: offset, appendTime } = state.start;
    if (appendTime >= time) return 0;
    try {
      if (this.#oldest?.offset !== offset) {
        this.#oldest = { offset, appendTime: appendTimeOf((await log.read({ from: { offset }, maxBytes: 1 })).bytes) };
      }
      if (this.#oldest.appendTime >= time) return 0;
      const { bytes } = await log.read({ from: { time }, maxBytes: 1, throughIndex: end.index });
      return bytes.length > 0 ? indexOf(bytes) - 1 : 0;
    } catch (error) {
      requireDamage(error);
      return log.segments.findLast((segment) => segment.end.appendTime < time)?.end.index ?? 0;
    }
  }

  /**
   * The last batch that does not fit into a size together with the later ones; 0 if all fit. The
   * batch with the newest record always stays. Later batches do not count: each trim appends one,
   * which would displace further records.
   */
  async #lastBeyond(limit: number, { nextOffset: endOffset }: LogPosition): Promise<Index> {
    const { log, state } = this.#with;
    // The copies of a compaction are no new records, and must not displace any.
    const bytesMax = limit + (state.copiedBytes ?? 0);
    if (log.segments.reduce((sum, { bytes }) => sum + bytes, 0) <= bytesMax) return 0;
    if (this.#excess?.endOffset === endOffset && this.#excess.bytesMax === bytesMax) return this.#excess.index;
    const newest = indexOf((await log.read({ from: { offset: endOffset - 1 }, maxBytes: 1 })).bytes);
    const first = state.start.index;
    const bases = log.segments.map(({ base }) => base.index).filter((base) => base > first && base < newest);
    const edges = [first, ...bases, newest - 1];
    const fitsAfter = async (index: Index): Promise<boolean> => (await log.sizeOf(index, newest)) <= bytesMax;
    // The segment first, so that the search reads no others.
    const edge = await firstWhere(1, edges.length - 1, (at) => fitsAfter(edges[at]!));
    const [low, high] = [edges[edge - 1]!, edges[edge]!];
    // A log of several segments loses whole ones. So its files fit too, and trims are rare.
    const isWhole = log.segments.some(({ end, bytes }) => end.index === high && 2 * bytes <= limit);
    try {
      const index = isWhole && !(await fitsAfter(low)) ? high : await firstWhere(low, high, fitsAfter);
      this.#excess = { endOffset, bytesMax, index };
      return index;
    } catch (error) {
      requireDamage(error);
      return low;
    }
  }
}

/** The first number of a range from which on a condition holds; the last one if there is none. */
async function firstWhere(first: number, last: number, holds: (at: number) => Promise<boolean>): Promise<number> {
  let [low, high] = [first, last];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (await holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Damage may hide the exact start. Retention then still removes the segments before it. */
function requireDamage(error: unknown): void {
  if (!(error instanceof LogError && error.damage !== undefined)) throw error;
}
