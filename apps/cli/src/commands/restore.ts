import { join } from 'node:path';
import type { RecordsToRestore, RestoredDirectory, RestoreInit } from '@commitlog/agent';
import type { Side } from '@commitlog/backup/internal';
import {
  BackupError,
  planRestore,
  type RestorePlan,
  type RestoreSource,
  selected,
  sourceIn,
} from '@commitlog/backup/internal';
import { BucketError, isBucketAddress } from '@commitlog/bucket';
import { isNoSpace, LogError } from '@commitlog/log';
import { countOf, isStub } from '@commitlog/record';
import { hasErrorCode } from '@commitlog/runtime';
import { type Command, Option } from 'commander';
import { requireValidSetting } from '../agent-settings.js';
import { placeOf, requireBucketForFlags, withPlaceOptions } from '../backup/place-options.js';
import { type ArchiveOptions, archiveWarnings, openArchives } from '../backup/restore-archives.js';
import { lossesInWords, missingInWords, restoreReport } from '../backup/restore-report.js';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { listOf, nonEmpty } from '../kinds.js';
import { requireGoing } from '../pause.js';
import { Progress } from '../presentation/progress.js';
import { count, some } from '../presentation/quantity.js';
import { makeDirectory, unreadable } from '../small-file.js';
import type { World } from '../world.js';

interface RestoreOptions extends ArchiveOptions {
  readonly nodeId: string;
  readonly clusterName: string;
  readonly skipDamaged?: boolean;
  readonly keep: Side;
  readonly log?: readonly string[];
}

/** Maximum number of losses in an error. */
const namedMax = 5;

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
      'restore only this log or partitioned log, with its dead letters and groups; may be repeated',
      listOf(nonEmpty),
    )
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
times. The command says what may be lost.

