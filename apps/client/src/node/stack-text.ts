import { cutErrorText } from '@commitlog/api/client';
import { reasonsOf, summaryOf } from '../thrown.js';

const causesMax = 4;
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
  return linesOf(thrown)
    .map((line) => `  ${cutErrorText(line).replaceAll(invisible, escaped)}`)
    .join('\n');
}

function linesOf(thrown: unknown): string[] {
  // Iterating a set includes its additions.
  const errors = new Set([thrown]);
  for (const error of errors) for (const reason of reasonsOf(error)) if (errors.size <= causesMax) errors.add(reason);
  return [...errors].flatMap((error, at) => {
    const lines = `${at === 0 ? '' : 'caused by '}${stackOf(error) ?? summaryOf(error)}`.split('\n');
    if (lines.length > 2 * endLines) lines.splice(endLines, lines.length - 2 * endLines, '…');
    return lines;
  });
}

function stackOf(thrown: unknown): string | undefined {
  try {
    const { stack } = Object(thrown) as Partial<Error>;
    return typeof stack === 'string' ? stack : undefined;
  } catch {
    // A getter has thrown.
    return undefined;
  }
}
