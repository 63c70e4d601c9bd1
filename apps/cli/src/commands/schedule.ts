import { Buffer } from 'node:buffer';
import type { Commitlog, ScheduleEntry } from '@commitlog/client';
import { bufferOf, hasErrorCode, isWithoutUnit } from '@commitlog/runtime';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { durationOrZero, type Header, header, integer, limit, listOf, nonEmpty } from '../kinds.js';
import { type LogClientOptions, withChange, withLogFlags, withRequests } from '../log-client.js';
import { requireGoing } from '../pause.js';
import { visible } from '../presentation/invisible.js';
import { pendingText } from '../presentation/log-descriptions.js';
import { count, delay } from '../presentation/quantity.js';
import { table } from '../presentation/table.js';
import { delimiterOption } from '../records/delimiter.js';
import { until, withReadErrors } from '../records/input.js';
import { contentJson } from '../records/record-json.js';
import { recordsIn } from '../records/records-in.js';
import { summaryOf } from './schedule-summary.js';

interface SetOptions extends LogClientOptions {
  readonly id?: string;
  /** In ms. */
  readonly after?: number;
  readonly at?: string;
  readonly cron?: string;
  readonly timeZone?: string;
  readonly key?: string;
  readonly header?: readonly Header[];
  readonly delimiter: Buffer;
}

interface ListOptions extends LogClientOptions {
  readonly id?: string;
  readonly limit: number;
}

type Entry = ScheduleEntry<Uint8Array>;

/** A table shows this many characters of a key or a value. */
const cellCharactersMax = 60;

const setHelp = `
Give one of --after, --at and --cron. A time in the past delivers the record at once. A cron needs an id, and the permission admin.

Examples:
  commitlog schedule set --log reminders --id remind-42 --after 24h 'call Ada'
  echo '{"order":7}' | commitlog schedule set --log orders --at 2030-01-31T09:00+01:00 --key ada
  commitlog schedule set --log reports --id nightly --cron '0 3 * * *' --time-zone Europe/Oslo run`;

/** Commands for the records that are appended to a log at a later time. */
export function scheduleCommands(parent: Command, invocation: Invocation): void {
  const schedule = parent
    .command('schedule')
    .helpCommand(false)
    .description('append records at a later time or by a cron expression; list and cancel them');
  withLogFlags(schedule.command('set'))
    .description('append a record to a log when it is due; replaces the pending entry with the same id')
    .argument('[value]', 'value of the record (default: one line of standard input)')
    .option('--id <id>', 'names the entry, so that you can replace or cancel it (default: a random one)', nonEmpty)
    .addOption(
      new Option('--after <time>', 'deliver it after this time, such as 24h').argParser(wait).conflicts(['at', 'cron']),
    )
    .addOption(
      new Option('--at <time>', 'deliver it at this time, which needs a zone, as in 2030-01-31T09:00Z').conflicts(
        'cron',
      ),
    )
    .option('--cron <expression>', "deliver it again and again, as in '0 3 * * *'")
    .option('--time-zone <zone>', 'time zone of --cron, such as Europe/Oslo (default: UTC)', nonEmpty)
    .option('--key <text>', 'key of the record; in a partitioned log, it selects the partition (default: the id)')
    .option('--header <name=value>', 'header of the record; may be repeated', listOf(header))
    .addOption(delimiterOption('ends the value on standard input'))
    .addHelpText('after', setHelp)
    .action(async (given: string | undefined, options: SetOptions) => {
      requireTiming(options);
      const value = given === undefined ? await inputValue(options, invocation) : Buffer.from(given);
      await withChange(options, invocation, (client) => set(client, value, options, invocation));
    });
  withLogFlags(schedule.command('cancel'))
    .description('remove a pending entry, so that its record is not appended')
    .argument('<id>', 'id of the entry, as `schedule list` prints it', nonEmpty)
    .addHelpText(
      'after',
      '\nIt also succeeds if no entry has the id.\n\nExample:\n  commitlog schedule cancel --log reminders remind-42',
    )
    .action((id: string, options: LogClientOptions) =>
      withChange(options, invocation, (client) => cancel(client, id, options, invocation)),
    );
  withLogFlags(schedule.command('list'))
    .description('list the pending entries of a log, earliest first')
    .option('--id <id>', 'only the entry with this id', nonEmpty)
    .option('-n, --limit <number>', 'maximum number of entries to print, or unlimited', limit(integer(1)), 100)
    .addHelpText(
      'after',
      '\nExamples:\n  commitlog schedule list --log reminders\n  commitlog schedule list --log reminders --limit unlimited --output ndjson',
    )
    .action((options: ListOptions) => withRequests(options, invocation, (client) => list(client, options, invocation)));
}

