import { visible } from './invisible.js';

/** The heading of a column of text, or the result of {@link numeric}. */
export type Column = string | { readonly heading: string; readonly isNumber: true };

/** A column of numbers, which are aligned right. */
export function numeric(heading: string): Column {
  return { heading, isNumber: true };
}

export interface TableOptions {
  /** Maximum number of rows; rows in the middle are omitted. Unlimited by default. */
  readonly rowsMax?: number;
}

/** Formats rows below headings. Columns are as wide as their widest cell. */
export function table(
  columns: readonly Column[],
  rows: readonly (readonly string[])[],
  options: TableOptions = {},
): string {
  const headings = columns.map((column) => (typeof column === 'string' ? column : column.heading));
  const shown = abridged(
    rows.map((row) => row.map(visible)),
    options.rowsMax ?? Number.POSITIVE_INFINITY,
  );
  const cells = [headings, ...shown.filter((row) => typeof row !== 'string')];
  // Spreading 100,000 rows into `Math.max` could overflow the stack.
  const widths = columns.map((_, at) => cells.reduce((width, row) => Math.max(width, row[at]!.length), 0));
  const padded = (cell: string, at: number): string =>
    typeof columns[at] === 'string' ? cell.padEnd(widths[at]!) : cell.padStart(widths[at]!);
  const lines = [headings, ...shown].map((row) => (typeof row === 'string' ? row : row.map(padded).join('  ')));
  return lines.map((text) => `  ${text.trimEnd()}\n`).join('');
}

function abridged(rows: readonly (readonly string[])[], rowsMax: number): (readonly string[] | string)[] {
  if (rows.length <= rowsMax) return [...rows];
  const head = Math.ceil((rowsMax - 1) / 2);
  const tail = rowsMax - 1 - head;
  const left = rows.length - head - tail;
  return [...rows.slice(0, head), `… ${left} more …`, ...rows.slice(rows.length - tail)];
}
