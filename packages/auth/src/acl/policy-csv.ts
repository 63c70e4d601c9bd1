import { BracketAwareCsvParser } from 'casbin';
import { parse } from 'csv-parse/sync';

/** The first value, which names the kind of line, and the separator after it. */
const kindAndSeparator = /^\s*"?\s*\w+\s*"?\s*([,;\t])/;

/** A value that begins with white space other than a space or tab, such as U+00A0. */
const leadingInvisibleSpace = /[,;\t][ \t]*([^\S \t])\s*[^\s,;]/;

/** Keeps commas inside parentheses, as Casbin does. */
const casbinParser = new BracketAwareCsvParser({
  parse(line: string): string[][] {
    const separator = kindAndSeparator.exec(line)?.[1] ?? ',';
    return parse(line, { delimiter: separator, trim: true, relax_quotes: true }) as string[][];
  },
});

/** Whether a line has no values: it is blank, a comment, or an empty row of a spreadsheet. */
export function isWithoutValues(line: string): boolean {
  return /^[\s",;]*(#|$)/.test(line);
}

/**
 * Splits a line of a policy into its values. Accepts what spreadsheets save: commas, semicolons or
 * tabs as separator, quoted values, and empty cells at the end.
 *
 * @throws Error for unbalanced quotes or parentheses, and for an invisible space before a value
 */
export function valuesOf(line: string): string[] {
  // csv-parse would trim it, although Casbin's own parser takes it for a part of the value.
  const invisible = leadingInvisibleSpace.exec(line)?.[1]?.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  if (invisible !== undefined)
    throw new Error(`a value begins with the invisible character U+${invisible}, so remove it`);
  const values = casbinParser.parse(line.trim())?.[0] ?? [];
  const trimmed = values.map((value) => value.replace(/^[ \t]+|[ \t]+$/g, ''));
  return trimmed.slice(0, trimmed.findLastIndex((value) => value !== '') + 1);
}
