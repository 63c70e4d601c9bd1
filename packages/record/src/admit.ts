import type { Buffer } from 'node:buffer';
import { checkBatch } from './check.js';
import { plainOf } from './compression.js';
import { BatchError } from './errors.js';
import { type BatchType, batchTypes, blankAttribute, fieldAt, isBlank, readHeader, typeOf } from './header.js';
import { readUint32 } from './integers.js';
import { type BatchLimits, batchBytesMaxOf } from './limits.js';
import { RecordWalk } from './walk.js';

export interface AdmitOptions extends BatchLimits {
  /** Types that are accepted. Default: data only, since only servers create the others. */
  readonly types?: readonly BatchType[] | undefined;
  /** Whether a blank is accepted, as in a restore. Default: false. */
  readonly allowsBlank?: boolean | undefined;
}

const dataOnly: readonly BatchType[] = [batchTypes.data];

/**
 * Checks a batch from a producer before the leader stamps it. Besides `checkBatch`, this checks
 * that the batch is unstamped and has an accepted type, and that every record can be read. No
 * server checks the records again. Allocates nothing per record. The limit applies to the length
 * of a compressed batch before and after decompression.
 *
 * @param batch exactly one batch; not changed
 * @throws BatchError what `checkBatch` throws, `length` when bytes follow, `stamped`, `type`,
 *   `flags` for a blank, `count`, `record` or `number`
 */
export function admitBatch(batch: Buffer, options: AdmitOptions = {}): void {
  const length = checkBatch(batch, 0, options);
  if (batch.length !== length) throw moreThanOne(batch.length, length);
  if (isStamped(batch)) throw stampedAlready(batch);

  const type = typeOf(batch);
  const types = options.types ?? dataOnly;
  if (!types.includes(type)) throw unwanted(type, types);
  if (isBlank(batch) && !options.allowsBlank) throw unwantedBlank();
  if (type === batchTypes.data) walkRecords(plainOf(batch, batchBytesMaxOf(options)));
}

function walkRecords(batch: Buffer): void {
  const walk = new RecordWalk(batch);
  while (walk.next());
}

function isStamped(batch: Buffer): boolean {
  let bits = readUint32(batch, fieldAt.appendTime) | readUint32(batch, fieldAt.appendTime + 4);
  // Index, term and base offset are adjacent.
  for (let at: number = fieldAt.index; at < fieldAt.count; at += 4) bits |= readUint32(batch, at);
  return bits !== 0;
}

function moreThanOne(bytes: number, length: number): BatchError {
  return new BatchError('length', `the batch is ${length} bytes long, found ${bytes}: pass exactly one batch`, {
    at: fieldAt.length,
    expected: bytes,
    found: length,
  });
}

function unwanted(type: BatchType, types: readonly BatchType[]): BatchError {
  return new BatchError(
    'type',
    `batch type ${type} is not allowed here, expected ${types.join(' or ')}: a producer sends data batches`,
    { at: fieldAt.type, expected: types[0], found: type },
  );
}

function unwantedBlank(): BatchError {
  return new BatchError('flags', 'the batch is a blank, which only servers create: send a batch with records', {
    at: fieldAt.attributes,
    expected: 0,
    found: blankAttribute,
  });
}

function stampedAlready(batch: Buffer): BatchError {
  const { index, term, baseOffset, appendTime } = readHeader(batch);
  const [field, found] = Object.entries({ index, term, baseOffset, appendTime }).find(([, value]) => value !== 0)!;
  return new BatchError(
    'stamped',
    `${field} is ${found}, expected 0: only a leader fills it; send the batch as it was encoded`,
    { at: fieldAt[field as 'index' | 'term' | 'baseOffset' | 'appendTime'], expected: 0, found },
  );
}
