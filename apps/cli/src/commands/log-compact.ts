import { blockingText } from '@commitlog/api';
import type { CompactedLog, CompactOptions, LogDescription, LogDetails } from '@commitlog/client';
import { tombstoneMsDefault } from '@commitlog/record';
import type { Command } from 'commander';
import { confirmName } from '../confirmation.js';
import { type ConnectionOptions, withConnection } from '../connection.js';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { nonEmpty } from '../kinds.js';
import { withClient } from '../log-client.js';
import { awaitChange } from '../pause.js';
import { type Gain, gainOf, gainText, runningText } from '../presentation/compaction.js';
import { Progress } from '../presentation/progress.js';
import { age, count, some } from '../presentation/quantity.js';

/** Time in which a node removes the files with replaced values, once it has applied a run. */
const erasedWithinMs = 2 * 60_000;

export function logCompactCommand(parent: Command, invocation: Invocation): void {
  const { world, print } = invocation;
  withConnection(parent.command('compact'))
    .description('remove the replaced and deleted values of a compacted log now, and wait for that')
    .argument('<name>', 'name of a compacted log', nonEmpty)
    .addHelpText(
      'after',
      `
The nodes also compact by themselves, at least every 12 hours. --deadline limits each request, not the whole run. Ctrl-C ends only the wait.
The records before an open transaction are compacted at once, and the rest when it has ended.

Example, which erases one customer:
  commitlog produce --log customers --key ada --tombstone &&
  commitlog log compact customers`,
    )
    .action((name: string, options: ConnectionOptions) =>
      withClient(options, invocation, async ({ logs }, signal) => {
        const log = await awaitChange(logs.describe(name), signal, 'nothing was compacted');
        const progress = new Progress(world.err, world.clock);
        const compacting = logs.compact(name, { signal, onProgress: showOn(progress, log, invocation) });
        const outcome = `runs that have begun continue. To finish, run again: commitlog log compact ${name}`;
        const compacted = await awaitChange(compacting, signal, outcome).finally(() => progress.end());
        const gain = gainOf(compacted.flatMap(({ run }) => run ?? []));
        const partitions = log.partitions !== undefined && { partitions: compacted.map(shownPartition) };
        print({ json: { log: name, ...gain, erasedWithinMs, ...partitions }, text: reportOf(log, gain) });
      }),
    );
}

function showOn(
  progress: Progress,
  { partitions }: LogDetails,
  { world }: Invocation,
): NonNullable<CompactOptions['onProgress']> {
  let done = 0;
  const named = new Set<string>();
  return (log, { running, isDone, blockedBy }) => {
    // One transaction may hold back all partitions, and a producer uses its id again.
    const transaction = `${blockedBy?.id} ${blockedBy?.deadlineMs}`;
    if (blockedBy !== undefined && !named.has(transaction) && (running?.phase ?? 'waiting') === 'waiting') {
      named.add(transaction);
      progress.end();
      world.err.write(`commitlog: the compaction of "${log}" waits: ${blockingText(blockedBy)}\n`);
    }
    if (isDone) done += 1;
    const share = partitions === undefined ? '' : ` (${count(done)} of ${some(partitions, 'partition')} done)`;
    progress.show(() => `compacting ${log}${running === undefined ? '' : `: ${runningText(running)}`}${share}`);
  };
}

function shownPartition({ log, run }: CompactedLog): object {
  return { log, ...gainOf(run === undefined ? [] : [run]) };
}

function reportOf({ name, compaction = {} }: LogDetails, gain: Gain): string {
  if (gain.recordsBefore === 0) return `the log "${name}" has no records to compact\n`;
  const { minAgeMs = 0, tombstoneMs = tombstoneMsDefault } = compaction;
  const { heldBack, tombstones } = gain;
  const lines = [`compacted the log "${name}": ${gainText(gain)}`];
  if (heldBack > 0) {
    lines.push(
      `The minimum age of ${age(minAgeMs)} holds back ${some(heldBack, 'replaced record')}, which can still be read.`,
      `For no minimum age, run \`commitlog log change ${name} --min-age 0\`, and then compact again.`,
    );
  }
  lines.push(
    `Removed values leave the disks of running nodes within ${age(erasedWithinMs)}, and of others after their return.`,
  );
  if (tombstones > 0) {
    lines.push(`The log keeps ${some(tombstones, 'tombstone')}. Each shows its key for at least ${age(tombstoneMs)}.`);
  }
  return `${lines.join('\n')}\n`;
}

/**
 * Says what compaction means for the users of a log that does not have it yet, and asks.
 *
 * @throws CommandError unless the user agrees
 */
export async function confirmCompaction(
  { name, compaction, archive, retention }: LogDescription,
  options: { readonly yes?: boolean; readonly retention?: number; readonly maxBytes?: number },
  { world }: Invocation,
): Promise<void> {
  // The cluster refuses it for a log with an archive.
  if (compaction !== undefined || archive !== undefined) return;
  const undecided = [
    ...(retention.maxAgeMs !== undefined && options.retention === undefined ? ['--retention unlimited'] : []),
    ...(retention.maxBytes !== undefined && options.maxBytes === undefined ? ['--max-bytes unlimited'] : []),
  ];
  if (undecided.length > 0) {
    throw new CommandError(
      'usage',
      `the retention of "${name}" would also remove the current value of a key. To keep all keys, add ${undecided.join(' ')}. To keep a limit, give it again`,
    );
  }
  world.err.write(`Compaction removes each record of "${name}" whose key has a newer one, also if a group has not read it yet.
It may begin at once, and cannot be turned off. Earlier records without a key stay. From then on, these are refused:
  - reads and forks by the Durable Streams protocol (HTTP)
  - gRPC's Consume and ConsumeStream, and reads without accepts_gaps
  - new records without a key, and dead letters
`);
  if (options.yes) return;
  await awaitChange(confirmName(name, 'log', world, 'compact'), world.interruption(), 'nothing was changed');
}
