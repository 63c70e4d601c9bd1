import { ApiError, growthIn, hasMoved } from '@commitlog/api/client';
import {
  batchBytesMaxLargest,
  encodeBatch,
  isTombstone,
  type RecordInput,
  type RecordView,
  records,
} from '@commitlog/record';
import type { CommitlogError } from '../errors.js';
import { invalidCall, unencodable } from '../failures.js';
import type { PendingAppend, PendingBatch } from './pending-batch.js';

/** Says what is wrong with a record. `undefined` if the log takes it. */
type Rule = (record: RecordView) => Error | undefined;

/** Decodes as the servers do, which refuse a byte-order mark. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * A JSON log refuses a whole batch for one invalid value, and a compacted log for one record
 * without a key. A schedule log names the records that it refuses. Finds the appends with such
 * records.
 *
 * @param batch a finished batch
 * @returns an error for each of them; an empty map if the batch was refused for another reason
 */
export function invalidAppendsOf(batch: PendingBatch): Map<PendingAppend, ApiError> {
  const { refusal } = batch;
  if (refusal?.metadata.problem === 'records') {
    batch.divide();
    return appendsNamedIn(refusal, batch);
  }
  const rule = refusal && brokenRuleOf(refusal);
  if (rule === undefined) return new Map();
  batch.divide();
  return appendsBreaking(rule, batch, refusal!);
}

/** What a log demands of its records. */
export interface RecordRules {
  readonly needsKey?: boolean;
  readonly needsJson?: boolean;
}

/** Finds out before an append whether a record is invalid, or breaks a rule of its log. */
export function expectedRefusalOf(record: RecordInput, log: string, rules: RecordRules): CommitlogError | undefined {
  let view: RecordView;
  try {
    [view] = [...records(encodeBatch([record], { batchBytesMax: batchBytesMaxLargest }))] as [RecordView];
  } catch (error) {
    return unencodable(error, [record]);
  }
  if (rules.needsKey && view.key === undefined) {
    return invalidCall(`log "${log}" takes only records with a key, because it is compacted: found one without`);
  }
  const problem = rules.needsJson ? jsonProblemOf(view) : undefined;
  return problem && invalidCall(`log "${log}" takes only JSON: ${problem.message}`, problem);
}

/** The appends of a finished batch that have caused an error of `keyMoved`. */
export function movedAppendsOf(batch: PendingBatch, refusal: ApiError): readonly PendingAppend[] {
  const [partitioning, index] = [growthIn(refusal)!, Number(refusal.metadata.partition)];
  const moved = batch
    .unpack()
    .filter((each) => each.records.some(({ key }) => key && hasMoved(key, index, partitioning)));
  return moved.map(({ entry }) => entry);
}

function appendsNamedIn(refusal: ApiError, { entries }: PendingBatch): Map<PendingAppend, ApiError> {
  const [first, count] = [Number(refusal.metadata.first), Number(refusal.metadata.count)];
  const invalid = new Map<PendingAppend, ApiError>();
  let at = 0;
  for (const entry of entries) {
    if (at < first + count && first < at + entry.count) invalid.set(entry, refusal);
    at += entry.count;
  }
  return invalid;
}

function appendsBreaking(
  rule: Rule,
  { bytes, entries }: PendingBatch,
  refusal: ApiError,
): Map<PendingAppend, ApiError> {
  const invalid = new Map<PendingAppend, ApiError>();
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

/** `undefined` if the refusal has another cause than a record. */
function brokenRuleOf({ code, metadata: { problem } }: ApiError): Rule | undefined {
  if (code !== 'INVALID_REQUEST') return undefined;
  if (problem === 'no-key') return ({ key }) => (key === undefined ? new Error('the key is missing') : undefined);
  return problem === 'not-json' ? jsonProblemOf : undefined;
}

function jsonProblemOf(record: RecordView): Error | undefined {
  if (isTombstone(record)) return undefined;
  try {
    JSON.parse(decoder.decode(record.value));
    return undefined;
  } catch (error) {
    return error as Error;
  }
}
