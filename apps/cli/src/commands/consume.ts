import { lettersNameOf, partitionName, sourceNameOf } from '@commitlog/api';
import { identify } from '@commitlog/backup/internal';
import type { Commitlog, LogHandle, ReadFrom } from '@commitlog/client';
import { untilAborted } from '@commitlog/runtime';
import { type Command, Option } from 'commander';
import { withConnection } from '../connection.js';
import { CommandError } from '../errors.js';
import { consumeGroup, type MemberOptions } from '../groups/consume-group.js';
import { matchingLogs } from '../groups/matching-logs.js';
import type { Invocation } from '../invocation.js';
import { integer, listOf, nonEmpty } from '../kinds.js';
import { type LogClientOptions, openTarget, type Target, withClient, withLogFlags } from '../log-client.js';
import { findPartitioned, partitionNames } from '../log-lists.js';
import { requireGoing } from '../pause.js';
import { delimiterOption } from '../records/delimiter.js';
import { type Matcher, matcherOf } from '../records/matcher.js';
import { type Place, place, readFrom } from '../records/place.js';
import { type PrintingOptions, printerOf, recordFormat } from '../records/record-printer.js';

interface ReadingOptions extends LogClientOptions, PrintingOptions {
  readonly follow?: boolean;
  readonly limit?: number;
  readonly linearizable?: boolean;
  readonly contains?: string;
  readonly fields?: string;
}

interface ConsumeOptions extends Omit<ReadingOptions, 'log'> {
  readonly log?: readonly string[];
  readonly group?: string;
  readonly from?: Place;
  readonly last?: number;
}

interface TailOptions extends ReadingOptions {
  readonly last: number;
}

type ReadingFrom = ReadingOptions & { readonly from: ReadFrom };

const footer = `
With --output ndjson, each record is a line { offset, term, timeMs, producerTimeMs, key, headers, value }. Bytes that are not valid UTF-8
are in valueBase64 and keyBase64, as base64. A tombstone has tombstone: true. With --json, the output is one object { records: […], nextOffset }.

For a partitioned log, each record also has log, the name of its partition, and --last counts in each partition.

Without --follow, a leader confirms the end of the log. If there is none, the command prints what it has read and exits with status 3.`;

export function consumeCommand(parent: Command, invocation: Invocation): void {
  withReading(withConnection(parent.command('consume')), 'value')
    .description('print records, by default all of them')
    .option(
      '--from <place>',
      'start, end, an offset, a time ("2026-01-31 12:00", local unless it ends with Z or +01:00), or a duration before now (15min)',
      place,
    )
    .option('--last <number>', 'start this number of records before the end, also with a filter', integer())
    .option(
      '--log <name>',
      "name of the log (default: default); with --group, also a pattern such as 'orders/*', and may be repeated",
      listOf(nonEmpty),
    )
    .option(
      '--group <name>',
      'join a consumer group, and continue after the last record that it has processed',
      nonEmpty,
    )
    .option('--contains <text>', 'only records whose key, value or header values contain this text, in any case')
    .option('--fields <conditions>', "only JSON values that meet conditions such as 'status = paid and total > 100'")
    .option('--no-follow', 'with --group: end when all records are processed')
    .addHelpText(
      'after',
      `${footer}

With --group, each log is printed by one worker of the group, so several shells can share the work. The cluster stores a cursor for each
log, and the next run continues there. --from applies to logs that the group has not read yet. The command waits for new records.

Examples:
  commitlog consume
  commitlog consume --last 10 --format line
  commitlog consume --from 15min --follow --contains error
  commitlog consume --log orders --fields 'customer.city = "New York"'
  commitlog consume --from 1000 --limit 10 --output ndjson
  commitlog consume --delimiter '\\0' | xargs -0 ls -d
  commitlog consume --group billing --log orders`,
    )
    .action(async ({ log: logs = ['default'], group, ...options }: ConsumeOptions) => {
      if (options.from !== undefined && options.last !== undefined) {
        throw new CommandError('usage', '--from and --last contradict each other: leave one of them out');
      }
      const where = readFrom(options.from ?? 'start', invocation.world.clock.wallMs());
      if (group !== undefined) return await consumeAsMember({ ...options, group, logs, from: where }, invocation);
      const [log, other] = logs;
      if (other !== undefined || options.follow === false) {
        const flag = other === undefined ? '--no-follow' : 'more than one --log';
        throw new CommandError('usage', `${flag} needs --group`);
      }
      const from = options.last === undefined ? where : { last: options.last };
      await consume({ ...options, log: log!, from }, invocation);
    });
}

export function tailCommand(parent: Command, invocation: Invocation): void {
  withReading(withLogFlags(parent.command('tail', { hidden: true })), 'line')
    .description('print the last records in a readable form')
    .option('-n, --last <number>', 'number of records to print', integer(), 10)
    .addHelpText('after', `${footer}\n\nExamples:\n  commitlog tail\n  commitlog tail -n 100 --follow`)
    .action((options: TailOptions) => consume({ ...options, from: { last: options.last } }, invocation));
}

