/**
 * Finds where the last records of a log begin. Aborted records keep their offsets, and only the
 * batches say which those are. A log can only be read forward, so the search reads ever longer
 * stretches before the end.
 */
import type { Buffer } from 'node:buffer';
import { baseOffsetOf, isBlank, isStub, lengthOf, nextOffsetOf } from '@commitlog/record';

/** The part of a log in which records are counted. */
export interface CountedPart {
  readonly firstOffset: number;
  /** The offset after the part. It may grow during the search. */
  readonly endOffset: () => number;
  readonly read: (offset: number) => AsyncIterable<{ readonly bytes: Buffer; readonly nextOffset: number }>;
}

export interface LastRecords {
  readonly offset: number;
  /** Number of the wanted records that the part lacks. `offset` is its first one then. */
  readonly missing: number;
}

/** Consecutive offsets that all have a record. */
interface Run {
  readonly firstOffset: number;
  nextOffset: number;
}

interface Stretch {
  readonly firstOffset: number;
  readonly runs: readonly Run[];
  readonly bytes: number;
}

const firstStretchOffsets = 8;
/**
 * A client gets no response during the search, and would time out before a very long one ends. So
 * after records of this size, each earlier offset counts as a record.
 */
const searchedBytesMax = 64 * 1024 * 1024;

/** Finds the offset from which on a part has `count` records. */
export async function findLastRecords(count: number, part: CountedPart): Promise<LastRecords> {
  const endOffset = part.endOffset();
  let runs: readonly Run[] = [];
  let [offset, records, bytes] = [endOffset, 0, 0];
  for (let length = firstStretchOffsets; records < count && offset > part.firstOffset; length *= 2) {
    // A log without aborted records is read no further back than needed.
    const skipped = endOffset - offset - records;
    const from = Math.max(part.firstOffset, offset - Math.min(length, count - records + skipped));
    const stretch = bytes < searchedBytesMax ? await readStretch(part, from, offset) : unread(part.firstOffset, offset);
    runs = [...stretch.runs, ...runs];
    records += stretch.runs.reduce((sum, run) => sum + run.nextOffset - run.firstOffset, 0);
    bytes += stretch.bytes;
    offset = stretch.firstOffset;
  }
  // Otherwise the read of a busy log would return more records than were asked for.
  if (part.endOffset() > endOffset) {
    runs = [...runs, ...(await readStretch({ ...part, firstOffset: endOffset }, endOffset, part.endOffset())).runs];
  }
  let missing = count;
  for (const { firstOffset, nextOffset } of runs.toReversed()) {
    if (nextOffset - firstOffset >= missing) return { offset: nextOffset - missing, missing: 0 };
    missing -= nextOffset - firstOffset;
  }
  return { offset, missing };
}

/** Begins before `from` if the first batch does, so that no other stretch reads that batch. */
async function readStretch(part: CountedPart, from: number, endOffset: number): Promise<Stretch> {
  const runs: Run[] = [];
  let size = 0;
  for await (const { bytes, nextOffset: reached } of part.read(from)) {
    for (let at = 0; at < bytes.length; at += lengthOf(bytes, at)) {
      const firstOffset = Math.max(part.firstOffset, baseOffsetOf(bytes, at));
      const nextOffset = Math.min(endOffset, nextOffsetOf(bytes, at));
      if (firstOffset >= nextOffset || isBlank(bytes, at) || isStub(bytes, at)) continue;
      size += lengthOf(bytes, at);
      const previous = runs.at(-1);
      if (previous?.nextOffset === firstOffset) previous.nextOffset = nextOffset;
      else runs.push({ firstOffset, nextOffset });
    }
    if (reached >= endOffset) break;
  }
  return { firstOffset: Math.min(from, runs[0]?.firstOffset ?? from), runs, bytes: size };
}

function unread(firstOffset: number, nextOffset: number): Stretch {
  return { firstOffset, runs: [{ firstOffset, nextOffset }], bytes: 0 };
}
