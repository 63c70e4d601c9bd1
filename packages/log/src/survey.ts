import { headerBytes } from '@commitlog/record';
import type { OpenFile } from '@commitlog/runtime';
import type { Damage } from './damage.js';
import { fileError } from './errors.js';
import { type SegmentHeader, segmentHeaderBytes, segmentHeaderProblem } from './format/segment-header.js';
import { names } from './layout.js';
import type { LogPosition } from './position.js';
import { type KnownEnd, resync } from './resync.js';
import { readExactly, readRange, type ScanEnd, type ScanOptions, type ScanPoint, scan } from './scan.js';
import { entryOf, SparseIndex } from './sparse-index.js';

/** What to read, and what is already known about it. */
export interface SurveyedSegment {
  /** The expected header of the file. */
  readonly header: SegmentHeader;
  /** The point before the first batch. */
  readonly base: LogPosition;
  /**
   * A boundary up to which the segment was intact once: its end, or the synced position of the
   * active one.
   */
  readonly known: KnownEnd;
  /** End of the file's data. There may be batches after the known boundary. */
  readonly until: number;
  /** Path of the file, for messages. */
  readonly path: string;
  /** See `LogSettings.indexSpacingBytes`. */
  readonly indexSpacingBytes?: number | undefined;
}

/** The result of reading a whole segment. */
export interface Survey {
  readonly index: SparseIndex;
  /** The unreadable parts, in order. */
  readonly holes: readonly Damage[];
  /** The boundary after the last batch that belongs to the log. */
  readonly end: ScanPoint;
}

/** Called in file order. */
export interface SurveyVisitor {
  /** A valid batch, at `at` in `bytes` and at `position` in the file. */
  readonly batch?: (bytes: Buffer, at: number, position: number) => void;
}

/**
 * Reads a segment from its header to its end, skipping damaged parts. An invalid batch before the
 * known boundary is a hole, because it was intact once. An invalid batch at or after the boundary
 * was being written when the power failed. The pages of one write reach the disk in any order, so
 * nothing after it counts. This conclusion needs bytes that were actually read: if the disk cannot
 * read them, it is unknown what was written.
 *
 * @throws LogError `newer-format` if a later version wrote the segment, `io` if it cannot be read
 * at or after the known boundary
 */
export async function survey(file: OpenFile, segment: SurveyedSegment, visitor: SurveyVisitor = {}): Promise<Survey> {
  const { base, known, until, path } = segment;
  const index = new SparseIndex(base, segment.indexSpacingBytes);
  const holes: Damage[] = [];
  const found = segmentHeaderProblem(await readRange(file, 0, segmentHeaderBytes), segment.header, path);
  if (found?.isForeign)
    return {
      index,
      holes: [wholeSegment(segment, found.reason)],
      end: { position: known.position, previous: known.end },
    };
  // A damaged header costs no batch, because its content is in the manifest too.
  if (found !== undefined) holes.push({ ...wholeSegment(segment, found.reason), lastIndex: base.index });
  let from: ScanPoint = { position: segmentHeaderBytes, previous: base };
  let isBehindHole = false;
  for (;;) {
    const options = {
      until: Math.max(until, known.position),
      checkBodies: true,
      visit: (bytes: Buffer, at: number, position: number) => {
        // A search for a batch after a hole must not start before the hole.
        if (isBehindHole) index.add(entryOf(position, bytes, at));
        else index.offer(position, bytes, at);
        isBehindHole = false;
        visitor.batch?.(bytes, at, position);
        return undefined;
      },
    };
    let end = await scan(file, from, options);
    if (end.problem !== undefined && end.position >= known.position) end = await scanExactly(file, end, options, path);
    const { problem, ...stopped } = end;
    const reason = stopped.position < known.position ? problem : missingEnd(stopped, known);
    if (reason === undefined) {
      index.shrink();
      return { index, holes, end: stopped };
    }
    from = await resync(file, stopped, known);
    const lastIndex = from.previous.index;
    const last = holes.at(-1);
    // Two adjacent invalid batches are one hole, because the end of the first is uncertain.
    if (isBehindHole && last !== undefined) holes[holes.length - 1] = { ...last, lastIndex };
    else
      holes.push({
        ...wholeSegment(segment, reason),
        firstIndex: stopped.previous.index + 1,
        lastIndex,
        position: stopped.position,
      });
    isBehindHole = true;
  }
}

/**
 * Continues a scan where it stopped, header by header and body by body, so that only the necessary
 * bytes are read.
 */
async function scanExactly(file: OpenFile, from: ScanPoint, options: ScanOptions, path: string): Promise<ScanEnd> {
  try {
    return await scan(file, from, { ...options, windowBytes: headerBytes, read: readExactly });
  } catch (error) {
    const doing = `read the segment after byte ${from.position}, where a torn write looks the same as lost records`;
    throw fileError(error, doing, path);
  }
}

/** The damage of a segment without any readable batch. */
export function wholeSegment({ header, known }: Pick<SurveyedSegment, 'header' | 'known'>, reason: string): Damage {
  const file = names.segment(header.baseIndex, header.id);
  return { segmentId: header.id, file, firstIndex: header.baseIndex, lastIndex: known.end.index, position: 0, reason };
}

/** Reports batches that are missing although all bytes are valid. */
function missingEnd(stopped: ScanPoint, known: KnownEnd): string | undefined {
  if (stopped.previous.index >= known.end.index) return undefined;
  return `expected batches up to index ${known.end.index}, found them up to ${stopped.previous.index}`;
}