/** Elsewhere a number without a unit is in ms. Here that would deliver the record at once. */
function wait(text: string): number {
  if (isWithoutUnit(text)) throw new InvalidArgumentError('Expected a number and a unit, such as "30s" or "24h".');
  return durationOrZero(text);
}

/** Before the command waits for its input. The cluster checks the texts. @throws CommandError */
function requireTiming({ id, after, at, cron, timeZone }: SetOptions): void {
  if ((after ?? at ?? cron) === undefined)
    throw new CommandError('usage', 'the time is missing: give --after, --at or --cron');
  if (cron !== undefined && id === undefined)
    throw new CommandError('usage', '--cron needs --id, or each run of this command would add another cron');
  if (cron === undefined && timeZone !== undefined)
    throw new CommandError('usage', '--time-zone needs --cron. Write the zone into --at, as in 2030-01-31T09:00+01:00');
}

/** @throws CommandError unless standard input has exactly one record */
async function inputValue({ delimiter }: SetOptions, { world }: Invocation): Promise<Buffer> {
  const input = withReadErrors(world.in, 'standard input');
  if (input.isTerminal) world.err.write('Type the value on one line. Ctrl-D ends the input.\n');
  const signal = world.interruption();
  let value: Buffer | undefined;
  for await (const group of recordsIn(until(input.chunks(), signal), { format: 'value', delimiter })) {
    if (group.length + (value === undefined ? 0 : 1) > 1) {
      const advice = "for a value with line feeds, add --delimiter '\\0'";
      throw new CommandError('wrong-input', `expected one value on standard input, found more: ${advice}`);
    }
    value ??= group[0]?.value;
  }
  requireGoing(signal);
  if (value !== undefined) return value;
  throw new CommandError('wrong-input', 'the value is missing: give it as the argument, or on standard input');
}

async function set(client: Commitlog, value: Buffer, options: SetOptions, { print, world }: Invocation): Promise<void> {
  const { log, after, cron, timeZone, key, header: headers = [] } = options;
  const at = after === undefined ? options.at : new Date(world.clock.wallMs() + after);
  const { id } = await client.log(log).schedule(value, { id: options.id, at, cron, timeZone, key, headers });
  // The cluster has accepted the text, and only it knows the next tick of a cron.
  const due =
    typeof at === 'string'
      ? new Date(Temporal.Instant.from(at).epochMilliseconds)
      : (at ?? (await nextTickOf(client, log, id)));
  const dueText = due && timeText(due, world.clock.wallMs());
  const when = cron === undefined ? ` for ${dueText}` : dueText === undefined ? '' : `, next at ${dueText}`;
  print({
    json: {
      log,
      id,
      due: due?.toISOString() ?? null,
      ...(cron !== undefined && { cron, timeZone: timeZone ?? 'UTC' }),
    },
    text: `scheduled ${cron === undefined ? '' : 'the cron '}"${visible(id)}" in "${log}"${when}\n`,
  });
}

async function nextTickOf(client: Commitlog, log: string, id: string): Promise<Date | undefined> {
  // The cron is stored, so a failed lookup must not fail the command.
  const entries = await Array.fromAsync(client.log(log).schedules({ id })).catch(() => []);
  return entries[0]?.due;
}

