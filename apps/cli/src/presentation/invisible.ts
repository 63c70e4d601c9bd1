import { invisibleCharacters } from '@commitlog/runtime/internal';
import { type Output, withText } from '../world.js';

/*
 * Other clients choose much of what commands print. Control characters would move the cursor or
 * set the clipboard, and U+202E reverses the text after it. So results, messages, tables and
 * records are escaped here, and a command need not know which of its fields are safe.
 */

const named: Readonly<Record<string, string>> = { '\t': '\\t', '\n': '\\n', '\r': '\\r' };

/** Text on one line, such as a cell of a table. */
export function visible(text: string): string {
  return text.replaceAll(invisibleCharacters, escaped);
}

/** Text that keeps its tabs and line feeds. */
export function visibleLines(text: string, escapeOf: (character: string) => string = escaped): string {
  return text.replaceAll(invisibleCharacters, (each) => (each === '\t' || each === '\n' ? each : escapeOf(each)));
}

/** One line of JSON, which parses to the same value. */
export function visibleJson(value: object): string {
  const ofUnit = (unit: string): string => `\\u${hexOf(unit, 4)}`;
  return visibleLines(JSON.stringify(value), (character) => character.split('').map(ofUnit).join(''));
}

/** An output that escapes text. Bytes pass unchanged. */
export function visibleOutput(output: Output): Output {
  return withText(output, visibleLines);
}

/** The code point of a character, with at least this number of digits. */
export function hexOf(character: string, digits: number): string {
  return character.codePointAt(0)!.toString(16).padStart(digits, '0');
}

function escaped(character: string): string {
  const hex = hexOf(character, 2);
  return named[character] ?? (hex.length === 2 ? `\\x${hex}` : `\\u{${hex}}`);
}
