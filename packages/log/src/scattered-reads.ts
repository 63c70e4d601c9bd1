import { Buffer } from 'node:buffer';
import { hasIntactBody, indexOf, lengthOf } from '@commitlog/record';
import type { OpenFile } from '@commitlog/runtime';
import type { ScanPoint } from './scan.js';
import { walk } from './walk.js';

/** Bytes of a segment that begin with a batch, and contain a wanted one. */
export interface Span {
  readonly from: ScanPoint;
  readonly until: number;
}

/** One read of the file. */
interface Run {
  readonly from: ScanPoint;
  until: number;
  /** The wanted batches, in ascending order. */
  readonly indexes: number[];
}

/** A smaller gap is read and checked faster than it is skipped. */
const gapBytesMax = 1024;
/** Number of reads in flight. On a cold disk, other work must get its turn in the thread pool. */
const readingMax = 128;

/**
 * Reads single batches from anywhere in a segment file. Neighbours share a read.
 *
 * @param indexes in ascending order
 * @returns the verified batches by their index. Those that cannot be read are missing
 */
export async function readScattered(
  file: OpenFile,
  indexes: readonly number[],
  spanOf: (index: number) => Span,
): Promise<ReadonlyMap<number, Buffer>> {
  const found = new Map<number, Buffer>();
  for (const waiting = runsOf(indexes, spanOf); waiting.length > 0;) {
    const runs = waiting.splice(0, readingMax);
    // An allocation costs more than a small read from the page cache.
    const memory = Buffer.allocUnsafeSlow(runs.reduce((sum, { from, until }) => sum + until - from.position, 0));
    let used = 0;
    const reads = runs.map((run) => {
      const bytes = memory.subarray(used, used + run.until - run.from.position);
      used += bytes.length;
      return file.read(bytes, run.from.position).then(
        (length) => pick(length === bytes.length ? bytes : bytes.subarray(0, length), run, found),
        // The caller reads a missing batch in the usual way, which reports the error.
        () => {},
      );
    });
    await Promise.all(reads);
  }
  return found;
}

function runsOf(indexes: readonly number[], spanOf: (index: number) => Span): Run[] {
  const runs: Run[] = [];
  for (let at = 0; at < indexes.length;) {
    // Of consecutive batches, only the first and the last need a look-up.
    let end = at + 1;
    while (indexes[end] === indexes[end - 1]! + 1) end += 1;
    const { from, until } = spanOf(indexes[at]!);
    let run = runs.at(-1);
    if (run === undefined || from.position - run.until > gapBytesMax) {
      run = { from, until, indexes: [] };
      runs.push(run);
    }
    run.until = Math.max(run.until, end - at > 1 ? spanOf(indexes[end - 1]!).until : until);
    for (; at < end; at += 1) run.indexes.push(indexes[at]!);
  }
  return runs;
}

/** Only the bodies of the wanted batches are verified. */
function pick(bytes: Buffer, { from, indexes }: Run, found: Map<number, Buffer>): void {
  let next = 0;
  const visit = (at: number): 'stop' | undefined => {
    const index = indexOf(bytes, at);
    if (index !== indexes[next]) return undefined;
    if (hasIntactBody(bytes, at)) found.set(index, bytes.subarray(at, at + lengthOf(bytes, at)));
    next += 1;
    return next === indexes.length ? 'stop' : undefined;
  };
  walk(bytes, from.previous, { segmentRest: bytes.length, checkBodies: false, visit });
}
