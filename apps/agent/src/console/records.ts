import { ApiError } from '@commitlog/api';
import type { Call, ReadOptions, Session } from '@commitlog/broker';
import type { RecordsAnswer, ShownRecord } from '@commitlog/console';
import { eachPartition, namedLog } from './named-log.js';
import { invalid, placesOf, wholeNumber } from './parameters.js';
import { readSome } from './read-some.js';
import { inTimeOrder, shownRecord } from './record-forms.js';
import type { ConsoleRequest } from './request.js';

/** Maximum number of records in a response, and their size unless a single batch is larger. */
const limits = { recordsMax: 200, bytesMax: 256 * 1024 };
/** All partitions together read at most as much as this number of logs. */
const sharesMax = 16;

/**
 * Some records of a log, from `offset` or `timeMs` on, or the `last` ones. Together with `offset`,
 * `last` leaves out the records before it.
 *
 * @throws ApiError `PERMISSION_DENIED`, `INVALID_REQUEST`
 */
export async function recordsOf(request: ConsoleRequest): Promise<RecordsAnswer> {
  const { parameters, session } = request;
  const log = await namedLog(request, 'consume');
  const { partitioned } = log;
  const count = log.logs.length;
  const places = placesOf(parameters, log);
  const last = parameters.last === undefined ? undefined : wholeNumber(parameters, 'last');
  if (places === undefined && last === undefined) throw invalid('offset', 'expected offset, last or timeMs');
  const shareOf = (whole: number): number => Math.ceil(whole * Math.min(sharesMax / count, 1));
  const share = { recordsMax: shareOf(limits.recordsMax), bytesMax: shareOf(limits.bytesMax) };
  const parts = await eachPartition(log, request, async (call, partition): Promise<RecordsAnswer> => {
    const place = places?.[partition];
    const from = last === undefined ? place! : { last: shareOf(last) };
    const first = typeof place === 'object' && 'offset' in place ? place.offset : 0;
    if (last !== undefined && place !== undefined) await requireNotGoneBack(session, call, place);
    const {
      records,
      next,
      bytes: _,
      trimmedOffset: _trimmed,
      ...rest
    } = await readSome(session, call, { from }, share);
    const shown = records
      .filter(({ offset }) => offset >= first)
      .map((record) => ({ ...(partitioned && { partition }), ...shownRecord(record, share.bytesMax) }));
    return { records: shown, next: Math.max(next, first), ...rest };
  });
  return partitioned === undefined ? parts[0]! : { ...merged(parts, last), logId: partitioned.id };
}

/** For a read that skips its place. A trim may have removed the records there. */
async function requireNotGoneBack(session: Session, call: Call, from: ReadOptions['from']): Promise<void> {
  await readSome(session, call, { from }, { recordsMax: 1, bytesMax: 1 }).catch((error: unknown) => {
    const isOutOfRange = error instanceof ApiError && error.code === 'OFFSET_OUT_OF_RANGE';
    if (!isOutOfRange || error.metadata.problem === 'went-back') throw error;
  });
}

/** The oldest records of all partitions, or the `last` ones. */
function merged(parts: readonly RecordsAnswer[], last: number | undefined): RecordsAnswer {
  const all = inTimeOrder(parts.flatMap(({ records }) => records));
  const offsets = parts.map(({ next }) => next);
  let records: readonly ShownRecord[];
  if (last === undefined) {
    // What a partition has after its part may be older than the further records of the others.
    const borders = new Set(parts.filter(({ next, end }) => next < end).map((part) => part.records.at(-1)));
    const ordered = all.findIndex((record) => borders.has(record)) + 1 || all.length;
    records = all.splice(0, Math.min(ordered, limits.recordsMax));
    for (const { partition, offset } of all.reverse()) offsets[partition!] = offset;
  } else records = all.slice(Math.max(all.length - last, 0));
  const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);
  const lineage = parts.map((part) => part.lineage).join();
  const blockedBy = parts.find((part) => part.blockedBy !== undefined)?.blockedBy;
  return { records, offsets, lineage, blockedBy, next: sum(offsets), end: sum(parts.map(({ end }) => end)) };
}
