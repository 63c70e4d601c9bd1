import { invisibleCharacters } from '@commitlog/runtime/internal';

/*
 * Clients choose the text of records. A character such as U+202E reverses the text after it, and
 * others hide text or control a terminal. The console writes them as escapes.
 */

const hex = (code: number, digits: number): string => code.toString(16).padStart(digits, '0');

/** Text for the page, with the escapes of `consume --format line`. Tabs and line feeds stay. */
export function visible(text: string): string {
  return text.replaceAll(invisibleCharacters, (character) => {
    if (character === '\t' || character === '\n') return character;
    if (character === '\r') return '\\r';
    const code = character.codePointAt(0)!;
    return code < 256 ? `\\x${hex(code, 2)}` : `\\u{${hex(code, 1)}}`;
  });
}

/** One line of JSON, which parses to the same value. */
export function visibleJson(value: object): string {
  const escaped = (unit: string): string => `\\u${hex(unit.charCodeAt(0), 4)}`;
  return JSON.stringify(value).replaceAll(invisibleCharacters, (character) =>
    character.split('').map(escaped).join(''),
  );
}
