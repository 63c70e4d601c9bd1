/** `backup` and `restore` with a directory, compared with a plain copy of the backup's files. */
import { join } from 'node:path';
import { forEachNumber } from '../../../../scripts/kit/load.js';
import { clusterName, ProcessCluster } from '../../../cluster/process-cluster.js';
import { checkEqual, inBulks, newName, numberedValue } from '../inputs.js';
import { trials } from '../measures.js';
import { type Context, type Load, on, type Row, type SystemOf } from '../row.js';
import { bySdk, commandOf, connectTo, countRecords, plainNodes, sdkOf, serverFlagsOf } from '../systems/commitlog.js';
import { timeProgram } from '../systems/programs.js';
import { commitlogStreams, type Streams } from '../systems/streams.js';

/** The logs of a node. */
interface Content {
  readonly logs: number;
  /** Of each log. */
  readonly records: number;
  readonly isWrittenSingly?: boolean;
}

/** @param backup the directory of a complete backup */
type Trial = (context: Context, backup: string) => Promise<{ readonly ms: number; readonly result: Result }>;
type Result = { readonly backup: string } | { readonly dataDir: string };

const large = withContent(({ scaled }) => ({ logs: 1, records: scaled(1_500_000) }));
const singles = withContent(({ scaled }) => ({ logs: scaled(100), records: 100, isWrittenSingly: true }));
const small = withContent(({ scaled }) => ({ logs: scaled(2000), records: 1 }));

export const backupRows: readonly Row[] = [
  { name: 'backups/large', title: 'a backup of 1,500,000 records', ...large(firstBackup) },
  { name: 'backups/large-restore', title: 'a restore of 1,500,000 records', ...large(restore) },
  {
    name: 'backups/singles-restore',
    title: 'a restore of 100 logs with 100 records that were written one at a time',
    ...singles(restore),
  },
  { name: 'backups/small', title: 'the first backup of 2,000 small logs', ...small(firstBackup) },
  { name: 'backups/small-unchanged', title: 'a backup of 2,000 small logs with nothing new', ...small(backUp) },
  { name: 'backups/small-restore', title: 'a restore of 2,000 small logs', ...small(restore) },
];

function firstBackup(context: Context): ReturnType<Trial> {
  return backUp(context, newDirectory(context));
}

async function backUp(context: Context, backup: string): ReturnType<Trial> {
  const command = [...commandOf(context.checkout), 'backup', backup, ...serverFlagsOf(context.cluster)];
  return { ms: await timeProgram(context, command), result: { backup } };
}

async function restore(context: Context, backup: string): ReturnType<Trial> {
  const dataDir = newDirectory(context);
  const identity = ['--node-id', 'n1', '--cluster-name', clusterName];
  const command = [...commandOf(context.checkout), 'restore', backup, dataDir, ...identity];
  return { ms: await timeProgram(context, command), result: { dataDir } };
}

async function copy(context: Context, backup: string): ReturnType<Trial> {
  const target = newDirectory(context);
  const copyMs = await timeProgram(context, ['cp', '--recursive', '--reflink=never', backup, target]);
  return { ms: copyMs + (await timeProgram(context, ['sync', '--file-system', target])), result: { backup: target } };
}

/** A backup has all logs, so each content gets nodes of its own. */
function withContent(contentOf: (context: Context) => Content): (trial: Trial) => Omit<Row, 'name' | 'title'> {
  const node = bySdk(commitlogStreams);
  const nodeOfCopies: SystemOf<Streams> = (checkout) => ({ ...node(checkout), title: 'cp and sync' });
  const loadOf =
    (trial: Trial): Load<Streams> =>
    async (streams, context) => {
      const [content, backup] = [contentOf(context), join(context.cluster.dir, 'backup')];
      await context.once('backup', async () => {
        await fill(streams, content);
        await backUp(context, backup);
      });
      let last: Result;
      context.afterwards(() => check(last, content, context));
      return trials(async () => {
        const { ms, result } = await trial(context, backup);
        last = result;
        return ms;
      });
    };
  // Each command is a new process, and the first backup has warmed the node up.
  return (trial) => ({ warmUpFactor: 0, commitlog: on(node, loadOf(trial)), peer: on(nodeOfCopies, loadOf(copy)) });
}

function fill(streams: Streams, { logs, records, isWrittenSingly }: Content): Promise<void> {
  return forEachNumber({ count: logs, inFlight: 100 }, async (log) => {
    const name = `log-${log}`;
    await streams.create(name);
    if (!isWrittenSingly) return await inBulks(0, records, (numbers) => streams.appendBatch(name, numbers));
    for (let number = 0; number < records; number += 1) await streams.append(name, numberedValue(number));
  });
}

/** Starts a node from the result, and counts its records. */
async function check(result: Result, { logs, records }: Content, context: Context): Promise<void> {
  if ('backup' in result)
    return await check((await restore(context, result.backup)).result, { logs, records }, context);
  const cluster = await ProcessCluster.launch(plainNodes(context.checkout, { dataDir: () => result.dataDir }).nodes);
  try {
    await using client = await connectTo(await sdkOf(context.checkout), cluster);
    await forEachNumber({ count: logs, inFlight: 64 }, async (log) =>
      checkEqual(`records in log-${log}`, records, await countRecords(client, `log-${log}`)),
    );
  } finally {
    await cluster.stop();
  }
}

/** It stays until the node stops, because removing many files would slow the next trial down. */
function newDirectory({ cluster }: Context): string {
  return join(cluster.dir, newName());
}
