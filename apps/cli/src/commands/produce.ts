import type { Buffer } from 'node:buffer';
import { partitionName } from '@commitlog/api';
import type { Appended, InPartition } from '@commitlog/client';
import { nullHeader } from '@commitlog/record';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { CommandError, exitStatus } from '../errors.js';
import { formatNamed, type Invocation } from '../invocation.js';
import { type Header, header, listOf, nonEmpty } from '../kinds.js';
import { type LogClientOptions, type Target, withLogFlags, withTarget } from '../log-client.js';
import { requireGoing, unlessAborted } from '../pause.js';
import { Progress } from '../presentation/progress.js';
import { count, some } from '../presentation/quantity.js';
import { AppendedInput, type InputPosition, type InputReport } from '../records/appended-input.js';
import { delimiterOption } from '../records/delimiter.js';
import { inputOf, until, withReadErrors } from '../records/input.js';
import { InputDeletions } from '../records/input-deletions.js';
import { InputProducer } from '../records/input-producer.js';
import { PartitionedInput } from '../records/partitioned-input.js';
import { recordsIn } from '../records/records-in.js';
import type { Input } from '../world.js';

interface ProduceOptions extends LogClientOptions {
  readonly file?: string;
  readonly delimiter: Buffer;
  readonly format: 'value' | 'ndjson';
  readonly key?: string;
  readonly keyField?: string;
  readonly tombstone?: boolean;
  readonly header?: readonly Header[];
  readonly name?: string;
}

/**
 * How much longer than --deadline to wait for the acknowledgement of records that were sent. Most
 * elections end within this time, and the report then says exactly which records are in the log.
 */
const settle = '30s';
/** After how long the user is told what the command waits for. */
const silentMsMax = 5000;

export function produceCommand(parent: Command, invocation: Invocation): void {
  withLogFlags(parent.command('produce'))
    .description('append records from standard input, one per line, each exactly once and in order')
    .argument('[file]', 'read this file or pipe instead of standard input; - is standard input')
    .option('-f, --file <file>', 'the same as the argument')
    .addOption(delimiterOption('separator between records'))
    .addOption(
      new Option('--format <format>', 'value: the bytes of a line are the value; ndjson: JSON, as consume prints it')
        .choices(['value', 'ndjson'])
        .argParser(inputFormat)
        .default('value'),
    )
    .option('--key <text>', 'key of every record; in a partitioned log, it selects the partition')
    .addOption(
      new Option('--key-field <path>', 'each value is JSON, and this field is its key, such as customer.id')
        .argParser(nonEmpty)
        .conflicts('key'),
    )
    .addOption(
      new Option(
        '--tombstone',
        'read no input, and delete the --key from a compacted log, in each partition that has it',
      ).conflicts(['file', 'keyField', 'format']),
    )
    .option('--header <name=value>', 'header of every record; may be repeated', listOf(header))
    .option('--name <name>', 'producer name; an earlier producer with the same name is stopped')
    .addOption(
      new Option('--compression <codec>', 'lz4: send and store the records compressed, where that saves space')
        .choices(['none', 'lz4'])
        .default('none'),
    )
    .addHelpText(
      'after',
      `
Records are sent as they arrive. Ctrl-C ends the input and waits for the acknowledgements. After a failure, the command prints up to
which line the input is in the log, so that you can continue with the next line. A regular file is checked before the first record is sent.

With --output ndjson, each acknowledgement is a line { offset, term, timeMs }. For a partitioned log, it also has log and line.

Examples:
  echo hello | commitlog produce
  commitlog produce lines.txt
  commitlog produce orders.jsonl --log orders --key-field customer.id
  commitlog produce --log customers --key ada --tombstone
  tail -f app.log | commitlog produce --header host=$(hostname)
  find . -print0 | commitlog produce --delimiter '\\0'
  commitlog consume --output ndjson | commitlog produce --format ndjson --servers other:7654`,
    )
    .action(async (named: string | undefined, options: ProduceOptions) => {
      const { world } = invocation;
      if (named !== undefined && options.file !== undefined && named !== options.file) {
        throw new CommandError('usage', `two files are named, ${named} and ${options.file}: append them one by one`);
      }
      const file = named ?? options.file ?? '-';
      const input = options.tombstone ? tombstoneInput(named, options) : await openInput(file, invocation);
      if (input.isTerminal) world.err.write('Type one record per line. Ctrl-D ends the input.\n');
      await check(input, options, invocation);
      await withTarget(options, invocation, (target, signal) =>
        produce(target, { ...options, input }, signal, invocation),
      );
    });
}

