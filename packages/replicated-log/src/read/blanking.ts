import { Buffer } from 'node:buffer';
import { type Log, LogError } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import {
  baseOffsetOf,
  batchBytesMaxLargest,
  batches,
  batchTypes,
  blankOf,
  producerIdOf,
  typeOf,
} from '@commitlog/record';
import type { LogState } from '../state/log-state.js';
import { overlapping } from '../transactions/aborted-ranges.js';
import { type AbortedRange, decodeMarker } from '../transactions/marker.js';
import { skips, type Uncommitted } from '../transactions/visibility.js';
import { endOffsetOf } from './data-slices.js';

export interface BlankingComponents {
  readonly log: Pick<Log, 'read'>;
  readonly state: Pick<LogState, 'transactions'>;
}

/** A slice usually needs one page, and more only near a long transaction. */
const cachedPagesMax = 4;

/** Replaces the aborted batches in what was read from Raft's log by blanks. */
export class Blanking {
  readonly #with: BlankingComponents;
  /** By index, the last used one last. Most logs never have one. */
  #pages: Map<Index, readonly AbortedRange[]> | undefined;

  constructor(components: BlankingComponents) {
    this.#with = components;
  }

  /**
   * Call this in the same step that checks the batches against Raft's start, because the state
   * forgets the ranges before it. The result is a promise only if a page is needed.
   *
   * @param bytes stamped batches before the end of the read; not changed
   * @throws LogError if a page cannot be read
   */
  blank(bytes: Buffer, signal?: AbortSignal, uncommitted: Uncommitted = false): Buffer | Promise<Buffer> {
    const { transactions } = this.#with.state;
    if (transactions === undefined || uncommitted === true || bytes.length === 0) return bytes;
    const offsets = { firstOffset: baseOffsetOf(bytes), endOffset: endOffsetOf(bytes) };
    const { ranges, pages } = transactions.aborted.within(offsets);
    const blanked = (all: readonly AbortedRange[]): Buffer =>
      withBlanks(
        bytes,
        all.filter((range) => skips(range, uncommitted)),
      );
    if (pages.length === 0) return blanked(ranges);
    return Promise.all(pages.map(({ index }) => this.#page(index, signal))).then((paged) =>
      blanked([...ranges, ...overlapping(paged.flat(), offsets)]),
    );
  }

  async #page(index: Index, signal: AbortSignal | undefined): Promise<readonly AbortedRange[]> {
    const ranges = this.#pages?.get(index) ?? (await readPage(this.#with.log, index, signal));
    this.#pages ??= new Map();
    this.#pages.delete(index);
    const [oldest] = this.#pages.set(index, ranges).keys();
    if (this.#pages.size > cachedPagesMax) this.#pages.delete(oldest!);
    return ranges;
  }
}

/** @throws LogError if the batch cannot be read, or has no page */
export async function readPage(
  log: Pick<Log, 'read'>,
  index: Index,
  signal?: AbortSignal,
): Promise<readonly AbortedRange[]> {
  // A carried log waits for entries that a snapshot has announced.
  const { bytes } = await log.read({ from: { index }, maxBytes: 1, throughIndex: index, ...(signal && { signal }) });
  return pageIn(bytes.length > 0 ? bytes : undefined, index);
}

/** @throws LogError `damaged` if the batch is missing, or has no page */
export function pageIn(batch: Buffer | undefined, index: Index): readonly AbortedRange[] {
  const page = batch && typeOf(batch) === batchTypes.marker ? decodeMarker(batch).page : undefined;
  if (page !== undefined) return page;
  throw new LogError('damaged', `expected the ranges of aborted records in batch ${index}, found none`);
}

/**
 * Replaces the batches that some ranges cover by blanks.
 *
 * @param bytes stamped batches; not changed
 * @returns the same bytes if there are no ranges
 */
export function withBlanks(bytes: Buffer, ranges: readonly AbortedRange[]): Buffer {
  if (ranges.length === 0) return bytes;
  const isAborted = (batch: Buffer): boolean => {
    const [id, offset] = [producerIdOf(batch), baseOffsetOf(batch)];
    return ranges.some((range) => range.producerId === id && range.firstOffset <= offset && offset < range.endOffset);
  };
  const all = batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest });
  return Buffer.concat(Array.from(all, (batch) => (isAborted(batch) ? blankOf(batch) : batch)));
}
