import { AuthError } from '../errors.js';

/** A file that begins with this line is complete only if its last line is {@link end}. */
const announcement = '# Whole only with its last line, "# end".';
const end = '# end';

/**
 * Refuses a file that is empty, or that was cut short after announcing how it ends. A policy that
 * lost its last lines may have lost denials, so the files in this package announce their end.
 *
 * @throws AuthError `policy`
 */
export function requireComplete(text: string, path: string): void {
  const lines = text
    .split('\n')
    .map(withoutCells)
    .filter((line) => line !== '');
  if (lines.length === 0) throw new AuthError('policy', `${path} is empty`, { path });
  if (lines[0] !== withoutCells(announcement) || lines.at(-1) === withoutCells(end)) return;
  const endAt = text.split('\n').map(withoutCells).lastIndexOf(withoutCells(end));
  const message =
    endAt === -1
      ? `${path} was cut short: its first line says that the last one is "${end}". Copy the file again, or add that line if the file is complete`
      : `${path} continues after "${end}" in line ${endAt + 1}: move that line to the end of the file`;
  throw new AuthError('policy', message, { path });
}

/** A spreadsheet takes a comment for cells, and adds quotes and separators to it. */
function withoutCells(line: string): string {
  return line.replace(/[\s",;]/g, '');
}
