import { ApiError } from '@commitlog/api/client';
import { records } from '@commitlog/record';
import type { PendingAppend, PendingBatch } from './pending.js';

/** How a server's message about invalid JSON begins. The error has no code of its own. */
const messageStart = /^log "[^"]*" takes only JSON[^:]*/;

/** Decodes as the servers do, which refuse a byte-order mark. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * A JSON log refuses a whole batch for one invalid value. Finds the appends with such values.
 *
 * @param batch a sealed batch
 * @returns an error for each of them; an empty map if the batch was refused for another reason
 */
export function invalidJsonOf({ refusal, bytes, entries }: PendingBatch): Map<PendingAppend, ApiError> {
  const invalid = new Map<PendingAppend, ApiError>();
  const start = refusal?.code === 'INVALID_REQUEST' ? messageStart.exec(refusal.message)?.[0] : undefined;
  if (start === undefined) return invalid;
  const views = records(bytes)[Symbol.iterator]();
  for (const entry of entries) {
    for (let at = 0; at < entry.count; at += 1) {
      const { value } = views.next().value!;
      try {
        if (!invalid.has(entry)) JSON.parse(decoder.decode(value));
      } catch (cause) {
        const message = `${start}: ${entry.count > 1 ? `records[${at}]: ` : ''}${(cause as Error).message}`;
        invalid.set(entry, new ApiError('INVALID_REQUEST', message, { metadata: { field: 'batch' }, cause }));
      }
    }
  }
  return invalid;
}
