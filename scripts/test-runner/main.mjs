/**
 * Runs the tests of all packages.
 *
 *     npm test [-- PATH …]                    the quick tier
 *     npm run test:integration [-- PATH …]    all others
 *     pnpm test:all [PATH …]                  both
 *
 * With arguments, only the files whose paths contain one of them run. `--seed NUMBER` and
 * `--seed new` give random tests other cases. Each package gets its results in
 * `.results/vitest.json`, as if it had run alone.
 */
import { execFileSync, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, normalize } from 'node:path';
import { parseArgs } from 'node:util';
import { compilerOptions } from '../kit/compiler-options.mjs';
import { integerFlag } from '../kit/integer-flag.mjs';
import { testSeed } from '../kit/seed.mjs';
import { temporaryDirectory } from '../kit/temporary.mjs';
import { root, testedFolders } from '../workspace.mjs';
import { skippedIn } from './skipped.mjs';
import { isWaiting, testFiles, usesProgram } from './tiers.mjs';

/** @import { TestFile } from './skipped.mjs' */

function argumentsOf() {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: { tier: { type: 'string' }, seed: { type: 'string' } },
    });
    const seed = values.seed === 'new' ? randomInt(2 ** 32) : integerFlag('--seed', values.seed, 0, 0xffff_ffff);
    return { paths: positionals, tier: values.tier, seed: seed ?? testSeed() };
  } catch (error) {
    console.error(`${/** @type {Error} */ (error).message}\nusage: npm test -- [--seed NUMBER|new] [PATH …]`);
    process.exit(2);
  }
}

const { paths, tier, seed } = argumentsOf();
const env = { ...process.env, COMMITLOG_SEED: `${seed}`, TEST_TIER: tier };

/**
 * Runs projects of `all-tests.config.ts`.
 *
 * @type {(...projects: string[]) => Promise<{ hasPassed: boolean, files: TestFile[] }>}
 */
async function run(...projects) {
  const report = join(temporaryDirectory('commitlog-results-').path, 'vitest.json');
  const args = [
    ...['run', ...paths, '--config=scripts/test-runner/all-tests.config.ts', `--outputFile=${report}`],
    ...projects.map((name) => `--project=${name}`),
  ];
  // With a terminal as their output, both runs would redraw it.
  const child = spawn(process.execPath, [...compilerOptions, join(root, 'node_modules/vitest/vitest.mjs'), ...args], {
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

const wanted = testFiles(tier).filter((file) => paths.length === 0 || paths.some((path) => file.includes(path)));
if (wanted.some(usesProgram)) {
  execFileSync(process.execPath, [join(root, 'scripts/build/prepare.mjs'), '--no-types'], { stdio: 'inherit' });
}
const runs = await Promise.all([
  ...(wanted.some(isWaiting) ? [run('waiting')] : []),
  ...(wanted.every(isWaiting) ? [] : [run('computing', 'isolated')]),
]);
const files = runs.flatMap((each) => each.files);
for (const folder of testedFolders()) {
  const testResults = files.filter(({ name }) => normalize(name).startsWith(join(root, folder, '/')));
  if (testResults.length === 0) continue;
  mkdirSync(join(root, folder, '.results'), { recursive: true });
  writeFileSync(join(root, folder, '.results/vitest.json'), JSON.stringify({ ...countsOf(testResults), testResults }));
}

for (const line of files.flatMap(skippedIn)) console.log(line);
for (const { name, status } of files) if (status === 'failed') console.log(`FAILED ${name.slice(root.length)}`);
if (files.length === 0) console.log('no test file has run: expected parts of paths, such as packages/log/');
const hasPassed = files.length > 0 && runs.every((each) => each.hasPassed);
const { numTotalTests, numPassedTests, numFailedTests } = countsOf(files);
const skipped = numTotalTests - numPassedTests - numFailedTests;
const ran = `${tier ?? 'all'} tests, seed 0x${seed.toString(16)}: ${files.length} files, ${numPassedTests} passed, ${numFailedTests} failed, ${skipped} skipped`;
const rest = {
  quick: `; \`npm run test:integration\` runs the other ${testFiles('integration').length} files`,
  integration: `; \`npm test\` runs the other ${testFiles('quick').length} files`,
};
console.log(`${hasPassed ? 'ok' : 'FAILED'}: ${ran}${tier === 'quick' || tier === 'integration' ? rest[tier] : ''}`);
process.exitCode = hasPassed ? 0 : 1;
