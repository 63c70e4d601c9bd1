import type { Call, ReadOptions, Session } from '@commitlog/broker';
import { isBlocked, stableEndOf } from '@commitlog/broker';
import { type RecordView, recordsFrom } from '@commitlog/record';

export interface ReadLimits {
  readonly recordsMax: number;
  /** A single batch may be larger. */
  readonly bytesMax: number;
  /** The read ends with the slice that reaches this offset. Default: the end of the log. */
  readonly before?: number;
}

export interface SomeRecords {
  readonly records: readonly RecordView[];
  /** Offset of the record after these. */
  readonly next: number;
  /** The stable end of the log. */
  readonly end: number;
  /** The id of the open transaction that holds back the records after that end. */
  readonly blockedBy: string | undefined;
  /** Trims or retention have removed the records before this offset. 0 if that is unknown. */
  readonly trimmedOffset: number;
  /** Size of the batches that were read. */
  readonly bytes: number;
  /** Id of the log, for the request that continues. Absent for `default`. */
  readonly logId?: string;
  /** Stands for the records before `next`. */
  readonly lineage: string | undefined;
}

/** Reads records up to a limit or the stable end, without waiting. @throws ApiError */
export async function readSome(
  session: Pick<Session, 'read'>,
  call: Call,
  options: Pick<ReadOptions, 'from' | 'linearizable'>,
  { recordsMax, bytesMax, before = Number.POSITIVE_INFINITY }: ReadLimits,
): Promise<SomeRecords> {
  const records: RecordView[] = [];
  let [next, end, trimmedOffset, bytes] = [0, 0, 0, 0];
  if (typeof options.from === 'object' && 'offset' in options.from) next = options.from.offset;
  let logId: string | undefined;
  let lineage: string | undefined;
  let blockedBy: string | undefined;
  // The limit is for the decompressed size.
  for await (const slice of session.read(call, {
    ...options,
    maxBytes: bytesMax,
    decompresses: true,
    acceptsGaps: true,
  })) {
    logId ??= slice.logId;
    ({ lineage, trimmedOffset = 0 } = slice);
    // A batch may begin before the requested offset.
    for (const record of recordsFrom(slice.bytes, next)) {
      if (records.push(record) === recordsMax) break;
    }
    bytes += slice.bytes.length;
    const isFull = records.length === recordsMax;
    next = isFull ? records.at(-1)!.offset + 1 : slice.nextOffset;
    end = stableEndOf(slice);
    blockedBy = slice.blockedBy?.id;
    if (isFull || bytes >= bytesMax || next >= before || isBlocked(slice)) break;
  }
  return { records, next, end, blockedBy, trimmedOffset, bytes, lineage, ...(logId !== undefined && { logId }) };
}
