import { appendTimeOf, baseOffsetOf, isBlank } from '@commitlog/record';
import type { Slice, TimedOffset } from '../calls/read-types.js';
import { isBlocked } from './stable-end.js';

/** See `Session.findBatch`. @param slices with one batch each */
export async function findBatch(slices: AsyncIterable<Slice>): Promise<TimedOffset | undefined> {
  for await (const slice of slices) {
    const { bytes } = slice;
    if (bytes.length > 0 && !isBlank(bytes)) return { offset: baseOffsetOf(bytes), time: appendTimeOf(bytes) };
    if (isBlocked(slice)) break;
  }
  return undefined;
}
