import { Buffer } from 'node:buffer';
import { appendTimeOf, lengthOf, nextOffsetOf } from '@commitlog/record';
import { type Clock, sleep } from '@commitlog/runtime';
import type { Archive, ArchivedObject, ArchiveReads, SliceOptions, TimeSearch } from '../archive/archive-types.js';
import { ReplicatedLogError } from '../errors.js';
import type { Downloads } from './downloads.js';
import type { ObjectKeys } from './object-format.js';
import { ReadWindow } from './read-window.js';

export interface ObjectReadsComponents {
  readonly downloads: Downloads;
  readonly clock: Clock;
}

interface Walk {
  /** Must hold for an index if it holds for one of its children. */
  readonly isWanted: (object: ArchivedObject) => boolean;
  /** Default: by offset. */
  readonly order?: ((one: ArchivedObject, other: ArchivedObject) => number) | undefined;
  readonly signal: AbortSignal | undefined;
}

/** The description of a log waits no longer for the bucket. */
const firstTimeWaitMs = 1000;

/** Reads one log's objects. It takes keys and checksums from the state, never from a listing. */
export class ObjectReads implements ArchiveReads {
  readonly #keys: ObjectKeys;
  readonly #with: ObjectReadsComponents;
  #firstTime: { readonly offset: number; timeMs?: number; readonly waited: Promise<void> } | undefined;

  constructor(keys: ObjectKeys, components: ObjectReadsComponents) {
    this.#keys = keys;
    this.#with = components;
  }

  childrenOf(index: ArchivedObject, signal?: AbortSignal): Promise<readonly ArchivedObject[]> {
    return this.#with.downloads.childrenOf(this.#keys.locate(index), signal);
  }

  async *slices(archive: Archive, options: SliceOptions, signal?: AbortSignal): AsyncGenerator<Buffer, void> {
    const { downloads } = this.#with;
    const wanted = { ...options, beforeOffset: Math.max(options.beforeOffset, archive.firstOffset) };
    const isWanted = ({ nextOffset, appendTime }: ArchivedObject): boolean =>
      nextOffset > wanted.beforeOffset && appendTime >= wanted.beforeTime;
    const window = new ReadWindow(this.#keys, downloads);
    // A read by time may begin anywhere.
    let reached = Number.isFinite(wanted.beforeTime) ? Number.POSITIVE_INFINITY : wanted.beforeOffset;
    for await (const upcoming of this.#walk(archive, { isWanted, signal })) {
      const open = await downloads.open(this.#keys.locate(upcoming[0]!), signal);
      requireNoGap(reached, open.reader.firstOffset);
      reached = open.reader.nextOffset;
      for (const block of open.reader.blocks) {
        if (block.nextOffset <= wanted.beforeOffset) continue;
        window.advance(upcoming, open, block);
        for (let at = 0; at < block.bytes;) {
          // Only the cache holds the block, because thousands of readers may pause here.
          const piece = await downloads.batchesOf(open, block, signal).then((all) => pieceOf(all, at, wanted));
          at = piece.end;
          if (piece.bytes.length > 0) yield piece.bytes;
        }
      }
    }
    requireNoGap(reached, archive.objects.at(-1)?.nextOffset ?? 0);
  }

  async *reaching(archive: Archive, { time, order, signal }: TimeSearch): AsyncGenerator<ArchivedObject, void> {
    const isWanted = ({ highestTime }: ArchivedObject): boolean => highestTime >= time;
    const walk = { isWanted, order: order === 'highest' ? byHighestTime : undefined, signal };
    for await (const [object] of this.#walk(archive, walk)) yield object!;
  }

  async firstAppendTimeMs(archive: Archive): Promise<number | undefined> {
    const { firstOffset: offset } = archive;
    if (this.#firstTime?.offset !== offset) {
      const found = new AbortController();
      this.#firstTime = { offset, waited: sleep(firstTimeWaitMs, this.#with.clock, found.signal) };
      void this.#findFirstTime(archive).finally(() => found.abort());
    }
    const first = this.#firstTime;
    await first.waited;
    return first.timeMs;
  }

  async #findFirstTime(archive: Archive): Promise<void> {
    const first = this.#firstTime!;
    try {
      const options = { beforeOffset: 0, beforeTime: Number.NEGATIVE_INFINITY, maxBytes: 1 };
      for await (const batch of this.slices(archive, options)) {
        first.timeMs = appendTimeOf(batch);
        return;
      }
    } catch {
      // The node's status has the problem, and the next call tries again.
      if (this.#firstTime === first) this.#firstTime = undefined;
    }
  }

  /** Yields each wanted object with batches, followed by the objects and indexes that come next. */
  async *#walk(archive: Archive, { isWanted, order, signal }: Walk): AsyncGenerator<readonly ArchivedObject[], void> {
    // An index may name trimmed children, which may be deleted.
    const isVisited = (object: ArchivedObject): boolean => object.nextOffset > archive.firstOffset && isWanted(object);
    for (let upcoming = archive.objects.filter(isVisited); upcoming.length > 0;) {
      if (order !== undefined) upcoming.sort(order);
      const first = upcoming[0]!;
      if (first.level === 0) yield upcoming;
      const children = first.level === 0 ? [] : await this.childrenOf(first, signal);
      upcoming = [...children.filter(isVisited), ...upcoming.slice(1)];
    }
  }
}

function byHighestTime(one: ArchivedObject, other: ArchivedObject): number {
  return other.highestTime - one.highestTime || one.firstOffset - other.firstOffset;
}

/** Copies the next wanted batches of a block, from a position on. */
function pieceOf(
  block: Buffer,
  from: number,
  { beforeOffset, beforeTime, maxBytes = Number.POSITIVE_INFINITY }: SliceOptions,
): { readonly bytes: Buffer; readonly end: number } {
  let at = from;
  while (at < block.length && (nextOffsetOf(block, at) <= beforeOffset || appendTimeOf(block, at) < beforeTime))
    at += lengthOf(block, at);
  let end = at;
  while (end < block.length && (end === at || end - at + lengthOf(block, end) <= maxBytes)) end += lengthOf(block, end);
  return { bytes: Buffer.from(block.subarray(at, end)), end };
}

function requireNoGap(reached: number, next: number): void {
  if (next <= reached) return;
  const message = `the archive names no object for the offsets from ${reached} to before ${next}: restore a backup, or trim the log past them`;
  throw new ReplicatedLogError('damaged', message, { continueAt: next });
}
