import { lengthOf } from '@commitlog/record';
import { hasErrorCode, type OpenFile } from '@commitlog/runtime';
import type { LogPosition } from './position.js';
import { type WalkEnd, walk } from './walk.js';

const defaultWindowBytes = 1 << 20;

/** A batch boundary in a segment file. */
export interface ScanPoint {
  /** Bytes from the start of the file. */
  readonly position: number;
  /** The point in the log before it. The next batch must follow this point. */
  readonly previous: LogPosition;
}

/** The end of a scan. */
export interface ScanEnd extends ScanPoint {
  /**
   * Why the bytes at `position` are not the next batch; `undefined` if the scan ended at its limit
   * or was stopped.
   */
  readonly problem?: string;
}

export interface ScanOptions {
  /** Number of bytes to read at a time, at least a batch header. Default: 1 MiB. */
  readonly windowBytes?: number;
  /** The same for the first read. Default: `windowBytes`. */
  readonly firstBytes?: number;
  /** End of the segment's data in the file. */
  readonly until: number;
  /** Whether to verify bodies. Headers are always verified. */
  readonly checkBodies: boolean;
  /** How to read. Default: {@link readRange}. */
  readonly read?: typeof readRange;
  /** Ends the scan before a batch with a valid header at `at`, without reading its body. */
  readonly stopsBefore?: (bytes: Buffer, at: number) => boolean;
  /**
   * Called for each valid batch, at `at` in `bytes` and at `position` in the file. Returns `'stop'`
   * to end the scan before that batch.
   */
  readonly visit?: (bytes: Buffer, at: number, position: number) => 'stop' | undefined;
}

/**
 * Reads the batches of a segment file from a known boundary to the first invalid one. See
 * {@link walk}.
 */
export async function scan(file: OpenFile, from: ScanPoint, options: ScanOptions): Promise<ScanEnd> {
  const { until, checkBodies, stopsBefore, visit, windowBytes = defaultWindowBytes, read = readRange } = options;
  let { position, previous } = from;
  let wanted = options.firstBytes ?? windowBytes;
  while (position < until) {
    const start = position;
    const bytes = await read(file, start, Math.min(wanted, until - start));
    const walked: WalkEnd = walk(bytes, previous, {
      segmentRest: until - start,
      checkBodies,
      stopsBefore: stopsBefore && ((at) => stopsBefore(bytes, at)),
      visit: visit && ((at) => visit(bytes, at, start + at)),
    });
    position = start + walked.at;
    previous = walked.previous;
    if (walked.why === 'stop') return { position, previous };
    if (walked.problem !== undefined) return { position, previous, problem: walked.problem };
    const isLast = bytes.length < wanted;
    if (isLast && position < until) {
      const problem = `expected whole batches up to byte ${until}, found the start of one at byte ${position}, and the end at ${start + bytes.length}`;
      return { position, previous, problem };
    }
    // Use a larger window for a batch that does not fit.
    wanted = walked.why === 'cut' && walked.at === 0 ? Math.max(windowBytes, lengthOf(bytes)) : windowBytes;
  }
  return { position, previous };
}

/**
 * Reads a range, or less at the end of the file. Blocks that the disk cannot read are returned as
 * zeros, which no checksum accepts.
 */
export async function readRange(file: OpenFile, position: number, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(length);
  try {
    return bytes.subarray(0, await file.read(bytes, position));
  } catch (error) {
    if (!hasErrorCode(error, 'EIO')) throw error;
    return await readAroundBadBlocks(file, position, bytes);
  }
}

/**
 * Reads a complete range or throws. For decisions about cutting or writing: a failed or short read
 * says nothing about what was written.
 */
export async function readExactly(file: OpenFile, position: number, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(length);
  const found = await file.read(bytes, position);
  if (found < length) throw new Error(`expected ${length} bytes at byte ${position}, the disk gave ${found}`);
  return bytes;
}

const blockBytes = 4096;

async function readAroundBadBlocks(file: OpenFile, position: number, into: Buffer): Promise<Buffer> {
  const there = Math.max(0, Math.min(into.length, (await file.size()) - position));
  for (let at = 0, end = 0; at < there; at = end) {
    // To the end of the block that contains this byte.
    end = Math.min(there, at + blockBytes - ((position + at) % blockBytes));
    const block = into.subarray(at, end);
    await file.read(block, position + at).catch((error: unknown) => {
      if (!hasErrorCode(error, 'EIO')) throw error;
      block.fill(0);
    });
  }
  return into.subarray(0, there);
}
