import { inspect } from 'node:util';
import {
  isLogName,
  logNameProblem,
  partitionName,
  partitionOf,
  scheduleNameOf,
  transactionPartsMax,
} from '@commitlog/api/client';
import type { RecordInput } from '@commitlog/record';
import { recordsOf, requireValidKeys } from '../append/batch-records.js';
import { invalidCall, needsOnePartition } from '../failures.js';
import type { OpenPartitions } from '../logs/partitions-client.js';
import { type Codec, requireCodec } from '../public/codec.js';
import { requireWithin } from '../public/options.js';
import { type Appended, copyOfRecord, type NewRecord } from '../public/record.js';
import type { TransactionPart } from '../public/transactions.js';
import { type CallMoment, changeRecordOf, isScheduleChange } from '../schedule/schedule-records.js';

/** A part of a transaction whose values are encoded. */
export interface EncodedPart {
  readonly log: string;
  readonly records: readonly RecordInput[];
  /** For each record, whether it goes to the schedule of the log. */
  readonly isForSchedule: readonly boolean[];
  readonly expectedOffset: number | undefined;
}

/** The records of a transaction for one log or partition. */
export interface Target {
  readonly log: string;
  /** Only of a partition, so that a log which was created again does not get misplaced keys. */
  logId?: string | undefined;
  readonly records: RecordInput[];
  readonly expectedOffset: number | undefined;
}

const fields: ReadonlySet<string> = new Set<keyof TransactionPart<unknown>>([
  'log',
  'records',
  'expectedOffset',
  'codec',
]);

/** Checks and copies the argument of `transaction`. @throws CommitlogError `INVALID_ARGUMENT` */
export function encodedParts<T>(
  parts: readonly TransactionPart<T>[],
  codec: Codec<T>,
  moment: CallMoment,
): EncodedPart[] {
  if (!Array.isArray(parts) || parts.length === 0) {
    throw invalidCall(`expected an array with at least one { log, records }, got ${inspect(parts, { depth: 0 })}`);
  }
  return parts.map((part: TransactionPart<T>, at) => {
    try {
      return encodedPart(part, codec as Codec<unknown>, moment);
    } catch (cause) {
      throw invalidCall(`part ${at} of the transaction: ${(cause as Error).message}`, cause);
    }
  });
}

function encodedPart(part: TransactionPart<unknown>, ofClient: Codec<unknown>, moment: CallMoment): EncodedPart {
  if (typeof part !== 'object' || part === null) throw invalidCall(`expected { log, records }, got ${inspect(part)}`);
  // A misspelt condition must not be ignored.
  const unknown = Object.keys(part).find((name) => !fields.has(name));
  if (unknown !== undefined) throw invalidCall(`expected only the fields ${[...fields].join(', ')}, got "${unknown}"`);
  const { log, expectedOffset } = part;
  const codec = (part.codec ?? ofClient) as Codec<unknown>;
  if (typeof log !== 'string' || !isLogName(log)) throw invalidCall(logNameProblem(String(log)));
  if (expectedOffset !== undefined) requireWithin('expectedOffset', expectedOffset, 0, Number.MAX_SAFE_INTEGER);
  requireCodec(codec, 'encode');
  const isEmpty = Array.isArray(part.records) && part.records.length === 0;
  const encodeChange = (record: unknown): RecordInput | undefined =>
    isScheduleChange(record) ? changeRecordOf(codec, record, moment) : undefined;
  const records = isEmpty
    ? []
    : recordsOf(part.records as readonly NewRecord<unknown>[], codec, moment.nowMs, encodeChange);
  const isForSchedule = part.records.map(isScheduleChange);
  if (expectedOffset !== undefined && !isForSchedule.includes(false)) {
    throw invalidCall(
      'expectedOffset: expected none, because the part has no records to append. Add one, or remove the condition',
    );
  }
  requireValidKeys(records);
  return { log, expectedOffset, records: records.map(copyOfRecord), isForSchedule };
}

/** The parts of a transaction, with the records of each log and partition together. */
export class RoutedParts {
  readonly #targets: Map<string, Target> = new Map();
  /** For each record of each part. */
  readonly #places: readonly (readonly { target: Target; at: number; partition: number | undefined }[])[];

  /**
   * @param partitioned the logs that are known to have partitions
   * @param keyless any whole number. It selects the partition of the records without a key
   * @throws CommitlogError `INVALID_ARGUMENT`
   */
  constructor(parts: readonly EncodedPart[], partitioned: ReadonlyMap<string, OpenPartitions>, keyless: number) {
    this.#places = parts.map(({ log, records, isForSchedule, expectedOffset }) => {
      const { partitioning, logs = [] } = partitioned.get(log) ?? {};
      if (expectedOffset !== undefined && logs.length > 1) throw needsOnePartition('expectedOffset', log, logs.length);
      const first = isForSchedule.indexOf(false);
      return records.map((record, number) => {
        if (isForSchedule[number]) {
          const target = this.#targetOf(scheduleNameOf(log), undefined);
          return { target, partition: undefined, at: target.records.push(record) - 1 };
        }
        const partition = partitioning && (record.key ? partitionOf(record.key, partitioning) : keyless % logs.length);
        const name = partition === undefined ? log : partitionName(log, partition);
        const target = this.#targetOf(name, number === first ? expectedOffset : undefined);
        if (partition !== undefined) target.logId = logs[partition]!.id;
        return { target, partition, at: target.records.push(record) - 1 };
      });
    });
    const { size } = this.#targets;
    if (size > transactionPartsMax) {
      throw invalidCall(
        `expected at most ${transactionPartsMax} logs and partitions in a transaction, got ${size}: divide it into several`,
      );
    }
  }

  get targets(): readonly Target[] {
    return [...this.#targets.values()];
  }

  /** @param firsts the place of the first record of each target */
  placesAfter(firsts: readonly Appended[]): Appended[][] {
    const firstOf = new Map(Array.from(this.#targets.values(), (target, at) => [target, firsts[at]!]));
    return this.#places.map((ofPart) =>
      ofPart.map(({ target, at, partition }) => {
        const { offset, term, timeMs } = firstOf.get(target)!;
        return { offset: offset + at, term, timeMs, ...(partition !== undefined && { partition }) };
      }),
    );
  }

  #targetOf(log: string, expectedOffset: number | undefined): Target {
    const known = this.#targets.get(log);
    if (known !== undefined && expectedOffset !== undefined) {
      throw invalidCall(
        `expectedOffset: expected it only in the first part for the log "${log}", got it in a later one`,
      );
    }
    const target = known ?? { log, records: [], expectedOffset };
    this.#targets.set(log, target);
    return target;
  }
}
