import { ApiError, type logV1 } from '@commitlog/api';
import type { Slice } from '@commitlog/broker';
import { isBlocked } from '@commitlog/broker';
import {
  baseOffsetOf,
  batchBytesMaxLargest,
  batches,
  isBlank,
  lengthOf,
  neverCompacted,
  nextOffsetOf,
} from '@commitlog/record';

/*
 * Clients without `accepts_blanks` know no transactions. They would report a blank as damaged data,
 * and the wait for an open transaction as a server that hangs.
 */

type Request = Pick<logV1.ReadRequest, 'log' | 'follow' | 'acceptsBlanks' | 'acceptsGaps' | 'forkSource' | 'withStubs'>;

/**
 * The slices of a read, in a form that its client accepts.
 *
 * @throws ApiError `FAILED_PRECONDITION` at a blank that the client cannot pass
 */
export function acceptedSlices(request: Request, slices: AsyncIterable<Slice>): AsyncIterable<Slice> {
  return request.acceptsBlanks ? slices : withoutBlanks(request, slices);
}

async function* withoutBlanks(request: Request, slices: AsyncIterable<Slice>): AsyncGenerator<Slice, void, undefined> {
  let hasGaps = false;
  for await (const slice of slices) {
    const { bytes, compaction = neverCompacted } = slice;
    const at = firstBlankIn(bytes);
    if (at !== undefined && !passesGapAt(baseOffsetOf(bytes, at), compaction.historyEnd, request)) {
      const nextOffset = baseOffsetOf(bytes, at);
      if (at > 0) yield { ...slice, bytes: bytes.subarray(0, at), nextOffset, isClosed: undefined };
      throw blankRefused(request.log || 'default', nextOffset);
    }
    hasGaps ||= at !== undefined;
    // These clients accept a gap only in a response with `compaction`. Those of `e5a0065e` ignore
    // the offset of an empty response, so they meet the gap again in a later one.
    const shown = hasGaps ? { ...slice, compaction } : slice;
    if (at === undefined) yield shown;
    else yield* withGaps(shown);
    // They keep the highest end, but expect records only if the last response has a later one.
    if (request.follow && isBlocked(slice) && slice.nextOffset < slice.endOffset) {
      yield { ...shown, bytes: Buffer.alloc(0), endOffset: slice.nextOffset };
    }
  }
}

/**
 * The backup of a plain log, which sets `forkSource`, cannot store a gap. That of a compacted log
 * and tables, which set `withStubs`, may wait for a record at the end of the history.
 */
function passesGapAt(offset: number, historyEnd: number, { acceptsGaps, forkSource, withStubs }: Request): boolean {
  return acceptsGaps === true && !forkSource && !(withStubs && offset < historyEnd);
}

/** @returns its position in bytes */
function firstBlankIn(bytes: Buffer): number | undefined {
  for (let at = 0; at < bytes.length; at += lengthOf(bytes, at)) if (isBlank(bytes, at)) return at;
  return undefined;
}

/** A client takes `nextOffset` only from a response without batches, so a last blank gets one. */
function* withGaps(slice: Slice): Generator<Slice, void, undefined> {
  const all = [...batches(slice.bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })];
  const kept = all.filter((batch) => !isBlank(batch));
  const bytes = Buffer.concat(kept);
  if (kept.length === 0 || !isBlank(all.at(-1)!)) return yield { ...slice, bytes };
  yield { ...slice, bytes, nextOffset: nextOffsetOf(kept.at(-1)!), isClosed: undefined };
  yield { ...slice, bytes: Buffer.alloc(0) };
}

function blankRefused(log: string, offset: number): ApiError {
  const message = `log "${log}" has aborted records at offset ${offset}, which this client cannot pass: upgrade the SDK or the command line, or set accepts_blanks in gRPC's Read`;
  return new ApiError('FAILED_PRECONDITION', message, { metadata: { log, offset, problem: 'aborted' } });
}
