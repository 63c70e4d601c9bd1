import type { LogRecord, PartitionedLog, PartitionedReadOptions, ReadFrom } from '@commitlog/client';
import { type Command, Option } from 'commander';
import { withConnection } from '../connection.js';
import { CommandError } from '../errors.js';
import { consumeGroup, type MemberOptions } from '../groups/consume-group.js';
import type { Invocation } from '../invocation.js';
import { integer, listOf, nonEmpty } from '../kinds.js';
import {
  isPartitioned,
  type LogClientOptions,
  type Target,
  withClient,
  withLogFlags,
  withTarget,
} from '../log-client.js';
import { requireGoing } from '../pause.js';
import { delimiterOption } from '../records/delimiter.js';
import { type Place, place, readFrom } from '../records/place.js';
import { type PrintingOptions, printerOf, recordFormat } from '../records/record-printer.js';

interface ReadingOptions extends LogClientOptions, PrintingOptions {
  readonly follow?: boolean;
  readonly limit?: number;
  readonly linearizable?: boolean;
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

/** A read whose batches name their log if there are several. */
interface NamedBatches {
  batches(): AsyncIterable<{ readonly records: readonly LogRecord<Uint8Array>[]; readonly log?: string }>;
  readonly nextOffset?: number | undefined;
}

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
    .option('--last <number>', 'start this number of records before the end', integer())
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
    .option('--no-follow', 'with --group: end when all records are processed')
    .addHelpText(
      'after',
      `${footer}

With --group, each log is printed by one member of the group, so several shells can share the work. The cluster stores how far each log
was printed, and the next run continues there. --from applies to logs that the group has not read yet. The command waits for new records.

Examples:
  commitlog consume
  commitlog consume --from 15min --follow | grep error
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
      await withTarget({ ...options, log: log! }, invocation, (client, signal) =>
        consume(client, { ...options, log: log!, from }, signal, invocation),
      );
    });
}

export function tailCommand(parent: Command, invocation: Invocation): void {
  withReading(withLogFlags(parent.command('tail')), 'line')
    .description('print the last records in a readable form')
    .option('-n, --last <number>', 'number of records to print', integer(), 10)
    .addHelpText('after', `${footer}\n\nExamples:\n  commitlog tail\n  commitlog tail -n 100 --follow`)
    .action((options: TailOptions) =>
      withTarget(options, invocation, (log, signal) =>
        consume(log, { ...options, from: { last: options.last } }, signal, invocation),
      ),
    );
}

function withReading(command: Command, format: ReadingOptions['format']): Command {
  return command
    .option('-f, --follow', 'wait for new records, until Ctrl-C')
    .option('--limit <number>', 'maximum number of records to print', integer())
    .option('--linearizable', 'include every record acknowledged before this command; needs a leader to start')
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
  const wrong = options.last === undefined ? options.linearizable && '--linearizable' : '--last';
  if (wrong) throw new CommandError('usage', `${wrong} and --group contradict each other: leave one of them out`);
  const { from, follow = true, limit = Number.POSITIVE_INFINITY, ...others } = options;
  const settings = { ...others, follow, limit, from: from as MemberOptions['from'] };
  await withClient(options, invocation, (client, signal) => consumeGroup(client, settings, signal, invocation));
}

async function consume(
  target: Target,
  { from, follow = false, limit, linearizable = false, ...options }: ReadingOptions & { readonly from: ReadFrom },
  interruption: AbortSignal,
  { world, format }: Invocation,
): Promise<void> {
  const { out } = world;
  const signal = AbortSignal.any([interruption, out.closed]);
  const consistency = linearizable ? { consistency: 'linearizable' as const } : {};
  if (isPartitioned(target) && typeof from === 'object' && 'offset' in from) {
    const names = `"${target.partitions[0]!.name}" to "${target.partitions.at(-1)!.name}"`;
    throw new CommandError('usage', `each partition has its own offsets: give --from a time, or --log one of ${names}`);
  }
  const wanted = { follow, signal, ...consistency, ...(limit !== undefined && { limit }) };
  const reading: NamedBatches = isPartitioned(target)
    ? readPartitions(target, { ...wanted, from } as PartitionedReadOptions)
    : target.read({ ...wanted, from });
  const printed = await printerOf(format, options, out);
  out.write(printed.head);
  try {
    for await (const batch of reading.batches()) {
      out.write(printed.records(batch.records, batch.log));
      await out.drained();
      if (out.isClosed) return;
    }
  } catch (error) {
    if (out.isClosed) return;
    // Complete the JSON, also after an error.
    out.write(printed.tail(reading.nextOffset));
    requireGoing(interruption);
    throw error;
  }
  out.write(printed.tail(reading.nextOffset));
}

function readPartitions(
  log: PartitionedLog<Uint8Array>,
  { limit = Number.POSITIVE_INFINITY, ...options }: PartitionedReadOptions,
): NamedBatches {
  return {
    async *batches() {
      if (limit === 0) return;
      let left = limit;
      for await (const { records, partition } of log.read(options).batches()) {
        yield { records: records.slice(0, left), log: log.partitions[partition]!.name };
        left -= records.length;
        if (left <= 0) return;
      }
    },
  };
}
