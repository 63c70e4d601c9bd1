import { restoreCluster } from '@commitlog/backup';
import { isBucketAddress } from '@commitlog/bucket';
import { hasErrorCode } from '@commitlog/runtime';
import { type Command, Option } from 'commander';
import { requireValidSetting } from '../agent-settings.js';
import { placeOf, requireBucketForFlags, withPlaceOptions } from '../backup/place-options.js';
import { type PointOptions, withPointOptions } from '../backup/point-options.js';
import { type ArchiveOptions, openArchives } from '../backup/restore-archives.js';
import { restoreReport } from '../backup/restore-report.js';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { listOf, nonEmpty } from '../kinds.js';
import { requireGoing } from '../pause.js';
import { Progress } from '../presentation/progress.js';
import { some } from '../presentation/quantity.js';

interface RestoreOptions extends ArchiveOptions, PointOptions {
  readonly nodeId: string;
  readonly clusterName: string;
  readonly skipDamaged?: boolean;
  readonly rehearsal?: boolean;
  readonly keep: 'oldest' | 'newest';
  readonly log?: readonly string[];
}

export function restoreCommand(parent: Command, invocation: Invocation): void {
  const command = parent
    .command('restore')
    .description('create a new cluster from a backup, or from the remaining nodes after the loss of a quorum')
    .usage('[options] <source...> <data-dir>')
    .argument(
      '<directories...>',
      'the sources, then the data directory to create for the first node of the new cluster',
      (value: string, before: string[] | undefined) => [...(before ?? []), nonEmpty(value)],
    )
    .requiredOption('--node-id <id>', 'id of that node, as in its certificate', nonEmpty)
    .option('--cluster-name <name>', 'name of the cluster, as in its certificates', nonEmpty, 'commitlog')
    .option(
      '--log <name>',
      'restore only this log or partitioned log, from the newest restore point that has it, with its dead letters and groups; may be repeated',
      listOf(nonEmpty),
    )
    .option('--rehearsal', 'make a cluster that never writes to the backup of another one')
    .option(
      '--archive <url>',
      'archive.url of the new cluster; the older records of archived logs go there instead of the disk',
      nonEmpty,
    )
    .option(
      '--source-archive <url>',
      'archive.url of the stopped nodes, which is only read, or none if it is lost (default: that of --archive)',
      nonEmpty,
    )
    .option('--skip-damaged', 'restore the rest if records are damaged in all sources, and list what is lost')
    .addOption(
      new Option('--keep <records>', 'with --skip-damaged: keep the records of a log before its damage, or after it')
        .choices(['oldest', 'newest'])
        .default('oldest'),
    )
    .addHelpText(
      'after',
      `
A source is a backup in a directory or at s3://BUCKET/PREFIX (only read), or the data directory of a stopped node (must be writable).
Name all remaining directories of the cluster, and at most one backup: each log gets its newest copy. Records keep their offsets and
times. The command says what may be lost. To put one log back into a running cluster, use commitlog log restore.

Examples:
  commitlog restore /backup/cluster /var/lib/commitlog/data --node-id n1
  commitlog restore s3://acme/cluster /var/lib/commitlog/data --node-id n1
  commitlog restore /backup/cluster /var/lib/commitlog/data --node-id n1 --at 2027-01-04T14:00Z
  commitlog restore /var/lib/commitlog/old /mnt/n2/data /mnt/n3/data /var/lib/commitlog/data --node-id n1`,
    )
    .action((directories: string[], options: RestoreOptions) => restore(directories, options, invocation));
  withPlaceOptions(withPointOptions(command));
}

async function restore(directories: readonly string[], options: RestoreOptions, invocation: Invocation): Promise<void> {
  const { world, pathOf, print } = invocation;
  const { nodeId, clusterName, keep } = options;
  const [named, target] = [directories.slice(0, -1), directories.at(-1)!];
  if (named.length === 0) {
    throw new CommandError(
      'usage',
      "missing required argument 'data-dir': name a source, then the directory to create",
    );
  }
  if (isBucketAddress(target)) {
    throw new CommandError(
      'usage',
      'a data directory cannot be in a bucket: name the backup first, then the directory to create',
    );
  }
  if ((options.archive ?? options.sourceArchive) === undefined) requireBucketForFlags(named, options);
  const dir = pathOf(target);
  await requireValidSetting('node-id', nodeId);
  await requireValidSetting('cluster-name', clusterName);
  const sources = await Promise.all(named.map((each) => placeOf(each, options, invocation)));
  const archives = await openArchives(options, invocation);
  const signal = world.interruption();
  const progress = new Progress(world.err, world.clock);
  const onProgress = (log: string, records?: number): void =>
    progress.show(() => (records === undefined ? `checking ${log}` : `restoring ${log}: ${some(records, 'record')}`));
  const onWarning = (warning: string): void => {
    progress.end();
    world.err.write(`commitlog: warning: ${warning}\n`);
  };
  const { log: logs, allRecords, rehearsal: isRehearsal, skipDamaged: skipsDamaged } = options;
  const { retention: retentionMs, allowExpiry: allowsExpiry } = options;
  const selection = { logs, allRecords, retentionMs, allowsExpiry, atMs: options.at?.(world.clock.wallMs()) };
  const settings = { sources, dir, nodeId, clusterName, isRehearsal, skipsDamaged, keep, ...selection, ...archives };
  try {
    const result = await restoreCluster({ ...settings, signal, onProgress, onWarning }, world).finally(() =>
      progress.end(),
    );
    print(restoreReport(result, { ...options, sources: sources.map(({ name }) => name), dataDir: dir }));
  } catch (error) {
    // That error says what is left.
    if (!hasErrorCode(error, 'interrupted')) requireGoing(signal);
    throw error;
  }
}
