import { ApiError } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import type { CatalogLog } from '@commitlog/catalog';
import { BatchError, isTombstone, type RecordView, records } from '@commitlog/record';
import { isJson } from '@commitlog/runtime';

/**
 * A compacted log keeps the newest record of each key, and could never remove one without a key.
 *
 * @throws ApiError `INVALID_REQUEST` if the log is compacted, and a record has no key
 */
export function requireKeys({ name, settings }: CatalogLog, batch: Buffer): void {
  if (settings.compaction === undefined) return;
  for (const { key } of recordsOf(batch)) {
    if (key !== undefined) continue;
    const message = `log "${name}" takes only records with a key, because it is compacted: found one without. No record of this batch was appended`;
    throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'batch', problem: 'no-key' } });
  }
}

/**
 * HTTP clients get the records of such a log as one JSON array, which a single other record would
 * break. They get a tombstone as `null`, but not from the nodes of earlier releases.
 *
 * @throws ApiError `INVALID_REQUEST` if the log takes only JSON, and a value is something else
 */
export function requireContentType({ name, stream }: CatalogLog, batch: Buffer, features: Features): void {
  if (stream === undefined || !isJson(stream.contentType)) return;
  for (const record of recordsOf(batch)) {
    if (isTombstone(record) && features.has('compaction')) continue;
    try {
      JSON.parse(decoder.decode(record.value));
    } catch (cause) {
      // Earlier SDKs recognize this error by the start of its message.
      const message = `log "${name}" takes only JSON, because it has the type ${stream.contentType}: ${(cause as Error).message}. No record of this batch was appended`;
      throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'batch', problem: 'not-json' }, cause });
    }
  }
}

/** A byte-order mark may stand before JSON, but not within the array. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** The records in a batch. A batch that cannot be read has none: the log refuses it. */
function* recordsOf(batch: Buffer): Generator<RecordView> {
  try {
    yield* records(batch);
  } catch (error) {
    if (!(error instanceof BatchError)) throw error;
  }
}
