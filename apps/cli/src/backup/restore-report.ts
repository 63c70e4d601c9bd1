import type { RestoreResult } from '@commitlog/backup';
import { missingInWords } from '@commitlog/backup/internal';
import type { Result } from '../invocation.js';
import { count, moment, range, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';
import { countOfLogs, labelOfLog } from './log-names.js';

interface Request {
  readonly sources: readonly string[];
  readonly dataDir: string;
  readonly nodeId: string;
  /** The address of the new cluster's archive. */
  readonly archive?: string | undefined;
  readonly rehearsal?: boolean | undefined;
}

/** Maximum number of logs in a list for people. */
const rowsMax = 50;
const columns = ['log', numeric('records'), 'offsets', numeric('last term'), 'last append'];

/** What `restore` prints. */
export function restoreReport(
  result: RestoreResult,
  { sources, dataDir, nodeId, archive, rehearsal }: Request,
): Result {
  const { groups, missing, lost, catalogDamage, point } = result;
  const logs = result.logs.map(({ lastAppendTimeMs, ...log }) => ({ ...log, lastAppend: moment(lastAppendTimeMs) }));
  const { log: _, ...ofDefault } = logs[0]!;
  const records = logs.reduce((sum, log) => sum + log.records, 0);
  const rows = logs.map((log) => [
    ...[labelOfLog(log.log), count(log.records), range(log.firstOffset, log.nextOffset - 1)],
    ...[count(log.lastTerm), log.lastAppend],
  ]);
  const andGroups = groups.length === 0 ? '' : `, and ${some(groups.length, 'consumer group')},`;
  const notes = [
    ...(missing.length === 0 ? [] : [`  missing      ${missingInWords(missing)}\n`]),
    ...result.lossLines.map((loss) => `  lost         ${loss}\n`),
    ...archiveNotes(result, archive).map((note) => `  archive      ${note}\n`),
    ...(rehearsal ? ['  rehearsal    This cluster cannot be written to the backup of another one.\n'] : []),
  ];
  const pointTime = point?.timeMs === undefined ? undefined : moment(point.timeMs);
  return {
    json: {
      ...{ source: sources[0], sources, dataDir, nodeId, archive, point: pointTime, ...ofDefault },
      ...{ logs, groups, missing, lost, catalogDamage },
    },
    text: `restored ${some(records, 'record')} of ${countOfLogs(logs.map(({ log }) => log))}${andGroups} to ${dataDir}

${table(columns, rows, { rowsMax })}
${notes.join('')}  may be lost  ${possibleLoss(result, pointTime)}
               Programs that repeat an append from before may append its record twice.

Start node ${nodeId} with this directory. Then start the other nodes with empty directories and --join.
`,
  };
}

function archiveNotes({ hadArchive, clusterId }: RestoreResult, url: string | undefined): readonly string[] {
  if (!hadArchive) return [];
  const former = `The archive below ${clusterId}/ belongs to the former cluster, which needs it if it still runs or may run again.`;
  return url === undefined ? [former] : [`Set archive.url to ${url} on all nodes.`, former];
}

function possibleLoss({ nodes }: RestoreResult, pointTime: string | undefined): string {
  const run = pointTime === undefined ? 'the last run of the backup' : `the run of the backup at ${pointTime}`;
  if (nodes === 0) return `Every record that was appended after ${run}.`;
  return `Every record that was acknowledged while ${nodes === 1 ? 'this node was' : 'these nodes were'} down or behind. The other
               nodes had these records, so nothing here shows how many there were.`;
}
