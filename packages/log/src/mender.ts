import { inspect } from 'node:util';
import { untilAborted } from '@commitlog/runtime';
import { LogError } from './errors.js';
import { type FetchBatches, mendSegment } from './mending.js';
import type { Segment, SegmentHome } from './segment.js';
import { notLive, type SegmentSet } from './segment-set.js';
import type { Writer } from './writer.js';

/**
 * Repairs damaged segments while the log is in use. Appends continue; only the exchange of the
 * files waits for its turn among the writes.
 */
export class Mender {
  readonly #home: SegmentHome;
  readonly #segments: SegmentSet;
  readonly #writer: Writer;
  readonly #underWay = new Set<{ readonly stopping: AbortController; readonly settled: Promise<void> }>();

  constructor(home: SegmentHome, segments: SegmentSet, writer: Writer) {
    this.#home = home;
    this.#segments = segments;
    this.#writer = writer;
  }

  /** @throws LogError `mend`: nothing was changed */
  async mend(segmentId: number, fetch: FetchBatches): Promise<void> {
    const stopping = new AbortController();
    const mending = this.#mend(segmentId, (first, last) =>
      batchesUntilAborted(() => fetch(first, last), stopping.signal),
    );
    const underWay = { stopping, settled: mending.catch(() => {}) };
    this.#underWay.add(underWay);
    try {
      await mending;
    } finally {
      this.#underWay.delete(underWay);
    }
  }

  /** Ends repairs that still wait for batches. Their callers get `reason`. */
  async stop(reason: LogError): Promise<void> {
    for (const { stopping } of this.#underWay) stopping.abort(reason);
    await Promise.all([...this.#underWay].map(({ settled }) => settled));
  }

  async #mend(segmentId: number, fetch: FetchBatches): Promise<void> {
    const segments = this.#segments;
    const find = (): Segment | undefined => segments.all.find(({ id }) => id === segmentId);
    if (find() === segments.active) await this.#writer.sealActive();
    // An active segment without a file is empty, so there is nothing to repair.
    if (find() === segments.active) return;
    const damaged = find();
    if (damaged === undefined) throw new LogError('mend', `there is no segment ${segmentId}: see the log's damage`);
    try {
      const mended = await mendSegment(this.#home, damaged, { id: segments.takeId(), start: segments.start, fetch });
      await this.#writer.change(() => segments.replace(damaged, mended));
    } catch (error) {
      // A segment that was trimmed or truncated meanwhile need not be repaired.
      throw segments.all.includes(damaged) ? error : notLive(damaged);
    }
    await segments.removal;
  }
}

/** Iterates until the signal is aborted, without waiting for an answer that may never come. */
async function* batchesUntilAborted<T>(
  iterate: () => AsyncIterable<T>,
  signal: AbortSignal,
): AsyncGenerator<T, void, undefined> {
  signal.throwIfAborted();
  const batches: AsyncIterable<T> | undefined = iterate();
  if (typeof batches?.[Symbol.asyncIterator] !== 'function') {
    throw new LogError(
      'mend',
      `expected an async iterable of batches from fetch, got ${inspect(batches, { depth: 0 })}`,
    );
  }
  const iterator = batches[Symbol.asyncIterator]();
  try {
    for (;;) {
      const { done, value } = await untilAborted(iterator.next(), signal);
      if (done) return;
      yield value;
    }
  } finally {
    // Not awaited, because it may wait for the same answer.
    iterator.return?.()?.catch(() => {});
  }
}
