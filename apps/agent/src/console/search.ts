import type { SearchAnswer } from '@commitlog/console';
import type { RecordView } from '@commitlog/record';
import { recordFilter, sleep } from '@commitlog/runtime';
import { LogScan } from './log-scan.js';
import { eachPartition, namedLog } from './named-log.js';
import { offsetsOf, placesOf } from './parameters.js';
import { inTimeOrder, shownRecord, wholeRecord } from './record-forms.js';
import type { ConsoleRequest } from './request.js';

/** A request ends after the step that reaches one of these limits. */
export const budget: Readonly<Record<'ms' | 'readBytes' | 'foundBytes', number>> = {
  ms: 2000,
  readBytes: 128 * 1024 * 1024,
  foundBytes: 4 * 1024 * 1024,
};

interface Purpose<Found> {
  readonly recordsMax: number;
  /** Whether each partition gets a share of `recordsMax`. That takes more reads. */
  readonly isShared: boolean;
  readonly formOf: (record: RecordView) => Found;
}

/** Finds records for the page. */
export async function searchOf(request: ConsoleRequest): Promise<SearchAnswer> {
  const answer = await request.searches.run(() =>
    search(request, { recordsMax: 100, isShared: true, formOf: shownRecord }),
  );
  return { ...answer, records: inTimeOrder(answer.records) };
}

/** Finds records for a file. */
export function downloadOf(request: ConsoleRequest): Promise<SearchAnswer<object>> {
  return request.searches.run(() => search(request, { recordsMax: 10_000, isShared: false, formOf: wholeRecord }));
}

/**
 * Finds the records that match `text` and `fields`, between `offset` or `timeMs` and `before`.
 * Without a beginning, it goes back from the end. The partitions take turns.
 *
 * @throws ApiError
 */
async function search<Found extends object>(
  request: ConsoleRequest,
  { recordsMax, isShared, formOf }: Purpose<Found>,
): Promise<SearchAnswer<Found>> {
  const { parameters, context, session, clock } = request;
  context.signal.throwIfAborted();
  const log = await namedLog(request, 'consume');
  const matches = recordFilter(parameters);
  const [places, ends] = [placesOf(parameters, log), offsetsOf(parameters, 'before', log)];
  const parts = await eachPartition(log, request, async (call, partition) => {
    const entry = await session.names.entryOf(log.logs[partition]!, log.partitioned);
    // A fork begins with the records of another log.
    const mayBeArchived = (entry?.log.settings.archive ?? entry?.log.stream?.fork) !== undefined;
    const options = { from: places?.[partition], before: ends?.[partition], mayBeArchived };
    return { partition, scan: await LogScan.open(call, options, session), found: [] as Found[] };
  });
  const endMs = clock.monotonicMs() + budget.ms;
  const spent = { records: 0, readBytes: 0, foundBytes: 0 };
  const hasRoom = (): boolean => spent.records < recordsMax && spent.foundBytes < budget.foundBytes;
  // Keys move to partitions with higher numbers. One after the other, a file has each key in order.
  const takesTurns = isShared || log.partitioned?.earlierCounts === undefined;
  const waiting = parts.filter(({ scan }) => scan.remaining > 0);
  // A partition that has had no turn in the previous request tends to have the most left.
  if (takesTurns) waiting.sort((a, b) => b.scan.remaining - a.scan.remaining);
  for (let part = waiting.shift(); part !== undefined; part = waiting.shift()) {
    const { scan, partition, found } = part;
    const shareEnd = isShared ? spent.records + recordsMax / (waiting.length + 1) : recordsMax;
    spent.readBytes += await scan.step((record) => {
      if (!matches(record)) return true;
      const form = { ...(log.partitioned && { partition }), ...formOf(record) };
      found.push(form);
      spent.records += 1;
      spent.foundBytes += JSON.stringify(form).length;
      return hasRoom() && spent.records < shareEnd;
    });
    if (scan.remaining > 0) waiting.splice(takesTurns ? waiting.length : 0, 0, part);
    if (!hasRoom() || spent.readBytes >= budget.readBytes || clock.monotonicMs() >= endMs) break;
    // Reads from memory never wait, and would hold up appends.
    await sleep(0, clock);
    context.signal.throwIfAborted();
  }
  const logId = log.partitioned?.id ?? parts[0]!.scan.call.logId;
  return {
    records: parts.flatMap(({ found }) => (places === undefined ? found.reverse() : found)),
    ranges: parts.map(({ scan }) => scan.range),
    lineage: parts.map(({ scan }) => scan.lineage).join(),
    ...(logId !== undefined && { logId }),
  };
}
