import type { GroupSummary, MovedCursor } from '@commitlog/client';
import { shellWord } from '@commitlog/runtime/internal';
import type { Command } from 'commander';
import { confirmName } from '../confirmation.js';
import { type ConnectionOptions, withConnection } from '../connection.js';
import { printDetails } from '../groups/details.js';
import { replay } from '../groups/replay.js';
import { warnOfPendingLetters } from '../groups/reset-warning.js';
import type { Invocation } from '../invocation.js';
import { listOf, nonEmpty } from '../kinds.js';
import { withChange, withClient, withRequests } from '../log-client.js';
import { count, moment, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';
import { type Place, place, readFrom } from '../records/place.js';
import { jobCommands } from './group-jobs.js';
import { pauseCommands } from './group-pause.js';

interface DescribeOptions extends ConnectionOptions {
  readonly all?: boolean;
}

interface ResetOptions extends ConnectionOptions {
  readonly to: Place;
  readonly log?: readonly string[];
  readonly dryRun?: boolean;
}

interface ReplayOptions extends ConnectionOptions {
  readonly toSource?: boolean;
  readonly log?: readonly string[];
}

interface DeleteOptions extends ConnectionOptions {
  readonly yes?: boolean;
}

export function groupCommands(parent: Command, invocation: Invocation): void {
  const group = parent
    .command('group')
    .helpCommand(false)
    .description('inspect consumer groups and their jobs, and move their cursors');
  withConnection(group.command('list'))
    .description('list the consumer groups that you may join or manage')
    .argument('[prefix]', 'only groups whose names begin with this text')
    .action((prefix: string | undefined, options: ConnectionOptions) =>
      withRequests(options, invocation, async ({ groups }) => {
        const found: GroupSummary[] = [];
        for await (const each of groups.list(prefix === undefined ? {} : { prefix })) found.push(each);
        printList(found, invocation);
      }),
    );
  withConnection(group.command('describe'))
    .description('print the workers of a group, and its cursor and lag in each log')
    .argument('<name>', 'name of the group', nonEmpty)
    .option('--all', 'print every log; by default, a group with many logs shows those that are behind')
    .action((name: string, { all = false, ...options }: DescribeOptions) =>
      withRequests(options, invocation, async ({ groups }) =>
        printDetails(await groups.describe(name), { all }, invocation),
      ),
    );
  jobCommands(group, invocation);
  pauseCommands(group, invocation);
  withConnection(group.command('reset'))
    .description('move the cursors of a group; running workers continue there, too')
    .argument('<name>', 'name of the group', nonEmpty)
    .requiredOption(
      '--to <place>',
      'start, end, an offset, a time ("2026-01-31 12:00", local unless it ends with Z or +01:00), or a duration before now (15min)',
      place,
    )
    .option(
      '--log <name>',
      "only this log, or those that a pattern such as 'orders/*' matches; may be repeated (default: all logs of the group)",
      listOf(nonEmpty),
    )
    .option('--dry-run', 'only print what would change')
    .addHelpText(
      'after',
      "\nExamples:\n  commitlog group reset billing --to start --dry-run\n  commitlog group reset billing --to 15min --log 'orders/*'",
    )
    .action((name: string, { to, log: logs, dryRun = false, ...options }: ResetOptions) =>
      (dryRun ? withRequests : withChange)(options, invocation, async (client) => {
        const where = readFrom(to, invocation.world.clock.wallMs());
        const moved = await client.groups.reset(name, { to: where, ...(logs && { logs }), dryRun });
        printMoved(moved, { name, dryRun }, invocation);
        await warnOfPendingLetters(client.groups, { group: name, moved }, invocation);
      }),
    );
  withConnection(group.command('replay'))
    .description('let a group process its dead letters again, each of them once')
    .argument('<name>', 'name of the group', nonEmpty)
    .option(
      '--log <name>',
      "only the dead letters of this log, or of those that a pattern such as 'orders/*' matches; may be repeated",
      listOf(nonEmpty),
    )
    .option('--to-source', 'append them to their original logs, where all groups get them again')
    .addHelpText(
      'after',
      `
Dead letters are the records that a group could not process. Only this group gets them again, and they are pending until it has
processed them. If it is read with a cursor, they are appended as with --to-source. The dead letters stay in their log, and
the group NAME.replay stores which ones are done.

Example:
  commitlog group replay billing`,
    )
    .action((name: string, { log: logs, toSource = false, ...options }: ReplayOptions) =>
      withClient(options, invocation, ({ groups }, signal) =>
        replay(groups, { group: name, ...(logs && { logs }), toSource, signal }, invocation),
      ),
    );
  withConnection(group.command('delete'))
    .description('delete a group with its cursors, after you have typed its name; its workers must be stopped')
    .argument('<name>', 'name of the group', nonEmpty)
    .option('-y, --yes', 'delete the group without asking')
    .action(async (name: string, { yes = false, ...options }: DeleteOptions) => {
      if (!yes) await confirmName(name, 'group', invocation.world);
      await withChange(options, invocation, async ({ groups }) => {
        await groups.delete(name);
        invocation.print({ json: { group: name, isDeleted: true }, text: `deleted the group "${name}"\n` });
      });
    });
}

function printList(found: readonly GroupSummary[], { print }: Invocation): void {
  const lines = found.map(({ name, memberCount, logCount, createTimeMs, failing = 0, paused = [] }) => {
    return { group: name, members: memberCount, logs: logCount, failing, paused, created: moment(createTimeMs) };
  });
  const rows = lines.map(({ group, members, logs, failing, paused, created }) => [
    group,
    count(members),
    count(logs),
    count(failing),
    paused.join(', ') || '-',
    created,
  ]);
  const columns = ['group', numeric('workers'), numeric('logs'), numeric('failing'), 'paused', 'created'];
  const advice = lines.some(({ failing }) => failing > 0)
    ? '\nwarning: failing jobs hold back their keys, and `commitlog group jobs GROUP` lists them. Remove the cause, use `group skip`, or let the worker skip such jobs with giveUp() or maxAttempts\n'
    : '';
  print({
    json: { groups: lines },
    lines,
    text: lines.length === 0 ? 'no groups\n' : `${table(columns, rows)}${advice}`,
  });
}

function printMoved(
  moved: readonly MovedCursor[],
  { name, dryRun }: { readonly name: string; readonly dryRun: boolean },
  { print }: Invocation,
): void {
  const rows = moved.map(({ log, oldCursor, newCursor }) => [
    log,
    oldCursor === undefined ? '-' : count(oldCursor),
    count(newCursor),
  ]);
  const columns = ['log', numeric('old cursor'), numeric('new cursor')];
  const what = dryRun ? `would move group "${name}"` : `moved group "${name}"`;
  const text =
    moved.length === 0
      ? `group "${name}" has no such log\n`
      : `${what} in ${some(moved.length, 'log')}\n\n${table(columns, rows)}${skippedJobsText(moved, dryRun)}${repeatedText(moved, { name, dryRun })}`;
  print({ json: { group: name, isDryRun: dryRun, logs: moved }, lines: moved, text });
}

function skippedJobsText(moved: readonly MovedCursor[], dryRun: boolean): string {
  const total = moved.reduce((sum, { skipped = 0 }) => sum + skipped, 0);
  return total === 0 ? '' : `\n${some(total, 'unprocessed job')} ${dryRun ? 'would' : 'will'} be skipped\n`;
}

function repeatedText(
  moved: readonly MovedCursor[],
  { name, dryRun }: { readonly name: string; readonly dryRun: boolean },
): string {
  const total = moved.reduce((sum, { repeated = 0 }) => sum + repeated, 0);
  if (total === 0) return '';
  const losesProgress = moved.some(
    ({ oldCursor = 0, newCursor, repeated = 0 }) => repeated > Math.max(oldCursor - newCursor, 0),
  );
  const advice = `to get past one waiting job without that, use: commitlog group skip ${shellWord(name)} --log LOG --offset OFFSET\n`;
  return `\n${some(total, 'finished job')} ${dryRun ? 'would' : 'will'} run again\n${losesProgress ? advice : ''}`;
}