/** A cancellation has no result, so this looks for the entry first. */
async function cancel(client: Commitlog, id: string, { log }: LogClientOptions, invocation: Invocation): Promise<void> {
  const { print, world } = invocation;
  const handle = client.log(log);
  const found = await Array.fromAsync(handle.schedules({ id })).catch((error: unknown) =>
    hasErrorCode(error, 'PERMISSION_DENIED') ? undefined : Promise.reject(error),
  );
  const named = `"${visible(id)}"`;
  if (found?.length === 0) {
    const text = `"${log}" has no pending entry ${named}: it was delivered, cancelled or never set\n`;
    return print({ json: { log, id, wasPending: false }, text });
  }
  await handle.cancel(id);
  if (found === undefined) {
    const text = `cancelled ${named} in "${log}", if it was pending: finding that out needs the permission consume\n`;
    return print({ json: { log, id, wasPending: null }, text });
  }
  const due = found[0]!.due.toISOString();
  const mayBeDelivered = found[0]!.due.getTime() <= world.clock.wallMs();
  const doubt = mayBeDelivered ? '. That time has passed, so its record may be in the log' : '';
  print({
    json: { log, id, wasPending: true, due, mayBeDelivered },
    text: `cancelled ${named} in "${log}", which was due at ${due}${doubt}\n`,
  });
}

async function list(client: Commitlog, options: ListOptions, invocation: Invocation): Promise<void> {
  const { format, print, world } = invocation;
  const { log, id } = options;
  const entries: Entry[] = [];
  let listed = 0;
  for await (const entry of client.log(log).schedules({ id })) {
    if (format === 'ndjson') {
      print({ json: entryJson(entry), text: '' });
      await world.out.drained();
    } else entries.push(entry);
    listed += 1;
    if (listed === options.limit) break;
  }
  const summary = await summaryOf(log, options, invocation);
  const isCut = id === undefined && listed === options.limit && summary.pending > listed;
  const notes = [
    isCut ? `These are the first ${count(listed)} of ${pendingText(summary)}. To see more, raise --limit.\n` : '',
    summary.problem === undefined ? '' : `The entries that are due cannot be delivered: ${visible(summary.problem)}\n`,
  ].join('');
  if (format === 'ndjson') return world.err.write(notes);
  const none = `"${log}" has no pending ${id === undefined ? 'entries' : `entry "${visible(id)}"`}\n`;
  print({
    json: { log, ...summary, entries: entries.map(entryJson) },
    text: `${listed === 0 ? none : tableOf(entries)}${notes}`,
  });
}

function entryJson({ id, due, cron, timeZone, key, headers, value }: Entry): object {
  return {
    id,
    due: due.toISOString(),
    ...(cron !== undefined && { cron, timeZone }),
    ...contentJson({ key, headers, value }),
  };
}

/** The column of crons appears only if there is one. */
function tableOf(entries: readonly Entry[]): string {
  const hasCrons = entries.some(({ cron }) => cron !== undefined);
  const rows = entries.map(({ id, due, cron, timeZone, key, value }) => [
    id,
    due.toISOString(),
    ...(hasCrons ? [cron === undefined ? '-' : `${cron} (${timeZone})`] : []),
    cellOf(key),
    cellOf(value),
  ]);
  return table(['id', 'due', ...(hasCrons ? ['cron'] : []), 'key', 'value'], rows);
}

function cellOf(bytes: Uint8Array): string {
  // A character has at most 4 bytes.
  const characters = Array.from(bufferOf(bytes).toString('utf8', 0, 4 * (cellCharactersMax + 1)));
  return `${characters.slice(0, cellCharactersMax).join('')}${characters.length > cellCharactersMax ? '…' : ''}`;
}

function timeText(due: Date, nowMs: number): string {
  const leftMs = due.getTime() - nowMs;
  return `${due.toISOString()} (${leftMs > 0 ? `in ${delay(leftMs)}` : 'due now'})`;
}
