import { inspect } from 'node:util';
import { indexOf } from '@commitlog/record';
import type { OpenFile } from '@commitlog/runtime';
import { LogError } from './errors.js';
import { segmentHeaderBytes } from './format/segment-header.js';
import type { LogPosition } from './position.js';
import { letGo, reclaim } from './reclaim.js';
import { Segment, type SegmentHome } from './segment.js';
import { createSegment } from './segment-set.js';
import { SparseIndex } from './sparse-index.js';
import { walk } from './walk.js';

/**
 * Returns the missing batches, for example from a peer: stamped batches from `firstIndex` to
 * `lastIndex` without gaps, in pieces of whole batches. A piece must not change until the next one
 * is requested.
 */
export type FetchBatches = (firstIndex: number, lastIndex: number) => AsyncIterable<Buffer>;

/**
 * Writes a copy of a damaged segment with the missing batches. It becomes part of the log only
 * through the manifest.
 *
 * @param start of the log. The copy begins there if it is in this segment: no replica may have the
 * trimmed batches any more
 * @throws LogError `mend` if the fetched batches do not fill the holes, or the copy does not end
 * where the damaged segment does
 */
export async function mendSegment(
  home: SegmentHome,
  damaged: Segment,
  { id, start, fetch }: { readonly id: number; readonly start: LogPosition; readonly fetch: FetchBatches },
): Promise<Segment> {
  // The damage may have grown since it was found.
  await damaged.survey();
  const isTrimmed = start.index > damaged.base.index && start.index < damaged.end.index;
  const base = isTrimmed ? start : damaged.base;
  const { segment: empty, file } = await createSegment(home, id, base);
  try {
    const copy = new SegmentCopy(home, file, empty);
    for (const hole of damaged.holes) {
      const firstIndex = Math.max(hole.firstIndex, base.index + 1);
      if (hole.lastIndex < firstIndex) continue;
      await copy.takeFrom(damaged, firstIndex - 1);
      const header = firstIndex === hole.firstIndex ? await damaged.intactHeader(hole) : undefined;
      for await (const bytes of fetch(firstIndex, hole.lastIndex)) {
        if (!Buffer.isBuffer(bytes)) {
          throw new LogError('mend', `expected batches in a Buffer from fetch, got ${inspect(bytes, { depth: 0 })}`);
        }
        if (header !== undefined) copy.requireNext(header, bytes, firstIndex);
        copy.take(bytes, hole.lastIndex);
      }
      copy.requireEnd({ index: hole.lastIndex }, 'the batches that were fetched');
    }
    await copy.takeFrom(damaged, damaged.end.index);
    copy.requireEnd(damaged.end, 'the mended segment');
    await home.directory.sync(file, empty.file);
    return copy.finish();
  } catch (error) {
    await reclaim(() => home.directory.removeIfThere(empty.file));
    throw error;
  } finally {
    await letGo(file);
  }
}

/**
 * A segment file that is written batch by batch. Each batch is checked like one from an untrusted
 * source.
 */
class SegmentCopy {
  readonly #home: SegmentHome;
  readonly #file: OpenFile;
  readonly #segment: Segment;
  readonly #index: SparseIndex;
  #end: LogPosition;
  #bytes = segmentHeaderBytes;

  constructor(home: SegmentHome, file: OpenFile, segment: Segment) {
    this.#home = home;
    this.#file = file;
    this.#segment = segment;
    this.#index = new SparseIndex(segment.base, home.settings?.indexSpacingBytes);
    this.#end = segment.base;
  }

  /** Copies the batches of a segment from the end of this copy up to an index. */
  async takeFrom(source: Segment, throughIndex: number): Promise<void> {
    while (this.#end.index < throughIndex) {
      const from = await source.locate({ index: this.#end.index + 1 });
      const { bytes } = await source.read(from, copyBytes, throughIndex);
      this.take(bytes, throughIndex);
    }
  }

  /** Appends whole batches up to `throughIndex`. */
  take(bytes: Buffer, throughIndex: number): void {
    const { at, previous, problem } = walk(bytes, this.#end, {
      segmentRest: bytes.length,
      checkBodies: true,
      visit: (batch) => {
        if (indexOf(bytes, batch) > throughIndex) return 'stop';
        this.#index.offer(this.#bytes + batch, bytes, batch);
        return undefined;
      },
    });
    if (at < bytes.length) {
      const found = problem ?? `batches after index ${throughIndex}, or half of one`;
      throw new LogError(
        'mend',
        `cannot mend ${this.#segment.file} after index ${previous.index}: ${found}. Fetch the batches from another replica`,
      );
    }
    this.#home.directory.write(this.#file, this.#segment.file, [bytes], this.#bytes);
    this.#bytes += bytes.length;
    this.#end = previous;
  }

  /**
   * If only the body of a batch is damaged, its header identifies the batch, because its checksum
   * covers the body's checksum.
   */
  requireNext(header: Buffer, bytes: Buffer, index: number): void {
    if (this.#end.index !== index - 1 || header.compare(bytes, 0, header.length) === 0) return;
    throw new LogError(
      'mend',
      `the batch that was fetched for index ${index} is not the one that is damaged: the other replica has another log`,
    );
  }

  requireEnd(expected: Partial<LogPosition>, what: string): void {
    for (const [field, value] of Object.entries(expected)) {
      const found = this.#end[field as keyof LogPosition];
      if (found === value) continue;
      throw new LogError(
        'mend',
        `${what} must end with ${field} ${value}, found ${found}: the other replica has another log, or not all of it`,
      );
    }
  }

  finish(): Segment {
    this.#index.shrink();
    const { id, base } = this.#segment;
    return new Segment({ id, base, end: this.#end, bytes: this.#bytes }, this.#home, { index: this.#index });
  }
}

const copyBytes = 1 << 20;
