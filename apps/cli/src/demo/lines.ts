/** A text, split into lines. */
export interface CutLines {
  /**
   * Views of the input: each is one line with its line feed, or a part of a line that is too long.
   * Concatenated, they are the input.
   */
  readonly pieces: readonly Buffer[];
  /** Number of lines. A line may consist of several pieces. */
  readonly lines: number;
}

const lineFeed = 0x0a;

/**
 * Splits bytes after every line feed. The bytes need not be text. What follows the last line feed
 * is a line, too.
 *
 * @param pieceBytesMax a longer line becomes several pieces
 */
export function cutLines(bytes: Buffer, pieceBytesMax: number): CutLines {
  const pieces: Buffer[] = [];
  let [at, lines] = [0, 0];
  while (at < bytes.length) {
    const furthest = Math.min(bytes.length, at + pieceBytesMax);
    const found = bytes.subarray(at, furthest).indexOf(lineFeed);
    const end = found === -1 ? furthest : at + found + 1;
    pieces.push(bytes.subarray(at, end));
    if (found !== -1 || end === bytes.length) lines += 1;
    at = end;
  }
  return { pieces, lines };
}