function withReading(command: Command, format: ReadingOptions['format']): Command {
  return command
    .option('-f, --follow', 'wait for new records, until Ctrl-C')
    .option('--limit <number>', 'maximum number of records to print', integer())
    .option('--linearizable', 'include every record acknowledged before this command; needs a leader to start')
    .option('--zone <name>', 'read from a replica in this zone while it is in sync', nonEmpty)
    .addOption(
      new Option(
        '--format <format>',
        'value: the bytes of each value and a delimiter; line: offset, time, key and value as readable text',
      )
        .choices(['value', 'line'])
        .argParser(recordFormat)
        .default(format),
    )
    .addOption(delimiterOption('text after each value'));
}

/** @throws CommandError `usage` for options that a group does not have */
async function consumeAsMember(
  options: Omit<ConsumeOptions, 'log' | 'from' | 'group'> & Pick<MemberOptions, 'group' | 'logs'> & { from: ReadFrom },
  invocation: Invocation,
): Promise<void> {
  // With a filter, the group would count the other records as processed.
  const wrong = (['last', 'linearizable', 'contains', 'fields'] as const).find((flag) => options[flag] !== undefined);
  if (wrong) throw new CommandError('usage', `--${wrong} and --group contradict each other: leave one of them out`);
  const { from, follow = true, limit = Number.POSITIVE_INFINITY, ...others } = options;
  const settings = { ...others, follow, limit, from: from as MemberOptions['from'] };
  await withClient(options, invocation, async (client, signal) => {
    await untilAborted(refuseSharedOffset(client, settings), signal);
    await consumeGroup(client, settings, signal, invocation);
  });
}

/**
 * The group would skip that number of records in each log, and store the cursors.
 *
 * @throws CommandError `usage`
 */
async function refuseSharedOffset(client: Commitlog, { from, logs }: MemberOptions): Promise<void> {
  if (typeof from !== 'object' || !('offset' in from) || from.offset === 0) return;
  const matching = await matchingLogs(client, logs);
  if (matching.length <= 1) return;
  const message = `--log matches ${matching.length} logs, and each log has its own offsets: give --from a time, or --log one log, such as "${matching[0]}"`;
  throw new CommandError('usage', message);
}

function consume(options: ReadingFrom, invocation: Invocation): Promise<void> {
  const matches = matcherOf(options);
  return withClient(options, invocation, async (client, signal) => {
    const target = await openTarget(client, options.log, signal);
    const parts = await partsOf(target, signal);
    if (parts !== undefined) refuseOffset(options.from, parts);
    await print(target.log, { ...options, matches, isOneLog: parts === undefined }, signal, invocation);
  });
}

/** The partitions or dead-letter logs that a name stands for; `undefined` for a plain log. */
async function partsOf(
  { client, log, partitioned }: Target,
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  if (partitioned !== undefined) return partitioned.partitions.map(({ name }) => name);
  const sourceName = sourceNameOf(log.name);
  if (sourceName === undefined || !(await identify(log, signal)).isPartitioned) return undefined;
  const source = await untilAborted(findPartitioned(client.logs, sourceName), signal);
  return source && partitionNames(source).map(lettersNameOf);
}

/** @throws CommandError `usage` */
function refuseOffset(from: ReadFrom, logs: readonly string[]): void {
  if (typeof from !== 'object' || !('offset' in from)) return;
  const names = `"${logs[0]}" to "${logs.at(-1)}"`;
  throw new CommandError('usage', `each partition has its own offsets: give --from a time, or --log one of ${names}`);
}

async function print(
  log: LogHandle,
  options: ReadingFrom & { readonly isOneLog: boolean; readonly matches: Matcher | undefined },
  interruption: AbortSignal,
  { world: { out }, format }: Invocation,
): Promise<void> {
  const { from, follow = false, limit = Number.POSITIVE_INFINITY, linearizable = false, isOneLog, matches } = options;
  const reading = log.read({
    from,
    follow: follow && limit > 0,
    signal: AbortSignal.any([interruption, out.closed]),
    // The batches of several logs take no limit, and a filter needs more records than it prints.
    ...(isOneLog && (matches === undefined || limit === 0) && { limit }),
    ...(linearizable && { consistency: 'linearizable' }),
  });
  const printed = await printerOf(format, options, out);
  out.write(printed.head);
  let left = limit;
  /** The offset after the record that has reached the limit. */
  let stopOffset: number | undefined;
  try {
    if (limit === 0 && !isOneLog) return;
    for await (const { records, partition, log: letterLog } of reading.batches()) {
      const shown = (matches ? records.filter(matches) : records).slice(0, left);
      left -= shown.length;
      if (matches && left === 0 && shown.length > 0) stopOffset = shown.at(-1)!.offset + 1;
      out.write(printed.records(shown, letterLog ?? (isOneLog ? undefined : partitionName(log.name, partition!))));
      await out.drained();
      if (left === 0 || out.isClosed) break;
    }
  } catch (error) {
    if (out.isClosed) return;
    requireGoing(interruption);
    throw error;
  } finally {
    // Complete the JSON, also after an error.
    if (!out.isClosed) out.write(printed.tail(isOneLog ? (stopOffset ?? reading.nextOffset) : undefined));
  }
}
