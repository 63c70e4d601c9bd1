/**
 * Compares the working tree with each commit of scripts/released.json, and fails if a program
 * written for one of them would break. It also fails if the tree's public surface differs from
 * scripts/public-surface.txt, or has an addition that is not allowed.
 *
 *   pnpm test:compatibility [--json]
 */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import commits from '../released.json' with { type: 'json' };
import { root } from '../workspace.mjs';
import { forbiddenAdditions } from './additions.js';
import { findBreaks } from './breaks.js';
import { onlyWeImplement, unserved } from './exceptions.js';
import { Sources } from './sources.js';
import { surfaceOf } from './surface.js';
import { differences, listPath, parseList } from './surface-list.js';
import { checkOut } from './tree.js';

const { values } = parseArgs({ options: { json: { type: 'boolean' } } });
const trees = commits.map(checkOut);
const sources = new Sources([...trees, root]);
const found = await findBreaks(sources, trees, root, onlyWeImplement);

const releases = commits.map((commit, index) => {
  const excepted = unserved.filter((each) => each.commits.includes(commit)).flatMap(({ breaks }) => breaks);
  const outdated = excepted.filter((each) => !found[index]!.includes(each));
  const breaks = [
    ...found[index]!.filter((each) => !excepted.includes(each)),
    ...outdated.map((each) => `exceptions.ts lists "${each}", which no longer breaks`),
  ];
  console.log(`${commit}: ${breaks.length} breaks, ${excepted.length - outdated.length} exceptions`);
  for (const each of breaks) console.log(`  ${each}`);
  return { commit, breaks };
});

if (releases.some(({ breaks }) => breaks.length > 0)) {
  console.log('Keep the old form as a deprecated alias: see "Compatibility policy" in CONTRIBUTING.md.');
  process.exitCode = 1;
}

const current = surfaceOf(sources, root);
const forbidden = forbiddenAdditions(surfaceOf(sources, trees.at(-1)!), current);
const surface = forbidden.length > 0 ? forbidden : differences(parseList(readFileSync(listPath, 'utf8')), current);
console.log(`public surface: ${surface.length} problems`);
for (const each of surface) console.log(`  ${each}`);
if (surface.length > 0) {
  console.log(
    'Mark additions as @internal, or run `pnpm surface:accept`: see "The public surface" in CONTRIBUTING.md.',
  );
  process.exitCode = 1;
}
if (values.json) console.log(JSON.stringify({ releases, surface }));
