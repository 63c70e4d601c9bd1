import { appendTimeOf, baseOffsetOf, isBlank } from '@commitlog/record';
import type { ReadOptions, Slice, TimedOffset } from '../calls/read-types.js';
import { isBlocked, stableEndOf } from './stable-end.js';

/** Reads a log from a position, with one batch in each slice. */
type ReadBatches = (from: ReadOptions['from']) => AsyncIterable<Slice>;

/** See `Session.findBatch`. */
export async function findBatch(from: ReadOptions['from'], read: ReadBatches): Promise<TimedOffset | undefined> {
  let hasBlanks = false;
  for await (const slice of read(from)) {
    const found = batchIn(slice);
    if (found !== undefined) return found;
    hasBlanks ||= slice.bytes.length > 0;
    if (isBlocked(slice)) break;
  }
  return hasBlanks && typeof from === 'object' && 'last' in from ? await newestBatch(read) : undefined;
}

/** A log can only be read forward, so this reads ever longer stretches before the stable end. */
async function newestBatch(read: ReadBatches): Promise<TimedOffset | undefined> {
  for (let last = 2; ; last *= 2) {
    let newest: TimedOffset | undefined;
    let stretch: { readonly start: number; readonly end: number } | undefined;
    for await (const slice of read({ last })) {
      const { bytes, nextOffset } = slice;
      stretch ??= { start: bytes.length > 0 ? baseOffsetOf(bytes) : nextOffset, end: stableEndOf(slice) };
      newest = batchIn(slice) ?? newest;
      if (nextOffset >= stretch.end) break;
    }
    const isWholeLog = stretch === undefined || stretch.end - stretch.start < last;
    if (newest !== undefined || isWholeLog) return newest;
  }
}

function batchIn({ bytes }: Slice): TimedOffset | undefined {
  return bytes.length === 0 || isBlank(bytes) ? undefined : { offset: baseOffsetOf(bytes), time: appendTimeOf(bytes) };
}
