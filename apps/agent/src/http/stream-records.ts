import { type ApiChannel, type CallSettings, logV1 } from '@commitlog/api';
import { recordsFrom } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import { bufferOf } from '@commitlog/runtime';

/** Records that follow each other. */
export interface StreamSlice {
  readonly values: readonly Uint8Array[];
  /** The offset after the last value. */
  readonly next: number;
  /** The end of the log, as far as the node that has read it knows. */
  readonly end?: number;
  readonly isClosed?: boolean;
}

/** What to read of one log. */
export interface SliceRequest {
  /** 0: the first record that the log still has. */
  readonly from: number;
  /** Return no more than this, but at least one record. */
  readonly bytesMax: number;
  /** The offset at which to stop. Default: the end. */
  readonly before?: number;
}

interface RemoteSliceRequest extends SliceRequest {
  readonly log: string;
  readonly logId: string;
  readonly follow: boolean;
}

/** Reads once, without waiting. */
export async function sliceOf(
  log: ServedLog,
  request: SliceRequest,
  signal: AbortSignal,
): Promise<Required<StreamSlice>> {
  const from = request.from === 0 ? log.firstOffset : request.from;
  // More may be committed while this reads.
  const { endOffset: end, isClosed } = log;
  const values: Uint8Array[] = [];
  let next = from;
  let leftBytes = request.bytesMax;
  if (from < end) {
    for await (const { bytes, nextOffset } of log.read({ from: { offset: from }, maxBytes: leftBytes, signal })) {
      const slice = valuesOf(bytes, { ...request, from: next, bytesMax: leftBytes });
      const size = sizeOf(slice);
      if (values.length > 0 && size > leftBytes) break;
      for (const value of slice.values) values.push(value);
      next = slice.next;
      leftBytes -= size;
      if (next < nextOffset || leftBytes <= 0) break;
    }
  }
  return { values, next, end, isClosed };
}

/** Waits for records. Each slice has at least one value, or says that the log is closed. */
export async function* slicesOf(
  log: ServedLog,
  { from, bytesMax }: SliceRequest,
  signal: AbortSignal,
): AsyncGenerator<Required<StreamSlice>, void, undefined> {
  const options = { from: { offset: from }, maxBytes: bytesMax, follow: true, tellsClosing: true, signal };
  for await (const { bytes, firstOffset, nextOffset, isClosed = false } of log.read(options)) {
    for (let next = firstOffset; next < nextOffset; ) {
      const slice = valuesOf(bytes, { from: next, bytesMax });
      next = slice.next;
      const isLast = next === log.endOffset && log.isClosed;
      yield { values: slice.values, next, end: log.endOffset, isClosed: isLast };
      if (isLast) return;
    }
    if (!isClosed) continue;
    yield { values: [], next: nextOffset, end: nextOffset, isClosed };
    return;
  }
}

/** Reads from another node, which confirms the end of the log first. */
export async function* slicesFrom(
  node: ApiChannel,
  { log, logId, from, bytesMax, before, follow }: RemoteSliceRequest,
  settings: CallSettings,
): AsyncGenerator<Required<StreamSlice>, void, undefined> {
  const request = {
    ...{ log, logId, follow, responseBytesMax: bytesMax, consistency: logV1.Consistency.LINEARIZABLE },
    // It may be the deleted source of a fork. The gateway checks the name of its stream itself.
    forkSource: !follow,
    from: from === 0 ? ({ $case: 'start', value: true } as const) : ({ $case: 'offset', value: BigInt(from) } as const),
  };
  let last: Required<StreamSlice> = { values: [], next: from, end: from, isClosed: false };
  for await (const response of node.client(logV1.LogDefinition).read(request, settings)) {
    const { batches, isClosed = false } = response;
    const [nextOffset, end] = [Number(response.nextOffset), Number(response.endOffset)];
    const bytes = bufferOf(batches);
    while (bytes.length > 0 && last.next < nextOffset) {
      const slice = valuesOf(bytes, { from: last.next, bytesMax, ...(before !== undefined && { before }) });
      last = { ...slice, end, isClosed: isClosed && slice.next === end };
      if (slice.values.length === 0) return;
      yield last;
      if (last.isClosed) return;
    }
    last = { values: [], next: Math.max(last.next, nextOffset), end, isClosed };
    if (follow && last.isClosed) break;
  }
  yield last;
}

/** Size of the values in bytes. An empty one counts as 1, so that their number has a limit. */
export function sizeOf({ values }: StreamSlice): number {
  return values.reduce((sum, { length }) => sum + Math.max(length, 1), 0);
}

function valuesOf(bytes: Buffer, { from, bytesMax, before = Number.POSITIVE_INFINITY }: SliceRequest): StreamSlice {
  const values: Uint8Array[] = [];
  let next = from;
  let total = 0;
  for (const { value, offset } of recordsFrom(bytes, from)) {
    total += Math.max(value.length, 1);
    if (offset >= before || (values.length > 0 && total > bytesMax)) break;
    // A view would keep a whole decompressed batch in memory.
    values.push(value.buffer === bytes.buffer ? value : Buffer.from(value));
    next = offset + 1;
  }
  return { values, next };
}
