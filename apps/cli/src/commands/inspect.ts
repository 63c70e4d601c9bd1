import { basename, dirname, join } from 'node:path';
import type { SavedRanges } from '@commitlog/agent';
import { copyInBackup, isCompactedBackup, logDirectoryIn, readContents, storedIn } from '@commitlog/backup/internal';
import { inspectLog, type LogDescription, LogError } from '@commitlog/log';
import type { Command } from 'commander';
import type { Invocation } from '../invocation.js';
import { journalOf } from '../log-directory.js';
import { filesTable, segmentsTable } from '../presentation/log-files.js';
import { count, range } from '../presentation/quantity.js';
import type { World } from '../world.js';

interface Report extends LogDescription, SavedRanges {
  /** Why the log may have had more records than the report shows. */
  readonly journalProblem: string | undefined;
}

export function inspectCommand(parent: Command, { world, pathOf, print }: Invocation): void {
  parent
    .command('inspect')
    .description('print the segments, state and files of a log on disk, without reading its records; changes nothing')
    .argument('<dir>', 'directory of a log, or data directory of a node; the node must be stopped')
    .action(async (named: string) => {
      const dir = await logDirectoryIn(pathOf(named), world);
      const { journal, loss } = await journalOf(dir, world);
      const journalProblem = loss ?? (journal?.skipped && `not applied: ${journal.skipped}`);
      const description = await inspectLog({ dir }, { files: world.files, journal }).catch(async (cause: unknown) => {
        const isNoLog = cause instanceof LogError && cause.code === 'wrong-directory';
        if (!isNoLog || (await readContents(dir, world).catch(() => undefined)) === undefined) throw cause;
        const message = `${dir} is the backup of a cluster: name the directory of one log in ${join(dir, 'logs')}. BACKUP.json lists the directory of each log`;
        throw new LogError('wrong-directory', message, { path: dir, cause });
      });
      const { compacted, archived } = await earlierRanges(description, world);
      const report = { ...description, compacted, archived, journalProblem };
      print({ json: report, text: inWords(report) });
    });
}

/** The start and end of the files show neither compacted nor archived records. */
async function earlierRanges({ dir, start, segments }: LogDescription, world: World): Promise<SavedRanges> {
  if (basename(dir) === 'log') {
    if (start.index === 0) return {};
    // Loaded on demand, because it contains a whole server.
    const { savedRanges } = await import('@commitlog/agent');
    return await savedRanges(dirname(dir), world);
  }
  if (!isCompactedBackup({ start, end: segments.at(-1)!.end })) return {};
  const { firstOffset, nextOffset, summary } = await copyInBackup(await storedIn(dir, world), dir);
  return { compacted: summary?.last && { firstOffset, nextOffset } };
}

function inWords(report: Report): string {
  const { dir, identity, start, segments, hardState, synced, checkpoints, files } = report;
  const { compacted, archived, journalProblem, replayedEnd: end = segments.at(-1)!.end } = report;
  const facts = [
    ['directory', dir],
    ['log', `${identity.log} of cluster ${identity.cluster}`],
    ['start', `index ${count(start.index + 1)}, offset ${count(start.nextOffset)}`],
    ...(compacted
      ? [['compacted', `offsets ${range(compacted.firstOffset, compacted.nextOffset - 1)}, with gaps`]]
      : []),
    ...(archived ? [['archived', `offsets ${range(archived.firstOffset, archived.nextOffset - 1)}`]] : []),
    ['end', `index ${count(end.index)}, next offset ${count(end.nextOffset)}, term ${end.term}; there may be more`],
    ...(journalProblem ? [['journal', journalProblem]] : []),
    [
      'synced',
      synced === undefined
        ? 'unknown: SYNCED cannot be read'
        : `segment ${synced.segmentId} up to byte ${count(synced.position)}`,
    ],
    ['hard state', hardStateInWords(hardState)],
    ['checkpoints', checkpoints.map(({ index, term }) => `index ${count(index)} of term ${term}`).join(', ') || 'none'],
  ];
  return [
    facts.map(([name, value]) => `${name!.padEnd(12)} ${value}\n`).join(''),
    segmentsTable(segments),
    filesTable(files),
  ].join('\n');
}

function hardStateInWords(hardState: LogDescription['hardState']): string {
  if (hardState === undefined) return 'unknown: HARDSTATE cannot be read';
  const { term, vote, commitHint, storageId } = hardState;
  return `term ${term}, ${vote === null ? 'no vote' : `vote for ${vote}`}, committed up to index ${count(commitHint)} or more, storage ${storageId}`;
}
