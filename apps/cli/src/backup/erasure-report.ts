import type { Erasure, ErasureSelection } from '@commitlog/backup';
import { listed } from '@commitlog/backup/internal';
import type { Result } from '../invocation.js';
import { count, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';

/** What `backup --erase` shows before it asks. It leaves out no log, however many there are. */
export function erasureQuestion(erasure: Erasure, selection: ErasureSelection, dir: string): string {
  return `This erases ${summaryOf(erasure, selection, dir)} for good.\n${logsTable(erasure)}`;
}

/** What `backup --erase` prints on standard output. */
export function erasureReport(erasure: Erasure, selection: ErasureSelection, dir: string): Result {
  const text = `erased ${summaryOf(erasure, selection, dir)}\n${logsTable(erasure)}`;
  return { json: { dir, ...erasure }, lines: erasure.logs, text };
}

/** What stays of the erased records, or may come back. */
export function erasureWarnings({ inLastRun, forks, unknownCopies, damage }: Erasure): readonly string[] {
  return [
    ...listed(
      'the cluster had these logs at the last run',
      inLastRun,
      'Unless they are deleted and purged there, the next run copies them again.',
    ),
    ...listed('these forks lose the records of their source', forks, 'They keep their own records.'),
    ...listed(
      'these copies stay, because no restore point says which log they belong to',
      unknownCopies,
      'To erase one, use --delete-copy.',
    ),
    ...listed('these damaged restore points may still name the logs', damage, 'A run with --repair removes them.'),
  ];
}

function summaryOf({ logs, copies, points }: Erasure, { onlyEarlierCopies }: ErasureSelection, dir: string): string {
  const what = onlyEarlierCopies
    ? some(copies.length, 'earlier copy', 'earlier copies')
    : `${some(logs.length, 'log')} with ${some(copies.length, 'copy', 'copies')}`;
  return `${what} from ${some(points, 'restore point')} of ${dir}`;
}

function logsTable({ logs }: Erasure): string {
  const rows = logs.map(({ log, points }) => [log, count(points)]);
  return rows.length === 0 ? '' : `\n${table(['log', numeric('points')], rows)}`;
}
