/** All rows, in the order in which they run. To add one, copy a similar one in `rows`. */
import type { Row } from './row.js';
import { appendRows, replicatedRows } from './rows/appends.js';
import { backupRows } from './rows/backups.js';
import { clientRows } from './rows/clients.js';
import { commandRows } from './rows/commands.js';
import { httpRows } from './rows/http.js';
import { kafkaRows } from './rows/kafka.js';
import { libraryRows } from './rows/library.js';
import { logRows } from './rows/logs.js';
import { lookupRows } from './rows/lookups.js';
import { readRows } from './rows/reads.js';
import { scheduleRows } from './rows/schedules.js';
import { startRows } from './rows/starts.js';
import { workerRows } from './rows/workers.js';

const table: readonly Row[] = [
  ...lookupRows,
  ...readRows,
  ...appendRows,
  ...replicatedRows,
  ...logRows,
  ...workerRows,
  ...scheduleRows,
  ...kafkaRows,
  ...commandRows,
  ...startRows,
  ...clientRows,
  ...backupRows,
  ...httpRows,
  ...libraryRows,
];

export function areaOf({ name }: Row): string {
  return name.split('/')[0]!;
}

/** @throws Error for an unknown name, or if no row is left */
export function chosenRows({ only, skip }: Readonly<Record<'only' | 'skip', string | undefined>>): readonly Row[] {
  const wanted = only?.split(',').flatMap(rowsNamed) ?? table;
  const skipped = skip?.split(',').flatMap(rowsNamed) ?? [];
  const rows = table.filter((row) => wanted.includes(row) && !skipped.includes(row));
  if (rows.length === 0) throw new Error('expected at least one row, but --skip leaves out all of them');
  return rows;
}

function rowsNamed(name: string): Row[] {
  const rows = table.filter((row) => [row.name, areaOf(row), row.target && 'targets'].includes(name.trim()));
  if (rows.length === 0) throw new Error(`expected a row, an area or "targets", found "${name}": see --list`);
  return rows;
}