Examples:
  commitlog restore /backup/cluster /var/lib/commitlog/data --node-id n1
  commitlog restore s3://acme/cluster /var/lib/commitlog/data --node-id n1
  commitlog restore /var/lib/commitlog/old /mnt/n2/data /mnt/n3/data /var/lib/commitlog/data --node-id n1`,
    )
    .action((directories: string[], options: RestoreOptions) => restore(directories, options, invocation));
  withPlaceOptions(command);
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
  await requireNew(dir, world);
  const places = await Promise.all(named.map((each) => placeOf(each, options, invocation)));
  const sources = places.map(({ name }) => name);
  const archives = await openArchives(options, invocation);
  const found = await sourceIn(places, world, archives.source);
  const source = options.log === undefined ? found : selected(found, options.log);
  const warn = (warning: string): void => world.err.write(`commitlog: warning: ${warning}\n`);
  archiveWarnings(source, options).forEach(warn);
  const signal = world.interruption();
  const checking = new Progress(world.err, world.clock);
  const onProgress = (log: string): void => checking.show(() => `checking ${log}`);
  const plan = await planRestore(source, { keep, signal, onProgress }).finally(() => {
    checking.end();
    requireGoing(signal);
  });
  if (!options.skipDamaged) requireIntact(source, plan);
  plan.warnings.forEach(warn);
  await makeDirectory(dir, world);
  const init = { dir, nodeId, clusterName, groups: source.groups, archive: archives.target };
  const { restored, counts } = await write(init, plan, signal, world);
  if (restored === undefined) {
    const missing = plan.missing.length === 0 ? [] : [`Missing are ${missingInWords(plan.missing)}`];
    const lost = lossesInWords(source, plan).map((loss) => `Lost: ${loss}`);
    const message = [`${sources.join(', ')} has no records`, ...missing, ...lost.slice(0, namedMax)].join('. ');
    throw new CommandError('wrong-file', message, { path: sources[0]! });
  }
  restored.warnings.forEach(warn);
  print(restoreReport({ sources, dataDir: dir, nodeId, archive: options.archive, source, plan, restored, counts }));
}

/** @throws LogError `damaged`; CommandError `wrong-file` if a backup lacks a directory or its list */
function requireIntact(source: RestoreSource, plan: RestorePlan): void {
  const losses = lossesInWords(source, plan);
  if (losses.length === 0) return;
  const more = losses.length > namedMax ? [`and ${count(losses.length - namedMax)} more`] : [];
  const message = `nothing was restored, because this would be lost: ${[...losses.slice(0, namedMax), ...more].join('; ')}. Name more directories of the cluster, or add --skip-damaged to restore the rest`;
  const causes = [source.first, ...source.others.map(({ found }) => found)].flatMap((found) => found.unreadable ?? []);
  if ([source.catalogDamage, ...causes].some((cause) => cause instanceof BackupError))
    throw new CommandError('wrong-file', message);
  throw new LogError('damaged', message);
}

/** Creates the data directory, and counts the records of each log. */
async function write(
  init: Pick<RestoreInit, 'dir' | 'nodeId' | 'clusterName' | 'groups' | 'archive'>,
  { first, others }: RestorePlan,
  signal: AbortSignal,
  world: World,
): Promise<{ readonly restored: RestoredDirectory | undefined; readonly counts: ReadonlyMap<string, number> }> {
  const { dir } = init;
  const progress = new Progress(world.err, world.clock);
  const counts = new Map<string, number>();
  const counted = async function* (name: string, { batches, compacted }: RecordsToRestore): AsyncGenerator<Buffer> {
    for await (const batch of batches) {
      signal.throwIfAborted();
      const records = (counts.get(name) ?? 0) + (compacted && isStub(batch) ? 0 : countOf(batch));
      counts.set(name, records);
      progress.show(() => `restoring ${name}: ${some(records, 'record')}`);
      yield batch;
    }
  };
  // Loaded on demand, because it contains a whole server.
  const { restoreDataDirectory } = await import('@commitlog/agent');
  const logs = others.map((log) => ({ ...log, batches: counted(log.name, log) }));
  try {
    const restored = await restoreDataDirectory({ ...init, ...first, batches: counted('default', first), logs }, world);
    return { restored, counts };
  } catch (cause) {
    if (signal.aborted) {
      const message = `${dir} is incomplete: the command was interrupted. Remove the directory, then try again`;
      throw new CommandError('interrupted', message, { path: dir, cause });
    }
    if (hasErrorCode(cause, 'LOCKED', 'not-this-node')) {
      throw new CommandError('file-exists', (cause as Error).message, { path: dir, cause });
    }
    const isFailedUpload = cause instanceof BucketError || hasErrorCode(cause, 'unconfirmed');
    if (isFailedUpload || hasErrorCode(cause, 'unreadable-file')) {
      const message = `${dir} is incomplete: ${(cause as Error).message}. Remove the directory, then try again`;
      throw new CommandError(isFailedUpload ? 'unwritable-file' : 'unreadable-file', message, { path: dir, cause });
    }
    if (!isCausedByFullDisk(cause)) throw cause;
    const message = `${dir} is incomplete: the disk, a quota or the file size limit is exhausted. Remove the directory, free some space, then try again`;
    throw new CommandError('unwritable-file', message, { path: dir, cause });
  } finally {
    progress.end();
  }
}

/** Raft's errors, and those of a failed sync, have the error of the disk as their cause. */
function isCausedByFullDisk(error: unknown): boolean {
  return error instanceof Error && (isNoSpace(error) || isCausedByFullDisk(error.cause));
}

/** @throws CommandError `file-exists` unless the directory is missing or empty */
async function requireNew(dir: string, { files }: Pick<World, 'files'>): Promise<void> {
  try {
    const found = (await files.list(dir)).find((name) => name !== 'lost+found');
    if (found === undefined) return;
    const advice = 'name a new directory, or remove this one if an interrupted restore has left it behind';
    throw new CommandError('file-exists', `${join(dir, found)} already exists: ${advice}`, { path: dir });
  } catch (error) {
    if (!hasErrorCode(error, 'ENOENT')) throw unreadable(error, dir);
  }
}
