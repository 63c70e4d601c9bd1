import { join } from 'node:path';
import { isNoSpace } from '@commitlog/log';
import { countOf } from '@commitlog/record';
import { hasErrorCode } from '@commitlog/runtime';
import type { Command } from 'commander';
import { requireValidSetting } from '../agent-settings.js';
import { sourceIn } from '../backup/restore-source.js';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { nonEmpty } from '../kinds.js';
import { Progress } from '../presentation/progress.js';
import { count, moment, range, some } from '../presentation/quantity.js';
import { table } from '../presentation/table.js';
import { makeDirectory, requireDirectory, unreadable } from '../small-file.js';
import type { World } from '../world.js';

interface RestoreOptions {
  readonly nodeId: string;
  readonly clusterName: string;
}

/** Maximum number of logs in the table for people. */
const rowsMax = 50;
const lostFromBackup = 'Every record that was appended after the last run of commitlog backup.';
const lostFromNode = `Every record that was acknowledged while this node was down or behind. The other
               nodes had these records, so nothing here shows how many there were.`;

export function restoreCommand(parent: Command, invocation: Invocation): void {
  parent
    .command('restore')
    .description('create a new cluster from a backup, or from one remaining node after the loss of a quorum')
    .argument(
      '<source>',
      'directory of a backup (only read), or data directory of a stopped node (must be writable)',
      nonEmpty,
    )
    .argument('<data-dir>', 'data directory to create, for the first node of the new cluster', nonEmpty)
    .requiredOption('--node-id <id>', 'id of that node, as in its certificate', nonEmpty)
    .option('--cluster-name <name>', 'name of the cluster, as in its certificates', nonEmpty, 'commitlog')
    .addHelpText(
      'after',
      `
Records keep their offsets and times. The command says what may be lost.

Examples:
  commitlog restore /backup/orders /var/lib/commitlog --node-id n1
  commitlog restore /var/lib/commitlog /var/lib/commitlog-new --node-id n1`,
    )
    .action((source: string, dataDir: string, options: RestoreOptions) =>
      restore(source, dataDir, options, invocation),
    );
}

async function restore(from: string, to: string, options: RestoreOptions, invocation: Invocation): Promise<void> {
  const { world, pathOf, print } = invocation;
  const [source, dir] = [pathOf(from), pathOf(to)];
  await requireValidSetting('node-id', options.nodeId);
  await requireValidSetting('cluster-name', options.clusterName);
  await requireDirectory(source, world);
  await requireNew(dir, world);
  const { isNode, first, others, groups, missing, warnings = [] } = await sourceIn(source, world);
  for (const warning of warnings) world.err.write(`commitlog: warning: ${warning}\n`);
  const signal = world.interruption();
  await makeDirectory(dir, world);
  const progress = new Progress(world.err, world.clock);
  const counts = new Map<string, number>();
  const counted = async function* (name: string, batches: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const batch of batches) {
      signal.throwIfAborted();
      const records = (counts.get(name) ?? 0) + countOf(batch);
      counts.set(name, records);
      progress.show(() => `restoring ${name}: ${some(records, 'record')}`);
      yield batch;
    }
  };
  // Loaded on demand, because it contains a whole server.
  const { restoreDataDirectory } = await import('@commitlog/agent');
  const restored = await restoreDataDirectory(
    {
      ...{ dir, nodeId: options.nodeId, clusterName: options.clusterName },
      ...{ ...first, batches: counted('default', first.batches) },
      groups,
      logs: others.map((log) => ({ ...log, batches: counted(log.name, log.batches) })),
    },
    world,
  )
    .catch((cause: unknown) => {
      if (signal.aborted) {
        const message = `${dir} is incomplete: the command was interrupted. Remove the directory, then try again`;
        throw new CommandError('interrupted', message, { path: dir, cause });
      }
      if (hasErrorCode(cause, 'LOCKED', 'not-this-node')) {
        throw new CommandError('file-exists', (cause as Error).message, { path: dir, cause });
      }
      if (!isCausedByFullDisk(cause)) throw cause;
      const message = `${dir} is incomplete: the disk, a quota or the file size limit is exhausted. Remove the directory, free some space, then try again`;
      throw new CommandError('unwritable-file', message, { path: dir, cause });
    })
    .finally(() => progress.end());
  const more = missing.length > rowsMax ? ` and ${count(missing.length - rowsMax)} more` : '';
  const elsewhere = `${missing.slice(0, rowsMax).join(', ')}${more}: only other nodes have the records`;
  if (restored === undefined) {
    const message = `${source} has no records${missing.length === 0 ? '' : `. Missing are ${elsewhere}`}`;
    throw new CommandError('wrong-file', message, { path: source });
  }
  const ends = others.map(({ name, stream }) => {
    // Nothing was appended to this log. A fork begins at an offset of its source.
    const unused = { nextOffset: stream?.fork?.offset ?? 0, lastTerm: 0, lastAppendTimeMs: 0 };
    return [name, restored.others.get(name) ?? unused] as const;
  });
  const logs = [['default', restored] as const, ...ends].map(([log, end]) => {
    const { nextOffset, lastTerm, lastAppendTimeMs } = end;
    const records = counts.get(log) ?? 0;
    const firstOffset = nextOffset - records;
    return { log, records, firstOffset, nextOffset, lastTerm, lastAppend: moment(lastAppendTimeMs) };
  });
  const { log: _, ...ofDefault } = logs[0]!;
  const records = logs.reduce((sum, log) => sum + log.records, 0);
  const rows = logs.map((log) => [
    log.log,
    count(log.records),
    range(log.firstOffset, log.nextOffset - 1),
    count(log.lastTerm),
    log.lastAppend,
  ]);
  const columns = [
    { heading: 'log' },
    { heading: 'records', isNumber: true },
    { heading: 'offsets' },
    { heading: 'last term', isNumber: true },
    { heading: 'last append' },
  ];
  const andGroups = groups.length === 0 ? '' : `, and ${some(groups.length, 'consumer group')},`;
  const notHere = missing.length === 0 ? '' : `  missing      ${elsewhere}\n`;
  print({
    json: {
      source,
      dataDir: dir,
      nodeId: options.nodeId,
      ...ofDefault,
      logs,
      groups: groups.map(({ name }) => name),
      missing,
    },
    text: `restored ${some(records, 'record')} of ${some(logs.length, 'log')}${andGroups} to ${dir}

${table(columns, rows, { rowsMax })}
${notHere}  may be lost  ${isNode ? lostFromNode : lostFromBackup}
               Programs that repeat an append from before may append its record twice.

Start node ${options.nodeId} with this directory. Then start the other nodes with empty directories and --join.
`,
  });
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
    throw new CommandError('file-exists', `${join(dir, found)} already exists: name a new directory`, { path: dir });
  } catch (error) {
    if (!hasErrorCode(error, 'ENOENT')) throw unreadable(error, dir);
  }
}
