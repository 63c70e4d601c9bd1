import { type LogRestoreProgress, type RestoredLog, restoreLog } from '@commitlog/backup';
import type { Command } from 'commander';
import { type PlaceOptions, placeOf, requireBucketForFlags, withPlaceOptions } from '../backup/place-options.js';
import { type PointOptions, withPointOptions } from '../backup/point-options.js';
import { type ConnectionOptions, withConnection } from '../connection.js';
import type { Invocation } from '../invocation.js';
import { nonEmpty } from '../kinds.js';
import { withClient } from '../log-client.js';
import { awaitChange } from '../pause.js';
import { Progress } from '../presentation/progress.js';
import { count, some } from '../presentation/quantity.js';
import { forceHelp } from './logs.js';

interface LogRestoreOptions extends ConnectionOptions, PlaceOptions, PointOptions {
  readonly from: string;
  readonly as?: string;
  readonly cursors?: boolean;
  readonly schedule?: boolean;
  readonly force?: boolean;
}

export function logRestoreCommand(parent: Command, invocation: Invocation): void {
  const command = parent
    .command('restore')
    .description('put one log from a backup into the running cluster')
    .argument('<name>', 'name of a log or a partitioned log in the backup', nonEmpty)
    .requiredOption('--from <backup>', 'directory or s3://BUCKET/PREFIX of the backup, which is only read', nonEmpty)
    .option('--as <name>', 'give the log another name', nonEmpty)
    .option(
      '--cursors',
      'restore the cursors and dead letters of its groups (default, except in the copy of an existing log)',
    )
    .option('--no-cursors', 'do not restore them')
    .option('--schedule', 'restore its scheduled records and crons (default, except with --as)')
    .option('--no-schedule', 'do not restore them')
    .option('--force', forceHelp);
  withConnection(withPlaceOptions(withPointOptions(command)))
    .addHelpText(
      'after',
      `
The log keeps its offsets, append times and settings, and never replaces an existing one. Clients see it once it is complete.
After an interruption, run the command again to continue. Until then, \`log list --deleted --json\` shows the log and its id.
To give up, use \`log purge NAME --id ID\`. Without --id, that also erases a deleted log with the same name.

Examples:
  commitlog log restore orders --from s3://acme/cluster
  commitlog log restore orders --from /backup/cluster --at 2h --as orders-before`,
    )
    .action((name: string, options: LogRestoreOptions) => restore(name, options, invocation));
}

async function restore(name: string, options: LogRestoreOptions, invocation: Invocation): Promise<void> {
  const { world, print } = invocation;
  requireBucketForFlags([options.from], options);
  const place = await placeOf(options.from, options, invocation);
  await withClient(options, invocation, async (client, signal) => {
    const progress = new Progress(world.err, world.clock);
    const onProgress = (state: LogRestoreProgress): void => progress.show(() => progressText(name, state));
    const onWarning = (warning: string): void => {
      progress.end();
      world.err.write(`commitlog: warning: ${warning}\n`);
    };
    const { as, cursors, schedule, force, allRecords, retention: retentionMs, allowExpiry: allowsExpiry } = options;
    const wanted = { name, as, cursors, schedule, force, allRecords, atMs: options.at?.(world.clock.wallMs()) };
    const restoring = restoreLog(place, client, {
      ...wanted,
      retentionMs,
      allowsExpiry,
      signal,
      onProgress,
      onWarning,
    });
    const outcome = 'the restore is not finished. To continue it, run the same command again';
    const restored = await awaitChange(restoring, signal, outcome).finally(() => progress.end());
    const { name: log, ...rest } = restored;
    print({ json: { log, ...rest }, text: reportOf(restored) });
  });
}

function progressText(name: string, { doneOffsets, totalOffsets }: LogRestoreProgress): string {
  const percent = Math.floor((100 * doneOffsets) / Math.max(totalOffsets, 1));
  return `restoring ${name}: ${count(doneOffsets)} of ${some(totalOffsets, 'offset')}, ${percent} %`;
}

function reportOf({ name, logs, groups, hasSchedule, pointTimeMs }: RestoredLog): string {
  const { name: first, firstOffset, endOffset } = logs[0]!;
  const range = firstOffset === endOffset ? 'no records' : `the offsets ${firstOffset} to ${endOffset - 1}`;
  const lines = [`restored the log "${name}" with ${first === name ? range : some(logs.length, 'partition')}`];
  if (pointTimeMs !== undefined)
    lines.push(`It comes from the restore point of ${new Date(pointTimeMs).toISOString()}.`);
  if (hasSchedule) lines.push('Its schedule is running again, and delivers overdue records at once.');
  if (groups.length > 0) lines.push(`These groups continue at their cursors in the backup: ${groups.join(', ')}`);
  return `${lines.join('\n')}\n`;
}
