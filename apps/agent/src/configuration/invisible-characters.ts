import type { Misplaced } from './sources.js';

/** Characters that look like a space or like nothing. For YAML they are part of a word. */
const invisible = /(?! )[\p{Zs}\p{Cf}\u2028\u2029]/u;
const noBreakSpaces = '\u00a0\u2007\u202f';

/**
 * Finds causes of problems that an editor does not show: line ends of CR alone, and the special
 * spaces in text that was copied from a web page.
 *
 * @param isWrong whether the line with this origin, such as `agent.yaml:3`, may have a problem
 * @returns the first cause of each kind
 */
export function invisibleCauses(
  { content, name }: { readonly content: string; readonly name: string },
  isWrong: (origin: string) => boolean,
): Misplaced[] {
  let lineEnd: Misplaced | undefined;
  let space: Misplaced | undefined;
  for (const [at, line] of content
    .replace(/^\uFEFF/, '')
    .split(/\r?\n/)
    .entries()) {
    const place = { path: '', origin: `${name}:${at + 1}` };
    // After a comment, a CR hides the settings that follow, and their problems have no line.
    if (line.includes('\r')) lineEnd ??= { ...place, expected: 'line ends of LF or CR LF', value: 'CR alone' };
    const found = invisible.exec(line.replace(/(^|[ \t])#.*/, ''));
    if (found === null || space !== undefined || !isWrong(place.origin)) continue;
    space = { ...place, expected: `a plain space or nothing in column ${found.index + 1}`, value: nameOf(found[0]) };
  }
  return [lineEnd, space].filter((cause) => cause !== undefined);
}

function nameOf(character: string): string {
  const code = character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0');
  return `${noBreakSpaces.includes(character) ? 'a no-break space' : 'an invisible character'} (U+${code})`;
}
