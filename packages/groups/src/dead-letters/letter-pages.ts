import { ApiError } from '@commitlog/api';
import type { Session } from '@commitlog/broker';
import { deadLetterHeaders, type RecordView, recordsFrom } from '@commitlog/record';
import type { IndexedLog } from '../logs/log-index.js';
import type { LetterRange } from '../state/superseded-letters.js';

export interface LetterPage {
  /** Whole batches. They may have further records before and after `records`. */
  readonly bytes: Buffer;
  readonly records: readonly RecordView[];
  /** Where the next page begins. It is the requested offset if no record follows. */
  readonly next: number;
  /** Retention or a trim has removed the records before `next`. */
  readonly isTrimmed?: boolean;
}

/** A single batch may be larger. */
export const pageBytesMax: number = 256 * 1024;

/**
 * Reads the first records of a range. If retention has removed them, the page is empty, and ends at
 * the start of the log.
 *
 * @throws ApiError
 */
export async function readLetters(
  session: Pick<Session, 'read'>,
  { id: logId, name: log }: Pick<IndexedLog, 'id' | 'name'>,
  { first, end }: { readonly first: number; readonly end: number },
): Promise<LetterPage> {
  const empty = { bytes: Buffer.alloc(0), records: [], next: first };
  if (first >= end) return empty;
  const options = {
    ...{ from: { offset: first }, linearizable: true, maxBytes: pageBytesMax, decompresses: true },
    // A replay reads its own last record in the source, where compaction may have left a stub.
    ...{ acceptsGaps: true, withStubs: true },
  };
  try {
    for await (const { bytes, nextOffset } of session.read({ log, logId }, options)) {
      if (bytes.length === 0) continue;
      const records = [...recordsFrom(bytes, first)].filter(({ offset }) => offset < end);
      return { bytes, records, next: Math.min(nextOffset, end) };
    }
    return empty;
  } catch (error) {
    const start = error instanceof ApiError && error.code === 'OFFSET_OUT_OF_RANGE' ? Number(error.metadata.start) : 0;
    if (start > first) return { ...empty, next: Math.min(start, end), isTrimmed: true };
    throw error;
  }
}

/** Reads ranges before `end` as {@link readLetters} does. Those within one page share a read. */
export function rangeReader(
  session: Pick<Session, 'read'>,
  log: Pick<IndexedLog, 'id' | 'name'>,
  end: number,
): (range: LetterRange) => Promise<Omit<LetterPage, 'bytes'>> {
  let pageFirst = 0;
  let page: LetterPage | undefined;
  return async ([first, next]) => {
    if (page === undefined || first < pageFirst || first >= page.next) {
      page = await readLetters(session, log, { first, end });
      pageFirst = first;
    }
    const records = page.records.filter(({ offset }) => first <= offset && offset < next);
    return { records, next: Math.min(page.next, next) };
  };
}

/**
 * The offset in a header of a letter.
 *
 * @returns `undefined` unless the letter names this group. Any group can write one without a name
 */
export function offsetIn({ headers }: RecordView, group: string, name: string): number | undefined {
  const header = (wanted: string): string | undefined =>
    headers.findLast(({ key }) => key === wanted)?.value?.toString();
  const offset = Number(header(name));
  return header(deadLetterHeaders.group) === group && Number.isSafeInteger(offset) ? offset : undefined;
}
