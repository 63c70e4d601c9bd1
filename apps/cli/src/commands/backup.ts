import type { BackupChange, BackupPlace, Repair } from '@commitlog/backup/internal';
import {
  deleteCopies,
  identify,
  returnTo,
  type UpdatedBackup,
  updateBackup,
  updateOneLog,
} from '@commitlog/backup/internal';
import type { Commitlog } from '@commitlog/client';
import { untilAborted } from '@commitlog/runtime';
import { type Command, Option } from 'commander';
import { type PlaceOptions, placeOf, requireBucketForFlags, withPlaceOptions } from '../backup/place-options.js';
import { type ConnectionOptions, withConnection } from '../connection.js';
import { CommandError, exitStatus, statusOf } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { listOf, nonEmpty } from '../kinds.js';
import { withClient, withTarget } from '../log-client.js';
import { Progress } from '../presentation/progress.js';
import { count, range, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';
import { withAdmin } from './cluster.js';

interface BackupOptions extends ConnectionOptions, PlaceOptions {
  readonly log?: string;
  readonly repair?: boolean;
  readonly deleteCopy?: readonly string[];
  readonly returnTo?: string;
}

interface OneLogOptions extends BackupOptions {
  readonly place: BackupPlace;
  readonly hint: string;
  readonly logId: string | undefined;
  readonly signal: AbortSignal;
}

const onlyOne = (log: string): string =>
  `This backup has only the log "${log}". To back up all logs, name an empty directory or prefix.\n`;
const noLogs =
  'commitlog: warning: this client may not read any log, so the backup is empty. It needs the permission "consume"\n';
const earlierCursors =
  'commitlog: the backup keeps the earlier cursors of all groups until a run can read all its logs\n';
/** Maximum number of logs in the table for people. */
const rowsMax = 50;

export function backupCommand(parent: Command, invocation: Invocation): void {
  withPlaceOptions(withConnection(parent.command('backup')))
    .description(
      'copy the logs and consumer groups of a running cluster to a directory or a bucket; later runs add only what is new',
    )
    .argument('<dir>', 'directory of the backup, or s3://BUCKET/PREFIX; the first run creates it', nonEmpty)
    .option('--log <name>', 'copy only the records of this log, or only this partitioned or compacted log', nonEmpty)
    .option('--repair', 'also check all earlier records, and copy damaged ones again')
    .addOption(
      new Option(
        '--delete-copy <copy>',
        'only delete this unused copy of a log, as listed by log verify; may be repeated',
      )
        .argParser(listOf(nonEmpty))
        .conflicts(['log', 'repair', 'returnTo']),
    )
    .addOption(
      new Option('--return-to <list>', 'only return to the logs and cursors of this earlier list, BACKUP-<time>.json')
        .argParser(nonEmpty)
        .conflicts(['log', 'repair']),
    )
    .addHelpText(
      'after',
      `
The backup contains all logs that you may read, with every record that was acknowledged before the command started, and the consumer
groups that you may join, with their cursors. Records keep their offsets and times. Each run verifies what it has written. If it is
interrupted, run it again. A log that cannot be read does not stop the others. To check a backup without the cluster, run
commitlog log verify.

Examples:
  commitlog backup /backup/cluster
  commitlog backup /backup/cluster --repair
  commitlog backup s3://acme/cluster --s3-region eu-west-1`,
    )
    .action(async (named: string, options: BackupOptions) => {
      requireBucketForFlags([named], options);
      const place = await placeOf(named, options, invocation);
      if (options.deleteCopy !== undefined) {
        const deleted = await deleteCopies(place, options.deleteCopy);
        const text = deleted.map((copy) => `deleted ${place.pathOf(copy)}\n`).join('');
        invocation.print({ json: { dir: place.name, deleted }, text });
      } else if (options.returnTo !== undefined) {
        const { returnedTo, kept } = await returnTo(place, options.returnTo);
        const text = `${place.name} has the logs and cursors of ${returnedTo} again. To undo this, use --return-to ${kept}\n`;
        invocation.print({ json: { dir: place.name, returnedTo, kept }, text });
      } else await backUp(place, options, invocation);
    });
}

async function backUp(place: BackupPlace, { log, ...options }: BackupOptions, invocation: Invocation): Promise<void> {
  const dir = place.name;
  const kind = await place.kind();
  if (kind === 'node') {
    const message = `${dir} is the data directory of a node: name the directory that the backup is written to`;
    throw new CommandError('wrong-file', message, { path: dir });
  }
  // Backups of earlier releases have one log, and go on as they are.
  const isOneLog = log !== undefined || kind === 'one-log';
  if (!isOneLog) return await backUpCluster(place, options, invocation);
  const hint = log === undefined ? onlyOne('default') : '';
  const chosen = { ...options, log: log ?? 'default' };
  await withTarget(chosen, invocation, async ({ logs: [first], partitioned }, signal) => {
    if (partitioned === undefined) {
      // `default` has the same id in every cluster.
      const { logId, isCompacted = false } = chosen.log === 'default' ? {} : await identify(first!, signal);
      if (!isCompacted) return await backUpLog(first!, { ...chosen, place, hint, logId, signal }, invocation);
    }
    if (kind === 'one-log') {
      const why = partitioned ? 'has partitions' : 'is compacted';
      throw new CommandError(
        'wrong-file',
        `${dir} is the backup of one log, but "${log}" ${why}: name an empty directory or prefix`,
        { path: dir },
      );
    }
    await backUpCluster(place, chosen, invocation);
  });
}

async function backUpCluster(place: BackupPlace, options: BackupOptions, invocation: Invocation): Promise<void> {
  const { world, print } = invocation;
  const dir = place.name;
  const progress = new Progress(world.err, world.clock);
  const onProgress = (log: string, left: number): void =>
    progress.show(() => `backing up ${log}: ${some(left, 'record')} left`);
  const onRollback = (losses: readonly string[], keptName: string): void => {
    progress.end();
    world.err.write(rollbackWarning(losses, place.pathOf(keptName)));
  };
  const onWarning = (message: string): void => {
    progress.end();
    world.err.write(`commitlog: warning: ${message}\n`);
  };
  const repairs = options.repair === true;
  await withClient(options, invocation, async (client, signal) => {
    const askClusterId = () => clusterIdOf(options, invocation, signal);
    const update = (change: BackupChange): Promise<UpdatedBackup> =>
      updateBackup({ place, change }, client, {
        signal,
        repairs,
        only: options.log,
        onProgress,
        askClusterId,
        onRollback,
        onWarning,
      });
    const updated = await place.change(update, { isOneLog: false, repairs }).finally(() => progress.end());
    const { groups, failures, earlierCopies } = updated;
    const logs = updated.logs.map(({ entry: { name, nextOffset }, added, firstOffset }) => ({
      name,
      added,
      firstOffset,
      nextOffset,
    }));
    const repair = {
      repaired: updated.logs.reduce((sum, log) => sum + log.repaired, 0),
      damage: updated.logs.flatMap(({ entry, damage }) => damage.map((each) => `the log "${entry.name}": ${each}`)),
    };
    const added = logs.reduce((sum, log) => sum + log.added, 0);
    const records = updated.logs.reduce((sum, log) => sum + log.records, 0);
    const rows = updated.logs.map((log) => [
      log.entry.name,
      count(log.added),
      count(log.records),
      range(log.firstOffset, log.entry.nextOffset - 1),
    ]);
    const columns = ['log', numeric('added'), numeric('records'), 'offsets'];
    const whole = `${dir} has ${some(logs.length, 'log')} with ${some(records, 'record')}, and ${some(groups, 'consumer group')}`;
    const hint = updated.only === options.log ? '' : onlyOne(updated.only!);
    const listed = logs.map(({ name, ...log }) => ({ log: name, ...log }));
    print({
      json: {
        dir,
        ...listed.find(({ log }) => log === 'default'),
        logs: listed,
        groups,
        ...repair,
        ...(earlierCopies.length > 0 && { earlierCopies }),
        failed: failures.map(({ name, error: { code, message }, nextOffset }) => ({
          log: name,
          code,
          message,
          nextOffset,
        })),
      },
      lines: listed,
      text: `added and verified ${count(added)}${andRepaired(repair)}: ${whole}\n\n${table(columns, rows, { rowsMax })}${hint}`,
    });
    if (earlierCopies.length > 0) onWarning(earlierCopiesWarning(earlierCopies));
    reportDamage(repair, invocation);
    reportFailures(updated, invocation);
  });
}

function andRepaired({ repaired }: Repair): string {
  return repaired === 0 ? '' : `, repaired ${count(repaired)}`;
}

function reportDamage({ damage }: Repair, invocation: Invocation): void {
  for (const message of damage) invocation.world.err.write(`commitlog: ${message}\n`);
  if (damage.length === 0) return;
  invocation.world.err.write(
    'commitlog: start another backup in an empty directory or prefix. To restore this one, add --skip-damaged\n',
  );
  invocation.status = exitStatus.negative;
}

function reportFailures({ logs, failures, groupFailures, partialForks }: UpdatedBackup, invocation: Invocation): void {
  const { world } = invocation;
  for (const { name, error, nextOffset } of failures) {
    const what =
      nextOffset === undefined
        ? 'was not backed up'
        : `was backed up, but records from offset ${nextOffset} may be missing`;
    world.err.write(`commitlog: the log "${name}" ${what}: ${error.message}\n`);
  }
  if (failures.length > 0) world.err.write(earlierCursors);
  for (const { name, error } of groupFailures) {
    world.err.write(`commitlog: the group "${name}" was not backed up: ${error.message}\n`);
  }
  for (const name of partialForks) {
    const reason = 'the others need the permission consume for its source, or were purged';
    world.err.write(`commitlog: warning: the backup has only the own records of the fork "${name}": ${reason}\n`);
  }
  const [failure] = [...failures, ...groupFailures];
  if (failure !== undefined) invocation.status = statusOf(failure.error);
  else if (logs.length === 0) world.err.write(noLogs);
}

function earlierCopiesWarning(copies: UpdatedBackup['earlierCopies']): string {
  const rows = copies.slice(0, rowsMax).map(({ log, path }) => `${path} (the log "${log}")`);
  const more = copies.length > rowsMax ? [`and ${count(copies.length - rowsMax)} more, which --json lists`] : [];
  return `these earlier copies of compacted logs still have any values that were erased since:
  ${[...rows, ...more].join('\n  ')}
A restore does not use them. Delete them with --delete-copy, unless you need records that the cluster has lost.`;
}

function rollbackWarning(losses: readonly string[], keptPath: string): string {
  const more = losses.length > rowsMax ? [`and ${count(losses.length - rowsMax)} more`] : [];
  return `commitlog: warning: the backup now follows a cluster that may have been restored from an older state:
  ${[...losses.slice(0, rowsMax), ...more].join('\n  ')}
Records were removed only where a compacted log has replaced them. If this is the wrong cluster, run this command with --return-to ${keptPath} to return to the earlier logs and cursors.
`;
}

async function backUpLog(
  log: Commitlog,
  { place, hint, logId, signal, ...options }: OneLogOptions,
  invocation: Invocation,
): Promise<void> {
  const { world, print } = invocation;
  const dir = place.name;
  const progress = new Progress(world.err, world.clock);
  const onBatch = (_: unknown, left: number): void => progress.show(() => `backing up: ${some(left, 'record')} left`);
  const sourceId = options.log === 'default' ? await clusterIdOf(options, invocation, signal) : logId;
  const settings = { logId, sourceId, repairs: options.repair === true, signal, onBatch };
  const update = await updateOneLog(place, log, settings).finally(() => progress.end());
  const { added, repaired, damage, firstOffset, nextOffset } = update;
  const whole = `${dir} has ${some(nextOffset - firstOffset, 'record')}, offsets ${range(firstOffset, nextOffset - 1)}`;
  print({
    json: { dir, log: options.log, added, firstOffset, nextOffset, repaired, damage },
    text: `added and verified ${count(added)}${andRepaired(update)}: ${whole}\n${hint}`,
  });
  for (const copy of update.setAside) {
    world.err.write(
      `commitlog: warning: the backup keeps records of an unfinished run or a lost list, which a restore does not use. Delete them with --delete-copy ${copy}\n`,
    );
  }
  reportDamage(update, invocation);
}

function clusterIdOf(
  options: ConnectionOptions,
  invocation: Invocation,
  signal: AbortSignal,
): Promise<string | undefined> {
  return withAdmin({ ...options, isForLog: true }, invocation, (admin) => untilAborted(admin.clusterId(), signal));
}
