import type { Buffer } from 'node:buffer';
import type { Appended, Commitlog, Producer } from '@commitlog/client';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { CommandError, exitStatus } from '../errors.js';
import { formatNamed, type Invocation } from '../invocation.js';
import { listOf } from '../kinds.js';
import { type LogClientOptions, withLog, withLogFlags } from '../log-client.js';
import { requireGoing } from '../pause.js';
import { Progress } from '../presentation/progress.js';
import { some } from '../presentation/quantity.js';
import { AppendedInput, type InputPosition } from '../records/appended-input.js';
import { delimiterOption } from '../records/delimiter.js';
import { inputOf, until, withReadErrors } from '../records/input.js';
import { recordsIn } from '../records/records-in.js';
import type { Input } from '../world.js';

interface ProduceOptions extends LogClientOptions {
  readonly file?: string;
  readonly delimiter: Buffer;
  readonly format: 'value' | 'ndjson';
  readonly key?: string;
  readonly header?: readonly Header[];
  readonly name?: string;
}

interface Header {
  readonly key: string;
  readonly value: string;
}

/**
 * How much longer than --deadline to wait for the acknowledgement of records that were sent. Most
 * elections end within this time, and the report then says exactly which records are in the log.
 */
const settleMs = 30_000;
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
    .option('--key <text>', 'key of every record')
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

With --output ndjson, each acknowledgement is a line { offset, term, timeMs }.

Examples:
  echo hello | commitlog produce
  commitlog produce lines.txt
  tail -f app.log | commitlog produce --header host=$(hostname)
  find . -print0 | commitlog produce --delimiter '\\0'
  commitlog consume --output ndjson | commitlog produce --format ndjson --servers other:7654`,
    )
    .action(async (named: string | undefined, options: ProduceOptions) => {
      const { world, pathOf } = invocation;
      if (named !== undefined && options.file !== undefined && named !== options.file) {
        throw new CommandError('usage', `two files are named, ${named} and ${options.file}: append them one by one`);
      }
      const file = named ?? options.file ?? '-';
      const input = file === '-' ? withReadErrors(world.in, 'standard input') : await inputOf(pathOf(file), world);
      if (input.isTerminal) world.err.write('Type one record per line. Ctrl-D ends the input.\n');
      await check(input, options, invocation);
      await withLog(options, invocation, (log, signal) => produce(log, { ...options, input }, signal, invocation));
    });
}

/**
 * Reads a regular file to its end, so that nothing is appended of one with a mistake. @throws
 * CommandError for the first wrong record
 */
async function check(input: Input, options: ProduceOptions, { world }: Invocation): Promise<void> {
  const chunks = input.preview?.();
  if (chunks === undefined) return;
  const progress = new Progress(world.err, world.clock);
  const signal = world.interruption();
  try {
    let records = 0;
    for await (const _ of recordsIn(until(chunks, signal), options)) {
      records += 1;
      progress.show(() => `checked ${some(records, 'record')}`);
    }
  } finally {
    progress.end();
  }
  requireGoing(signal);
}

async function produce(
  log: Commitlog,
  options: ProduceOptions & { readonly input: Input },
  signal: AbortSignal,
  invocation: Invocation,
): Promise<void> {
  const { world, format, print } = invocation;
  const { input, key, header: headers = [], name } = options;
  const shared = { ...(key !== undefined && { key }), ...(headers.length > 0 && { headers }) };
  const progress = new Progress(world.err, world.clock);
  const appended = new AppendedInput(options.delimiter);
  const failure = new AbortController();
  const ended = AbortSignal.any([signal, failure.signal]);
  const producer = log.producer({ settleMs, ...(name !== undefined && { name }) });
  const acknowledged = (place: Appended, at: InputPosition): void => {
    appended.acknowledged(place, at);
    if (format === 'ndjson') world.out.write(`${JSON.stringify(placeOf(place))}\n`);
    progress.show(() => appended.summary);
  };
  const failed = (error: unknown, at: InputPosition): void => {
    appended.failed(error, at);
    failure.abort();
  };
  const report = (): void => {
    progress.end();
    world.err.write(appended.report);
    invocation.errorDetails = appended.lines;
  };
  try {
    const records = recordsIn(until(input.chunks(), ended), options, () => ended.aborted);
    let record = 0;
    for await (const { value, options: own, line } of records) {
      await producer.ready;
      record += 1;
      const at = { record, line };
      producer.append(value, { ...own, ...shared }).then(
        (place) => acknowledged(place, at),
        (error: unknown) => failed(error, at),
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
  const { records, first, last } = appended;
  const json = { records, firstOffset: first?.offset ?? null, lastOffset: last?.offset ?? null };
  // With ndjson, each acknowledgement was printed already.
  print({ json, lines: [], text: `${appended.summary}\n` });
  if (!signal.aborted) return;
  report();
  invocation.status = exitStatus.interrupted;
}

/**
 * Waits until the outcome of every record is known. If that takes long, says so and lets Ctrl-C end
 * it.
 */
async function closed(producer: Producer<Uint8Array>, appended: AppendedInput, { world }: Invocation): Promise<void> {
  const signal = world.interruption();
  const stopWaiting = (): void => void producer.writable.abort(signal.reason).catch(() => {});
  const timer = world.clock.after(silentMsMax, () => {
    world.err.write(`${appended.report}Waiting for the acknowledgement of later records. Ctrl-C stops waiting.\n`);
    // If the signal was aborted before, the next Ctrl-C ends the process.
    signal.addEventListener('abort', stopWaiting, { once: true });
  });
  try {
    await producer.close();
  } finally {
    timer.cancel();
    signal.removeEventListener('abort', stopWaiting);
  }
}

function placeOf({ offset, term, timeMs }: Appended): object {
  return { offset, term, timeMs };
}

function header(text: string): Header {
  const at = text.indexOf('=');
  if (at < 1) throw new InvalidArgumentError('Expected name=value.');
  return { key: text.slice(0, at), value: text.slice(at + 1) };
}

/** JSON always has one record per line. */
function inputFormat(text: string): ProduceOptions['format'] {
  if (text === 'value') return text;
  const format = formatNamed(text);
  if (format === 'ndjson' || format === 'json') return 'ndjson';
  throw new InvalidArgumentError('Allowed choices are value, ndjson.');
}
