import { cutErrorText } from '@commitlog/api/client';
import { describeThrown } from '../failures.js';

const causesMax = 3;
/** Of a longer stack, this many lines are kept at each end. */
const endLines = 15;
/** These control a terminal, or hide or reverse text. */
const invisible = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/**
 * The stack of an error and of its causes, for a terminal. Messages may contain record data, so
 * lines are cut, escaped and indented. Other properties are left out: those of an HTTP client's
 * error often contain credentials.
 */
export function stackText(thrown: unknown): string {
  const escaped = (character: string): string => `\\u{${character.codePointAt(0)!.toString(16)}}`;
  return linesOf(thrown, 0)
    .map((line) => `  ${cutErrorText(line).replaceAll(invisible, escaped)}`)
    .join('\n');
}

function linesOf(thrown: unknown, depth: number): string[] {
  const { stack, cause } = partsOf(thrown);
  const text = typeof stack === 'string' ? stack : describeThrown(thrown);
  const lines = (depth === 0 ? text : `caused by ${text}`).split('\n');
  if (lines.length > 2 * endLines) lines.splice(endLines, lines.length - 2 * endLines, '…');
  return cause === undefined || depth === causesMax ? lines : [...lines, ...linesOf(cause, depth + 1)];
}

function partsOf(thrown: unknown): { readonly stack?: unknown; readonly cause?: unknown } {
  try {
    const { stack, cause } = Object(thrown) as Partial<Error>;
    return { stack, cause };
  } catch {
    // A getter has thrown.
    return {};
  }
}
