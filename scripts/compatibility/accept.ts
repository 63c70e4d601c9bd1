/**
 * Writes the public surface of the working tree to scripts/public-surface.txt, unless it has an
 * addition that is not allowed.
 *
 *   pnpm surface:accept
 */
import { readFileSync, writeFileSync } from 'node:fs';
import commits from '../released.json' with { type: 'json' };
import { root } from '../workspace.mjs';
import { forbiddenAdditions } from './additions.js';
import { Sources } from './sources.js';
import { surfaceOf } from './surface.js';
import { additions, describeItem, formatList, listPath, parseList } from './surface-list.js';
import { checkOut } from './tree.js';

const release = checkOut(commits.at(-1)!);
const sources = new Sources([release, root]);
const current = surfaceOf(sources, root);
const forbidden = forbiddenAdditions(surfaceOf(sources, release), current);

if (forbidden.length > 0) {
  for (const each of forbidden) console.log(each);
  console.log('The list is unchanged: see "The public surface" in CONTRIBUTING.md.');
  process.exitCode = 1;
} else {
  const listed = parseList(readFileSync(listPath, 'utf8'));
  writeFileSync(listPath, formatList(current));
  for (const item of additions(listed, current)) console.log(`added ${describeItem(item)}`);
  for (const item of additions(current, listed)) console.log(`removed ${describeItem(item)}`);
}
