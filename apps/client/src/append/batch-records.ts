import { inspect } from 'node:util';
import type { RecordInput } from '@commitlog/record';
import { invalidCall } from '../failures.js';
import type { Codec } from '../public/codec.js';
import { encodeRecord, LogRecord, type NewRecord, type Tombstone } from '../public/record.js';

const fields: ReadonlySet<string> = new Set<keyof (NewRecord<unknown> & Tombstone)>([
  'value',
  'key',
  'headers',
  'producerTimeMs',
  'tombstone',
]);

/**
 * Checks the records of an `appendBatch`, and encodes their values.
 *
 * @throws CommitlogError `INVALID_ARGUMENT`, with the place of the invalid record
 */
export function recordsOf<T>(
  records: readonly (NewRecord<T> | Tombstone)[],
  codec: Codec<T>,
  nowMs: number,
): RecordInput[] {
  if (!Array.isArray(records) || records.length === 0) {
    throw invalidCall(`records: expected an array with at least one { value }, got ${shown(records)}`);
  }
  const encoded: RecordInput[] = [];
  try {
    for (const record of records as readonly (NewRecord<T> | Tombstone)[]) {
      requireRecord(record);
      encoded.push(encodeRecord(codec, record, nowMs));
    }
  } catch (cause) {
    throw invalidCall(`records[${encoded.length}]: ${(cause as Error).message}`, cause);
  }
  return encoded;
}

/** Refuses unknown fields: they are a misplaced option, or data that belongs in the value. */
function requireRecord(record: NewRecord<unknown> | Tombstone): void {
  if (
    typeof record !== 'object' ||
    record === null ||
    !('value' in record || ('tombstone' in record && record.tombstone))
  ) {
    throw invalidCall(`expected { value, key?, headers? }, got ${shown(record)}`);
  }
  // A record that was read also has its position.
  if (record instanceof LogRecord) return;
  for (const name in record) {
    if (fields.has(name)) continue;
    throw invalidCall(`expected only the fields ${[...fields].join(', ')}, got "${name}": put your data into value`);
  }
}

function shown(value: unknown): string {
  return inspect(value, { depth: 0, maxArrayLength: 5, maxStringLength: 40, breakLength: Number.POSITIVE_INFINITY });
}
