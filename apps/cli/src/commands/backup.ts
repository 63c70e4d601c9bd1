import { type BlockingTransaction, blockingText } from '@commitlog/api';
import { type BackupPlace, backUp, deleteCopies, type Erasure, eraseLogs, listPoints } from '@commitlog/backup';
import { clearerUnit, timeUnits } from '@commitlog/runtime';
import { type Command, Option } from 'commander';
import {
  backupMessages,
  backupReport,
  cutProblem,
  hiddenProblem,
  lacksRecords,
  pointsReport,
} from '../backup/backup-report.js';
import { erasureQuestion, erasureReport, erasureWarnings } from '../backup/erasure-report.js';
import { type PlaceOptions, placeOf, requireBucketForFlags, withPlaceOptions } from '../backup/place-options.js';
import { confirmName } from '../confirmation.js';
import { type ConnectionOptions, withConnection } from '../connection.js';
import { CommandError, exitStatus, statusOf } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { duration, listOf, nonEmpty } from '../kinds.js';
import { withClient } from '../log-client.js';
import { awaitChange } from '../pause.js';
import { visibleLines } from '../presentation/invisible.js';
import { Progress } from '../presentation/progress.js';
import { some } from '../presentation/quantity.js';

/** A wrong age must not end the nightly backups, so the run reports it after it has copied. */
interface Age {
  /** `Infinity` if the unit is not clear. */
  readonly ms: number;
  readonly problem?: string;
}

interface BackupOptions extends ConnectionOptions, PlaceOptions {
  readonly log?: string;
  readonly keepWithin?: Age;
  readonly partial?: boolean;
  readonly repair?: boolean;
  readonly list?: boolean;
  readonly deleteCopy?: readonly string[];
  readonly erase?: string;
  readonly prefix?: boolean;
  readonly earlierCopies?: boolean;
  readonly yes?: boolean;
}

/** The flags of a run, which the other actions refuse. */
const ofRun = ['keepWithin', 'partial', 'requireComplete', 'repair'];

export function backupCommand(parent: Command, invocation: Invocation): void {
  withPlaceOptions(withConnection(parent.command('backup')))
    .description(
      'copy the logs and consumer groups of a running cluster to a directory or a bucket; later runs add only what is new',
    )
    .argument('<dir>', 'directory of the backup, or s3://BUCKET/PREFIX; the first run creates it', nonEmpty)
    .option('--log <name>', 'copy only this log or partitioned log; with --list, show its offsets', nonEmpty)
    .option(
      '--keep-within <age>',
      'remove older restore points, and the records that only they need, such as 30d (default: only earlier copies of compacted logs go, after 30d)',
      ageOf,
    )
    .option('--partial', 'exit with 0 although the cluster has logs or groups that you may not read')
    .addOption(new Option('--require-complete', 'exit with 1 in that case, as by default').conflicts('partial'))
    .option('--repair', 'also check all earlier records, and copy damaged ones again')
    .addOption(new Option('--list', 'only list the restore points; needs no cluster').conflicts(ofRun))
    .addOption(
      new Option(
        '--erase <name>',
        'only erase this log, with its dead letters and cursors, from all restore points; asks first, and needs no cluster',
      )
        .argParser(nonEmpty)
        .conflicts([...ofRun, 'log', 'list', 'deleteCopy']),
    )
    .option('--prefix', 'with --erase: erase all logs whose names begin with <name>')
    .option('--earlier-copies', 'with --erase: erase only the earlier copies of compacted logs, and keep the newest')
    .option('-y, --yes', 'with --erase: erase without asking')
    .addOption(
      new Option(
        '--delete-copy <copy>',
        'only erase this unused copy of a log, as listed by log verify, from all restore points; may be repeated',
      )
        .argParser(listOf(nonEmpty))
        .conflicts([...ofRun, 'log', 'list']),
    )
    .addHelpText(
      'after',
      `
Each run stores a restore point: the logs that you may read and the consumer groups that you may join, as they were at one instant.
It has every record that was acknowledged before the command started. The run waits for open transactions, and verifies what
it has written. If it is interrupted, run it again. A log that cannot be read does not stop the others. To check a backup without the
cluster, run commitlog log verify.

Examples:
  commitlog backup /backup/cluster --keep-within 30d
  commitlog backup /backup/cluster --list --log orders
  commitlog backup /backup/cluster --erase users/ada/ --prefix
  commitlog backup s3://acme/cluster --s3-region eu-west-1`,
    )
    .action(async (named: string, options: BackupOptions) => {
      requireBucketForFlags([named], options);
      requireEraseForFlags(options);
      const place = await placeOf(named, options, invocation);
      if (options.list) invocation.print(pointsReport(place.name, await listPoints(place, options), options.log));
      else if (options.erase !== undefined) await erase(place, options.erase, options, invocation);
      else if (options.deleteCopy !== undefined) {
        const deleted = await deleteCopies(place, options.deleteCopy);
        const text = deleted.map((copy) => `deleted ${place.pathOf(copy)}\n`).join('');
        invocation.print({ json: { dir: place.name, deleted }, text });
      } else await run(place, options, invocation);
    });
}