async function openInput(file: string, { world, pathOf }: Invocation): Promise<Input> {
  return file === '-' ? withReadErrors(world.in, 'standard input') : await inputOf(pathOf(file), world);
}

/** An input with one empty value. @throws CommandError `usage` */
function tombstoneInput(file: string | undefined, { key, delimiter }: ProduceOptions): Input {
  if (key === undefined) throw new CommandError('usage', '--tombstone needs --key, the key to delete');
  if (file !== undefined) throw new CommandError('usage', `--tombstone reads no input, but the file ${file} is named`);
  return {
    isTerminal: false,
    async *chunks() {
      yield delimiter;
    },
  };
}

/**
 * Reads a regular file to its end, so that nothing is appended of one with a mistake.
 *
 * @throws CommandError for the first wrong record
 */
async function check(input: Input, options: ProduceOptions, { world }: Invocation): Promise<void> {
  const chunks = input.preview?.();
  if (chunks === undefined) return;
  const progress = new Progress(world.err, world.clock);
  const signal = world.interruption();
  try {
    let records = 0;
    for await (const group of recordsIn(until(chunks, signal), options)) {
      records += group.length;
      progress.show(() => `checked ${some(records, 'record')}`);
    }
  } finally {
    progress.end();
  }
  requireGoing(signal);
}

async function produce(
  target: Target,
  options: ProduceOptions & { readonly input: Input },
  signal: AbortSignal,
  invocation: Invocation,
): Promise<void> {
  const { world, format, print } = invocation;
  const { input, key, header: headers = [], name, tombstone = false } = options;
  const shared = { ...(key !== undefined && { key }), ...(headers.length > 0 && { headers }) };
  const progress = new Progress(world.err, world.clock);
  const producer = new InputProducer({ settle, ...(name !== undefined && { name }) }, target);
  const { partitioned } = producer;
  let hasKeyless = false;
  const appended: InputReport = partitioned
    ? new PartitionedInput(options.delimiter, () => hasKeyless || partitioned.hasGrown())
    : new AppendedInput(options.delimiter);
  const failure = new AbortController();
  const ended = AbortSignal.any([signal, failure.signal]);
  const warn = (message: string): void => {
    progress.end();
    world.err.write(`commitlog: warning: ${message}\n`);
  };
  const deletions = new InputDeletions({ tombstone, shared }, { target, producer, signal: ended, warn });
  const acknowledged = (place: Appended & Partial<InPartition>, { record, line }: Omit<InputPosition, 'log'>): void => {
    const at = { record, line, log: partitioned ? partitionName(target.name, place.partition!) : target.name };
    appended.acknowledged(place, at);
    if (format === 'ndjson') world.out.write(`${JSON.stringify(placeOf(place, partitioned ? at : {}))}\n`);
    progress.show(() => appended.summary);
  };
  const failed = (error: unknown, at: InputPosition): void => {
    appended.failed(error, at);
    failure.abort();
  };
  const report = (): void => {
    progress.end();
    const { text, details } = deletions.reportOf(appended);
    world.err.write(text);
    invocation.errorDetails = details;
  };
  try {
    // Stops earlier producers with the same name, also in partitions that get no record.
    if (name !== undefined && partitioned) await unlessAborted(partitioned.producer.open(), signal);
    const records = deletions.recordsOf(recordsIn(until(input.chunks(), ended), options, () => ended.aborted));
    let record = 0;
    for await (const { value, options: own, line, isTombstone = tombstone } of records) {
      const ownKey = key ?? own.key;
      hasKeyless ||= ownKey === undefined;
      await producer.ready();
      if (failure.signal.aborted) break;
      record += 1;
      const at = { record, line };
      // The headers of the command replace those of a line, but a tombstone stays one.
      const mark = isTombstone && (tombstone || headers.length > 0) && { headers: [...headers, { key: nullHeader }] };
      producer.append(value, { ...own, ...shared, ...mark }).then(
        (place) => acknowledged(place, at),
        (error: unknown) => failed(error, { ...at, log: logOf(target, ownKey) }),
      );
      // Wait for a slow reader of the acknowledgements, so that they do not fill the memory.
      if (format === 'ndjson') await world.out.drained();
    }
    await closed(producer, appended, invocation);
  } catch (error) {
    // The first error is the one to report.
    await closed(producer, appended, invocation).catch(() => {});
    report();
    throw error;
  }
  progress.end();
  print(resultOf(appended, deletions));
  if (!signal.aborted) return await unlessAborted(deletions.finish(), signal);
  report();
  invocation.status = exitStatus.interrupted;
}

