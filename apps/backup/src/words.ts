import type { OffsetRange } from './history-parts.js';

/** Maximum number of logs that a message names. */
export const rowsMax = 50;

export function count(value: number): string {
  return value.toLocaleString('en-US');
}

export function offsetsOf({ firstOffset, nextOffset }: OffsetRange): string {
  return nextOffset - firstOffset === 1 ? count(firstOffset) : `${count(firstOffset)} to ${count(nextOffset - 1)}`;
}

/** A time as `--at` accepts it. */
export function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

/** A message with one line for each row. Returns no message without rows. */
export function listed(title: string, rows: readonly string[], advice: string): string[] {
  const more = rows.length > rowsMax ? [`and ${count(rows.length - rowsMax)} more`] : [];
  return rows.length === 0 ? [] : [`${title}:\n  ${[...rows.slice(0, rowsMax), ...more].join('\n  ')}\n${advice}`];
}
