import { ApiError } from '@commitlog/api/client';
import { type RecordView, records } from '@commitlog/record';
import { isUnmarkedJsonRefusal } from '../earlier-releases.js';
import type { PendingAppend, PendingBatch } from './pending.js';

/** Says what is wrong with a record. `undefined` if the log takes it. */
type Rule = (record: RecordView) => Error | undefined;

/** Decodes as the servers do, which refuse a byte-order mark. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * A JSON log refuses a whole batch for one invalid value, and a compacted log for one record
 * without a key. Finds the appends with such records.
 *
 * @param batch a sealed batch
 * @returns an error for each of them; an empty map if the batch was refused for another reason
 */
export function invalidAppendsOf({ refusal, bytes, entries }: PendingBatch): Map<PendingAppend, ApiError> {
  const invalid = new Map<PendingAppend, ApiError>();
  const rule = refusal && brokenRuleOf(refusal);
  if (refusal === undefined || rule === undefined) return invalid;
  // The rest of the message describes the first invalid record, which may belong to another append.
  const [start] = refusal.message.split(': ');
  const views = records(bytes)[Symbol.iterator]();
  for (const entry of entries) {
    for (let at = 0; at < entry.count; at += 1) {
      const record = views.next().value!;
      const cause = invalid.has(entry) ? undefined : rule(record);
      if (cause === undefined) continue;
      const message = `${start}: ${entry.count > 1 ? `records[${at}]: ` : ''}${cause.message}`;
      invalid.set(entry, new ApiError('INVALID_REQUEST', message, { metadata: refusal.metadata, cause }));
    }
  }
  return invalid;
}

function brokenRuleOf(error: ApiError): Rule | undefined {
  if (error.code !== 'INVALID_REQUEST') return undefined;
  const { problem = isUnmarkedJsonRefusal(error) ? 'not-json' : undefined } = error.metadata;
  if (problem === 'no-key') return ({ key }) => (key === undefined ? new Error('the key is missing') : undefined);
  return problem === 'not-json' ? jsonProblemOf : undefined;
}

function jsonProblemOf({ value }: RecordView): Error | undefined {
  try {
    JSON.parse(decoder.decode(value));
    return undefined;
  } catch (error) {
    return error as Error;
  }
}