function resultOf({ result, summary }: InputReport, { strayTombstones, isIncomplete }: InputDeletions) {
  const hasStrays = strayTombstones > 0;
  const strays = hasStrays ? `, and ${some(strayTombstones, 'tombstone')} where another partitioner had put a key` : '';
  const doubt = isIncomplete ? ', but deleted keys may stay in other partitions' : '';
  // With ndjson, each acknowledgement was printed already.
  return {
    json: { ...result, ...(hasStrays && { strayTombstones }), ...(isIncomplete && { keysMayStay: true }) },
    lines: [],
    text: `${summary}${strays}${doubt}\n`,
  };
}

/**
 * Waits until the outcome of every record is known. If no acknowledgement arrives for long, says
 * so and lets Ctrl-C end the wait.
 */
async function closed(producer: InputProducer, appended: InputReport, { world }: Invocation): Promise<void> {
  const signal = world.interruption();
  const stopWaiting = (): void => producer.abort(signal.reason);
  let { summary } = appended;
  const checkSilence = (): void => {
    if (appended.summary !== summary) {
      summary = appended.summary;
      timer = world.clock.after(silentMsMax, checkSilence);
      return;
    }
    // Not the report of a failure: the records that wait may be in the log already.
    const { appendedLines } = appended.lines;
    const after = appendedLines === 0 ? '' : ` after ${appended.unit} ${count(appendedLines)}`;
    world.err.write(`Waiting for the acknowledgement of the input${after}. Ctrl-C stops waiting.\n`);
    // If the signal was aborted before, the next Ctrl-C ends the process.
    signal.addEventListener('abort', stopWaiting, { once: true });
  };
  let timer = world.clock.after(silentMsMax, checkSilence);
  try {
    await producer.close();
  } finally {
    timer.cancel();
    signal.removeEventListener('abort', stopWaiting);
  }
}

/** The partition of a key, or else the whole log. */
function logOf({ name, partitioned }: Target, key: Uint8Array | string | undefined): string {
  return partitioned === undefined || key === undefined ? name : partitioned.partitionOf(key).name;
}

function placeOf({ offset, term, timeMs }: Appended, { log, line }: Partial<InputPosition>): object {
  return { log, line, offset, term, timeMs };
}

/** JSON always has one record per line. */
function inputFormat(text: string): ProduceOptions['format'] {
  if (text === 'value') return text;
  const format = formatNamed(text);
  if (format === 'ndjson' || format === 'json') return 'ndjson';
  throw new InvalidArgumentError('Allowed choices are value, ndjson.');
}