/** Otherwise a user who forgets `--erase` would get a run. */
function requireEraseForFlags({ erase: name, prefix, earlierCopies, yes }: BackupOptions): void {
  const flags = { '--prefix': prefix, '--earlier-copies': earlierCopies, '--yes': yes };
  const [flag] = Object.entries(flags).find(([, isGiven]) => isGiven) ?? [];
  if (name === undefined && flag !== undefined) throw new CommandError('usage', `${flag} needs --erase NAME`);
}

async function erase(place: BackupPlace, name: string, options: BackupOptions, invocation: Invocation): Promise<void> {
  const { world } = invocation;
  const selection = { name, isPrefix: options.prefix, onlyEarlierCopies: options.earlierCopies };
  const confirm = async (planned: Erasure): Promise<void> => {
    const asks = !options.yes && planned.logs.length + planned.copies.length > 0;
    if (asks) world.err.write(erasureQuestion(planned, selection, place.name));
    for (const warning of erasureWarnings(planned)) world.err.write(`commitlog: warning: ${visibleLines(warning)}\n`);
    if (!asks) return;
    const answer = confirmName(name, options.prefix ? 'prefix' : 'log', world, 'erase');
    await awaitChange(answer, world.interruption(), 'nothing was erased');
  };
  invocation.print(erasureReport(await eraseLogs(place, { ...selection, confirm }), selection, place.name));
}

function ageOf(text: string): Age {
  const clearer = clearerUnit(text, timeUnits);
  if (clearer === undefined) return { ms: duration(text) };
  const problem = `--keep-within ${text}: expected ${clearer}. This run has removed nothing by its age`;
  return { ms: Number.POSITIVE_INFINITY, problem };
}

async function run(place: BackupPlace, options: BackupOptions, invocation: Invocation): Promise<void> {
  const { world } = invocation;
  const { log, repair: repairs, keepWithin, partial = false } = options;
  const progress = new Progress(world.err, world.clock);
  const onProgress = (name: string, left: number): void =>
    progress.show(() => `backing up ${name}: ${some(left, 'record')} left`);
  const onWarning = (message: string): void => {
    progress.end();
    world.err.write(`commitlog: warning: ${visibleLines(message)}\n`);
  };
  const onWait = (name: string, transaction: BlockingTransaction): void => {
    progress.end();
    world.err.write(`commitlog: the backup of "${name}" waits: ${visibleLines(blockingText(transaction))}\n`);
  };
  const keepWithinMs = keepWithin?.ms;
  await withClient(options, invocation, async (client, signal) => {
    const running = backUp(place, client, { log, repairs, keepWithinMs, signal, onProgress, onWait, onWarning });
    const result = await running.finally(() => progress.end());
    invocation.print(backupReport(result, place.name, log));
    for (const message of backupMessages(result)) world.err.write(`commitlog: ${visibleLines(message)}\n`);
    const problems = [partial ? undefined : hiddenProblem(result), cutProblem(result), keepWithin?.problem].filter(
      (each) => each !== undefined,
    );
    for (const problem of problems) world.err.write(`commitlog: ${visibleLines(problem)}\n`);
    const [failure] = result.kind === 'cluster' ? [...result.failures, ...result.groupFailures] : [];
    if (failure !== undefined) invocation.status = statusOf(failure.error);
    else if (problems.length > 0 || lacksRecords(result)) invocation.status = exitStatus.negative;
  });
}
