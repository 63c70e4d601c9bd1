/**
 * Compares the working tree with each commit of scripts/released.json, and fails if a program
 * written for one of them would break.
 *
 *   pnpm test:compatibility [--json]
 */
import { parseArgs } from 'node:util';
import commits from '../released.json' with { type: 'json' };
import { root } from '../workspace.mjs';
import { findBreaks } from './breaks.js';
import { onlyWeImplement, unserved } from './exceptions.js';
import { checkOut } from './tree.js';

const { values } = parseArgs({ options: { json: { type: 'boolean' } } });
const found = await findBreaks(commits.map(checkOut), root, onlyWeImplement);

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
if (values.json) console.log(JSON.stringify({ releases }));
