/**
 * `pnpm test:all [PATH …]` runs all tests, or the files whose paths contain one of the arguments.
 *
 * The tests of the apps mostly wait, and those of the packages mostly compute, so both run at the
 * same time. Each package gets its results in `.results/vitest.json`, as if it had run alone.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, normalize } from 'node:path';
import { commitSeed } from './seed.mjs';
import { temporaryDirectory } from './temporary.mjs';
import { root, testedFolders } from './workspace.mjs';

/** @typedef {{ name: string, status: string, assertionResults: { status: string }[] }} TestFile */

const paths = process.argv.slice(2);
const env = { ...process.env, COMMITLOG_SEED: `${commitSeed()}`, TEST_NODE_VERSION: process.version };

/**
 * Runs projects of `all-tests.config.ts`.
 *
 * @type {(...projects: string[]) => Promise<{ hasPassed: boolean, files: TestFile[] }>}
 */
async function run(...projects) {
  const report = join(temporaryDirectory('commitlog-results-').path, 'vitest.json');
  const args = [
    ...['run', ...paths, '--config=scripts/all-tests.config.ts', `--outputFile=${report}`, '--passWithNoTests'],
    ...projects.map((name) => `--project=${name}`),
  ];
  // With a terminal as their output, both runs would redraw it.
  const child = spawn(process.execPath, [join(root, 'node_modules/vitest/vitest.mjs'), ...args], {
    cwd: root,
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  child.stdout.pipe(process.stdout);
  process.once('exit', () => child.kill());
  const [exitCode] = await once(child, 'close');
  if (!existsSync(report)) return { hasPassed: false, files: [] };
  return { hasPassed: exitCode === 0, files: JSON.parse(readFileSync(report, 'utf8')).testResults };
}

function countsOf(/** @type {TestFile[]} */ files) {
  const tests = files.flatMap(({ assertionResults }) => assertionResults);
  const count = (/** @type {string} */ status) => tests.filter((test) => test.status === status).length;
  return { numTotalTests: tests.length, numPassedTests: count('passed'), numFailedTests: count('failed') };
}

const runs = await Promise.all([run('apps'), run('packages', 'isolated')]);
const files = runs.flatMap((each) => each.files);
for (const folder of testedFolders()) {
  const testResults = files.filter(({ name }) => normalize(name).startsWith(join(root, folder, '/')));
  if (testResults.length === 0) continue;
  mkdirSync(join(root, folder, '.results'), { recursive: true });
  writeFileSync(join(root, folder, '.results/vitest.json'), JSON.stringify({ ...countsOf(testResults), testResults }));
}

for (const { name, status } of files) if (status === 'failed') console.log(`FAILED ${name.slice(root.length)}`);
if (files.length === 0) console.log('no test file has run: expected parts of paths, such as packages/log/');
const hasPassed = files.length > 0 && runs.every((each) => each.hasPassed);
const { numPassedTests, numFailedTests } = countsOf(files);
console.log(
  `${hasPassed ? 'ok' : 'FAILED'}: ${files.length} files, ${numPassedTests} tests passed, ${numFailedTests} failed`,
);
process.exitCode = hasPassed ? 0 : 1;
