import { type adminV1, blockingText, decodeBlocking, offsetOutOfRange, sumArchives, trimBlocked } from '@commitlog/api';
import { mapAtOnce } from '@commitlog/runtime';
import { sizeText } from '@commitlog/runtime/internal';
import type { Command } from 'commander';
import type { Admin } from '../cluster/admin.js';
import { confirmName } from '../confirmation.js';
import { type ConnectionOptions, withConnection } from '../connection.js';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { integer, nonEmpty } from '../kinds.js';
import { withRequests } from '../log-client.js';
import { findPartitioned, mayBePartitioned, partitionNames } from '../log-lists.js';
import { awaitChange } from '../pause.js';
import { facts } from '../presentation/facts.js';
import { count, moment, range, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';
import { withAdmin, withAdminChange } from './cluster.js';

interface LogOptions extends ConnectionOptions {
  readonly log?: string;
}

interface TrimOptions extends LogOptions {
  readonly before: number;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

type Info = ReturnType<typeof shown>;

/** Number of partitions that are asked at a time. */
const askedMax = 32;

export function logInfoCommand(parent: Command, invocation: Invocation): void {
  withConnection(parent.command('info'))
    .description('print the offsets, times and size of a log; the size is the one on the node that answers')
    .argument('[name]', 'name of the log (default: default)', nonEmpty)
    .option('--log <name>', 'the same as the argument', nonEmpty)
    .action((name: string | undefined, options: LogOptions) =>
      withAdmin({ ...options, isForLog: true }, invocation, async (admin) => {
        const log = logOf(name, options);
        try {
          printInfo(shown(await infoOf(admin, log)), invocation);
        } catch (error) {
          if (!mayBePartitioned(error)) throw error;
          await withRequests(options, invocation, async ({ logs }) => {
            const partitioned = await findPartitioned(logs, log);
            if (partitioned === undefined) throw error;
            const infos = await mapAtOnce(partitionNames(partitioned), askedMax, (each) => infoOf(admin, each));
            printPartitions(log, infos.map(shown), invocation);
          });
        }
      }),
    );
}

function printInfo(info: Info, invocation: Invocation): void {
  const { start, end, records } = info;
  const told = facts([
    ['log', info.log],
    [
      'records',
      records === 0
        ? `none; the next offset is ${count(end)}`
        : `${atMost(info)}${count(records)}, ${offsetsText(start, end)}`,
    ],
    ...(info.blockedBy
      ? [['stable end', `${count(info.blockedBy.firstOffset)}: ${blockingText(info.blockedBy)}`] as const]
      : []),
    ['appended', appendedText(info)],
    ['batches', `committed up to index ${count(info.commitIndex)}, from ${count(info.startIndex)} on`],
    ['on disk', onDiskText(info)],
    ...archiveFacts(info),
    ['producers', count(info.producers)],
  ]);
  invocation.print({ json: info, text: told });
}

function offsetsText(start: number, end: number): string {
  return `${end - start === 1 ? 'offset' : 'offsets'} ${range(start, end - 1)}`;
}

/** A small log has no segments, because it shares those of its carrier. */
function onDiskText({ bytes, segments }: Info): string {
  return segments === 0 ? sizeText(bytes) : `${sizeText(bytes)} in ${some(segments, 'segment')}`;
}

function appendedText({ firstAppend, lastAppend, records, archive }: Info): string {
  if (firstAppend !== null) return `${firstAppend} to ${lastAppend ?? 'now'}`;
  // The first time is in the bucket, which has not answered.
  return archive && records > 0 ? `until ${lastAppend ?? 'now'}` : 'never';
}

function archiveFacts({ start, archive }: Info): readonly (readonly [string, string])[] {
  if (archive === undefined) return [];
  const { bytes, end, backlogBytes, problem } = archive;
  return [
    ['archived', end > start ? `${sizeText(bytes)}, ${offsetsText(start, end)}` : 'nothing'],
    ['backlog', backlogBytes > 0 ? `${sizeText(backlogBytes)} to archive` : 'none'],
    ...(problem === undefined ? [] : [['problem', problem] as const]),
  ];
}

/** Of a compacted log, only the number of offsets is known. */
function atMost({ isCompacted }: { readonly isCompacted?: boolean | undefined }): string {
  return isCompacted ? 'at most ' : '';
}

function printPartitions(log: string, partitions: readonly Info[], { print }: Invocation): void {
  const records = partitions.reduce((sum, each) => sum + each.records, 0);
  const bytes = partitions.reduce((sum, each) => sum + each.bytes, 0);
  const archives = partitions.flatMap((each) => each.archive ?? []);
  const archive = archives.length === 0 ? undefined : sumArchives(archives);
  const numbers = ['records', 'start', 'end', 'on disk', ...(archive ? ['archived', 'backlog'] : [])].map(numeric);
  const rows = partitions.map((each) => [
    each.log,
    ...[each.records, each.start, each.end].map(count),
    sizeText(each.bytes),
    ...(archive ? [sizeText(each.archive?.bytes ?? 0), sizeText(each.archive?.backlogBytes ?? 0)] : []),
    each.lastAppend ?? 'never',
  ]);
  const isCompacted = partitions.some((each) => each.isCompacted);
  const sentence = `"${log}" has ${atMost({ isCompacted })}${some(records, 'record')} in ${some(partitions.length, 'partition')}, ${sizeText(bytes)} on disk`;
  const archived = archive ? ` and ${sizeText(archive.bytes)} archived` : '';
  const failing = partitions.find((each) => each.archive?.problem !== undefined);
  const problem = failing ? `\nThe archive of ${failing.log} has a problem: ${failing.archive!.problem}` : '';
  const blocked = partitions.map((each) => (each.blockedBy ? `\nIn ${each.log}, ${blockingText(each.blockedBy)}` : ''));
  const text = `${sentence}${archived}${problem}${blocked.join('')}\n\n${table(['partition', ...numbers, 'last append'], rows)}`;
  print({ json: { log, records, bytes, ...(archive && { archive }), partitions }, lines: partitions, text });
}

export function logTrimCommand(parent: Command, invocation: Invocation): void {
  withConnection(parent.command('trim'))
    .description('delete the oldest records of a log, on every replica')
    .argument('[name]', 'name of the log (default: default)', nonEmpty)
    .requiredOption('--before <offset>', 'offset of the first record to keep', integer())
    .option('--log <name>', 'the same as the argument', nonEmpty)
    .option('--dry-run', 'only print what would be deleted')
    .option('-y, --yes', 'trim a compacted log without asking')
    .addHelpText(
      'after',
      '\nRecords that were appended together are removed together, so a few earlier ones may stay.\n\nExample:\n  commitlog log trim --before 1000000 --dry-run',
    )
    .action((name: string | undefined, options: TrimOptions) => trim(logOf(name, options), options, invocation));
}

async function trim(log: string, options: TrimOptions, invocation: Invocation): Promise<void> {
  const { before, dryRun = false, yes = false } = options;
  const { world, print } = invocation;
  // Each call has the whole deadline, because the question between them may take long.
  const connection = { ...options, isForLog: true };
  const { logId, startOffset, endOffset, isCompacted, blockedBy } = await withAdmin(connection, invocation, (admin) => {
    const info = admin.leader((client, timeoutMs) => client.getLogInfo({ log }, { timeoutMs }));
    return awaitChange(info, world.interruption(), 'nothing was trimmed');
  });
  const startBefore = Number(startOffset);
  if (isCompacted && before > startBefore && !yes) {
    world.err.write(
      `"${log}" is compacted, so this trim deletes each live key whose newest record is before offset ${count(before)}. To free space and keep all keys: commitlog log compact ${log}\n`,
    );
    if (!dryRun) await awaitChange(confirmName(log, 'log', world, 'trim'), world.interruption(), 'nothing was trimmed');
  }
  if (dryRun) {
    // The same errors as the leader returns.
    if (before > endOffset) throw offsetOutOfRange(before, { start: startBefore, end: Number(endOffset) });
    if (blockedBy && before > blockedBy.firstOffset) throw trimBlocked(before, startBefore, decodeBlocking(blockedBy));
    const gone = Math.max(before - startBefore, 0);
    const text =
      gone === 0
        ? `nothing would be deleted: the log starts at offset ${count(startBefore)}\n`
        : `up to ${some(gone, 'record')} would be deleted, offsets ${range(startBefore, before - 1)}; batches are only deleted whole\n`;
    return print({ json: { log, isDryRun: true, startBefore, start: startBefore, wouldRemove: gone }, text });
  }
  // With the id, a late request cannot trim a new log with the same name.
  const request = { log, logId, beforeOffset: BigInt(before) };
  const answer = await withAdminChange(connection, invocation, (admin) =>
    admin.leader((client, timeoutMs) => client.trimLog(request, { timeoutMs })),
  );
  const start = Number(answer.startOffset);
  const removed = Math.max(start - startBefore, 0);
  const text = `deleted ${atMost({ isCompacted })}${some(removed, 'record')}: the log now starts at offset ${count(start)}\n`;
  print({ json: { log, isDryRun: false, startBefore, start, removed }, text });
}

/** @throws CommandError `usage` if argument and option name different logs */
function logOf(name: string | undefined, { log }: LogOptions): string {
  if (name === undefined || log === undefined || name === log) return name ?? log ?? 'default';
  throw new CommandError('usage', `two logs are named, ${name} and ${log}: leave one of them out`);
}

function infoOf(admin: Admin, log: string): Promise<adminV1.GetLogInfoResponse> {
  return admin.anyone((client, timeoutMs) => client.getLogInfo({ log }, { timeoutMs }));
}

function shown(info: adminV1.GetLogInfoResponse) {
  const { log, startOffset, endOffset, startIndex, commitIndex, lastIndex, bytes, segments, producers } = info;
  const momentOf = (ms: bigint | undefined): string | null => (ms === undefined ? null : moment(Number(ms)));
  return {
    log,
    start: Number(startOffset),
    end: Number(endOffset),
    ...(info.blockedBy && { stableEnd: Number(info.blockedBy.firstOffset), blockedBy: decodeBlocking(info.blockedBy) }),
    records: Number(endOffset - startOffset),
    ...(info.isCompacted && { isCompacted: true }),
    startIndex: Number(startIndex),
    commitIndex: Number(commitIndex),
    lastIndex: Number(lastIndex),
    bytes: Number(bytes),
    ...(info.archivedBytes !== undefined && {
      archive: {
        bytes: Number(info.archivedBytes),
        end: Number(info.localStartOffset),
        backlogBytes: Number(info.archiveBacklogBytes ?? 0),
        problem: info.archiveProblem,
      },
    }),
    segments,
    producers,
    firstAppend: momentOf(info.firstAppendTimeMs),
    lastAppend: momentOf(info.lastAppendTimeMs),
  };
}
