/** Reads the links and the code blocks of Markdown files. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * @param {string} page path of the file
 * @param {string} language such as `sh`; empty for blocks that show output
 * @returns {string[]} the content of each code block in that language
 */
export function codeBlocksOf(page, language) {
  const blocks = [...readFileSync(page, 'utf8').matchAll(/^ *```(\w*)\n(.*?)^ *```$/gms)];
  return blocks.flatMap(([, found, content = '']) => (found === language ? [content] : []));
}

/** The text of a page without its code blocks. */
export const proseOf = (/** @type {string} */ page) => readFileSync(page, 'utf8').replaceAll(/```.*?```/gs, '');

/**
 * The anchors of a page's headings, as GitHub names them.
 *
 * @type {(page: string) => string[]}
 */
function anchorsOf(page) {
  return [...proseOf(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}_\- ]/gu, '')
      .replaceAll(' ', '-'),
  );
}

/**
 * The relative links of a page that lead to no file, or to no heading.
 *
 * @type {(page: string) => string[]}
 */
export function brokenLinksOf(page) {
  const links = [...proseOf(page).matchAll(/(?<=\]\()(?!\w+:)([^)#\s]*)(?:#([^)\s]*))?(?=\))/g)];
  return links.flatMap(([link, path, anchor]) => {
    const target = path ? join(dirname(page), path) : page;
    if (!existsSync(target)) return [link];
    return anchor === undefined || !target.endsWith('.md') || anchorsOf(target).includes(anchor) ? [] : [link];
  });
}
