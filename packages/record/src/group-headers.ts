import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import type { RecordHeader, RecordInput } from './record.js';

/* Headers that consumer groups add to records. Servers and clients read them. */

const deadPrefix = 'commitlog-dead-';
export const sourceHeader = 'commitlog-source';
/** Maximum length of the name of a group. */
const groupNameMax = 128;

/**
 * The headers that a dead letter has besides those of its record. A record near the size limit has
 * no room for the error, or for any of them.
 */
export const deadLetterHeaders = {
  log: 'commitlog-dead-log',
  offset: 'commitlog-dead-offset',
  group: 'commitlog-dead-group',
  attempts: 'commitlog-dead-attempts',
  error: 'commitlog-dead-error',
} as const;

/** The further header of a record that has failed in a replay: the offset of its earlier letter. */
export const earlierLetterHeader = 'commitlog-dead-earlier';

/** The same for a record and its letter. Members and servers compare it: it must not change. */
export function letterChecksumOf({ time, key, value }: RecordInput): number {
  return [key, value].reduce((sum: number, bytes) => (bytes?.length ? crc32(bytes, sum) : sum), crc32(`${time}`));
}

/**
 * Whether a dead letter is one of a group, according to its headers. Several groups may have dead
 * letters from the same log. One without a name may be of any group. One that several groups have
 * given up on belongs to the last of them.
 */
export function isDeadLetterOf(group: string, headers: readonly RecordHeader[]): boolean {
  const name = headers.findLast(({ key }) => key === deadLetterHeaders.group)?.value;
  return name === undefined || Buffer.from(name).toString() === group;
}

/**
 * The name of the group that stores which dead letters of `group` were replayed: `<group>.replay`.
 * If that is not a valid name, it has the start of `group` and its checksum instead.
 */
export function replayGroupOf(group: string): string {
  const name = `${group}.replay`;
  if (name.length <= groupNameMax && !name.includes('..')) return name;
  const end = `-${crc32(group).toString(16)}.replay`;
  return `${group.slice(0, groupNameMax - end.length)}${end}`;
}

/** The headers that a dead letter had as a record. */
export function originalHeaders(headers: readonly RecordHeader[]): readonly RecordHeader[] {
  return headers.filter(({ key }) => !key.startsWith(deadPrefix));
}

/**
 * The headers that a replay copies from a dead letter. A replay adds its own source header, so
 * earlier ones are dropped. Otherwise a record that keeps failing would outgrow the size limit.
 */
export function replayedHeaders(headers: readonly RecordHeader[]): readonly RecordHeader[] {
  return originalHeaders(headers).filter(({ key }) => key !== sourceHeader);
}

/**
 * The header of the last record of each batch that a group writes to an output log. It says up to
 * which offset of the input log the results are there.
 *
 * @param epoch the epoch of the group's assignment
 * @param writer the names of the group and of the output log. A restore needs them, because it
 *   keeps no producers
 * @param step only in a partition, and with `writer`
 */
export function sourceHeaderOf(
  logId: string,
  nextOffset: number,
  epoch: number,
  writer?: ResultSource['writer'],
  step?: ResultStep,
): RecordHeader {
  const names = writer === undefined ? '' : ` ${writer.group} ${writer.log}`;
  const shared = step === undefined ? '' : ` ${step.firstOffset} ${step.partitions} ${step.checksum}`;
  const ends = step?.otherEnds?.map((end) => ` ${end.count} ${end.nextOffset}`).join('') ?? '';
  const grown = step?.count === undefined ? '' : ` ${step.count}${ends}`;
  return { key: sourceHeader, value: Buffer.from(`${logId} ${nextOffset} ${epoch}${names}${shared}${grown}`) };
}

/** Describes the batches that a group writes to a partitioned log at the same time. */
export interface ResultStep {
  /** The first input offset that they cover. All partitions have the results before it. */
  readonly firstOffset: number;
  /** Number of partitions with results of this step. */
  readonly partitions: number;
  /** Covers the input offset and the partition of each result. */
  readonly checksum: number;
  /** Number of partitions that the keys were divided among. Only if the output has grown. */
  readonly count?: number;
  /** With `count`: the results after `firstOffset` that this partition has got at other counts. */
  readonly otherEnds?: readonly ResultEnd[];
}

/** The input offset up to which a partition has got the results of its keys at one count. */
export interface ResultEnd {
  readonly count: number;
  readonly nextOffset: number;
}

/** The content of the header that {@link sourceHeaderOf} creates. */
export interface ResultSource {
  /** The id of the input log. */
  readonly logId: string;
  readonly nextOffset: number;
  readonly epoch: number;
  /**
   * Absent from results stored by earlier releases. In a log with another name, the record is only
   * a copy of a result, such as a dead letter.
   */
  readonly writer?: { readonly group: string; readonly log: string };
  /** Only if the output is a partitioned log. */
  readonly step?: ResultStep;
}

/** @returns `undefined` if a record has no valid source header */
export function resultSourceOf(headers: readonly RecordHeader[]): ResultSource | undefined {
  const value = headers.findLast(({ key }) => key === sourceHeader)?.value;
  if (value === undefined) return undefined;
  const [logId = '', offsetText, epochText, group, log, ...rest] = Buffer.from(value).toString().split(' ');
  const [nextOffset, epoch] = [Number(offsetText), Number(epochText)];
  const isValid = Number.isSafeInteger(nextOffset) && nextOffset >= 0 && epoch === epoch >>> 0;
  if (!isValid) return undefined;
  if (group === undefined || log === undefined) return { logId, nextOffset, epoch };
  const [firstOffset = -1, partitions = -1, checksum = -1, ...grown] = rest.map(Number);
  const hasStep = [firstOffset, partitions, checksum].every((each) => Number.isSafeInteger(each) && each >= 0);
  return {
    logId,
    nextOffset,
    epoch,
    writer: { group, log },
    ...(hasStep && { step: { firstOffset, partitions, checksum, ...growthOf(grown) } }),
  };
}

function growthOf(fields: readonly number[]): Pick<ResultStep, 'count' | 'otherEnds'> {
  if (fields.length % 2 === 0 || !fields.every((each) => Number.isSafeInteger(each) && each > 0)) return {};
  const otherEnds: ResultEnd[] = [];
  for (let at = 1; at < fields.length; at += 2) otherEnds.push({ count: fields[at]!, nextOffset: fields[at + 1]! });
  return { count: fields[0]!, otherEnds };
}

/** The source header of a result, if it is for this input log and not older than its last reset. */
export function currentSourceOf(
  headers: readonly RecordHeader[],
  { logId, resetEpoch }: { readonly logId: string; readonly resetEpoch: number },
): ResultSource | undefined {
  const source = resultSourceOf(headers);
  return source?.logId === logId && source.epoch >= resetEpoch ? source : undefined;
}

/**
 * The next offset of the input log to process, according to the headers of the last result; 0 if
 * they do not say it. After a reset, the group processes records again whose results are there.
 */
export function inputOffsetAfter(
  headers: readonly RecordHeader[],
  input: { readonly logId: string; readonly resetEpoch: number },
): number {
  return currentSourceOf(headers, input)?.nextOffset ?? 0;
}
