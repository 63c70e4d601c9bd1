import { Buffer } from 'node:buffer';
import type { SearchAnswer } from '@commitlog/console';
import type { RecordView } from '@commitlog/record';
import { sleep } from '@commitlog/runtime';
import { LogScan } from './log-scan.js';
import { eachPartition, namedLog } from './named-log.js';
import { invalid, offsetsOf, placesOf } from './parameters.js';
import { inTimeOrder, isText, shownRecord, wholeRecord } from './record-forms.js';
import type { ConsoleRequest } from './request.js';

/** A request ends after the step that reaches one of these limits. */
const budget = { ms: 2000, readBytes: 128 * 1024 * 1024, foundBytes: 4 * 1024 * 1024 };
const textLengthMax = 1000;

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
 * Finds the records that contain the parameter `text`, between `offset` or `timeMs` and `before`.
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
  const count = log.logs.length;
  const matches = matcherOf(parameters.text ?? '');
  const [places, ends] = [placesOf(parameters, count), offsetsOf(parameters, 'before', count)];
  const parts = await eachPartition(log, request, async (call, partition) => {
    const options = { from: places?.[partition], before: ends?.[partition] };
    return { partition, scan: await LogScan.open(call, options, session), found: [] as Found[] };
  });
  const endMs = clock.monotonicMs() + budget.ms;
  const spent = { records: 0, readBytes: 0, foundBytes: 0 };
  const hasRoom = (): boolean => spent.records < recordsMax && spent.foundBytes < budget.foundBytes;
  // A partition that has had no turn in the previous request tends to have the most left.
  const waiting = parts.filter(({ scan }) => scan.remaining > 0).sort((a, b) => b.scan.remaining - a.scan.remaining);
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
    if (scan.remaining > 0) waiting.push(part);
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

/** Ignores case. Bytes that the page shows in hexadecimal are also found in that form. */
function matcherOf(text: string): (record: RecordView) => boolean {
  if (text.length > textLengthMax)
    throw invalid('text', `expected at most ${textLengthMax} characters, got ${text.length}`);
  if (text === '') return () => true;
  const wanted = text.toLowerCase();
  const binary = /^([\da-f]{2} ?)+$/.test(wanted) ? Buffer.from(wanted.replaceAll(' ', ''), 'hex') : undefined;
  const has = (bytes: Buffer | undefined): boolean => {
    if (bytes === undefined) return false;
    if (bytes.toString().toLowerCase().includes(wanted)) return true;
    return binary !== undefined && bytes.includes(binary) && !isText(bytes);
  };
  return (record) => has(record.key) || has(record.value) || record.headers.some(({ value }) => has(value));
}
