import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from './isolated.js';

/** The first code block of a language in a section of docs/deploy.md, or of another page. */
export function blockOf(heading: string, language: 'sh' | 'yaml', path = 'docs/deploy.md'): string {
  const page = readFileSync(join(repository, path), 'utf8');
  const [, section = ''] = page.split(`\n${heading}\n`);
  const [, block] = section.split(/\n## /)[0]!.split(`\n\`\`\`${language}\n`);
  if (block === undefined) throw new Error(`${path} has no ${language} block below "${heading}"`);
  return block.split('```')[0]!;
}
