import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { testFiles, tierOf } from '../test-runner/tiers.mjs';
import { root, testedFolders } from '../workspace.mjs';

function sourcesIn(folder: string): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = folder === '' ? entry.name : `${folder}/${entry.name}`;
    if (entry.isDirectory()) return /^(\.|node_modules$|dist$)/.test(entry.name) ? [] : sourcesIn(path);
    return /\.[cm]?[jt]s$/.test(entry.name) ? [path] : [];
  });
}

const looksLikeTest = (path: string, source: string) =>
  /\.(test|spec)\.[cm]?[jt]s$/.test(path) ||
  (source.includes("from 'vitest'") && /^(it|test|describe)[.(]/m.test(source));

it('every test file is in a tier', () => {
  const tests = sourcesIn('').filter((path) => looksLikeTest(path, readFileSync(join(root, path), 'utf8')));
  // `test:http` runs these.
  const ofTiers = tests.filter((path) => !/^harness\/http\/[^/]+\.suite\.ts$/.test(path));
  expect(ofTiers.sort()).toEqual([...testFiles('quick'), ...testFiles('integration')].sort());
});

it('the quick tier covers every package', () => {
  const quick = testFiles('quick');
  expect(testedFolders().filter((folder) => !quick.some((path) => path.startsWith(`${folder}/`)))).toEqual([]);
});

it.each([
  ['packages/log/test/segment.test.ts', 'quick'],
  ['apps/cli/test/commands/dev.integration.test.ts', 'integration'],
  ['packages/log/test/segment.spec.ts', undefined],
  ['packages/log/src/segment.test.ts', undefined],
  ['deploy/test/helm.test.ts', undefined],
])('the tier of %s is %s', (path, tier) => {
  expect(looksLikeTest(path, '')).toBe(true);
  expect(tierOf(path)).toBe(tier);
});
