/**
 * Runs all checks, and continues after a failure so that one run shows all failures. The last line
 * is `N passed, N failed`: each test counts, and each other step counts as one.
 *
 * `.ci/run STEP …` runs only these steps, and `pnpm ci:package NAME` the checks of one package.
 */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { testSeed } from '../kit/seed.mjs';
import { temporaryDirectory } from '../kit/temporary.mjs';
import { root } from '../workspace.mjs';
import { choose } from './choice.mjs';
import { runSteps } from './schedule.mjs';

/** @import { TestFile } from '../test-runner/skipped.mjs' */
/** @import { Step, Verdict } from './steps.mjs' */

function choiceOf(/** @type {string[]} */ args) {
  try {
    return choose(args);
  } catch (error) {
    console.error(`${/** @type {Error} */ (error).message}\nusage: .ci/run [STEP …], or pnpm ci:package NAME`);
    process.exit(2);
  }
}

const { steps: all, folders } = choiceOf(process.argv.slice(2));

/**
 * `failures` has a line for each failed test, so that the end of the output says what to look for.
 *
 * @typedef {{ passed: number, failed: number, failures: string[] }} Count
 */

const environment = {
  ...process.env,
  // The steps start thousands of processes that load the same modules.
  NODE_COMPILE_CACHE: temporaryDirectory('commitlog-compiled-').path,
  NO_COLOR: '1',
  FORCE_COLOR: undefined,
  // Also for the simulations, so that a failure comes from a change.
  COMMITLOG_SEED: `${testSeed()}`,
};

/** The result file of each suite. */
function suites() {
  return folders.map((folder) => ({ folder, results: join(root, folder, '.results/vitest.json') }));
}

/** @type {(what: string) => Count} */
const oneFailure = (what) => ({ passed: 0, failed: 1, failures: [what] });

/** The test counts of one suite. */
function countOf(/** @type {{ folder: string, results: string }} */ { folder, results }) {
  if (!existsSync(results)) return oneFailure(`${folder}: the tests left no result`);
  const { numTotalTests, numPassedTests, testResults } = JSON.parse(readFileSync(results, 'utf8'));
  if (numTotalTests === 0 && testResults.length === 0) return oneFailure(`${folder}: there are no tests`);
  const failures = testResults.flatMap(failuresOf);
  return { passed: numPassedTests, failed: failures.length, failures };
}

/**
 * A file that failed without a failed test, because it could not be loaded or set up, counts as
 * one.
 *
 * @type {(file: TestFile) => string[]}
 */
function failuresOf({ name, status, message, assertionResults }) {
  const line = (/** @type {string} */ test, /** @type {string | undefined} */ error) =>
    `${relative(root, name)}: ${test}: ${error?.split('\n')[0]}`;
  const failed = assertionResults.filter((test) => test.status === 'failed');
  if (status === 'failed' && failed.length === 0) return [line('cannot be loaded or set up', message)];
  return failed.map(({ fullName, failureMessages }) => line(fullName, failureMessages[0]));
}

/** @type {(counts: Count[]) => Count} */
function sum(counts) {
  /** @type {Count} */
  const total = { passed: 0, failed: 0, failures: [] };
  for (const { passed, failed, failures } of counts) {
    total.passed += passed;
    total.failed += failed;
    total.failures.push(...failures);
  }
  return total;
}

/** @type {(verdict: Verdict, output: string) => boolean} */
function reportsSuccess(verdict, output) {
  try {
    return verdict(JSON.parse(output.trimEnd().split('\n').at(-1) ?? ''));
  } catch {
    console.log('the last line is not the JSON object that was expected');
    return false;
  }
}

/** @type {(step: Step, exitCode: number | null, output: string) => Count} */
function judge(step, exitCode, output) {
  if (step.judged === 'tests') {
    const count = sum(
      suites()
        .filter(({ folder }) => step.tested?.includes(basename(folder)) ?? true)
        .map(countOf),
    );
    const isUnexplained = exitCode !== 0 && count.failed === 0;
    return isUnexplained ? sum([count, oneFailure(`exit status ${exitCode}, although no test failed`)]) : count;
  }
  const isGood = exitCode === 0 && (step.judged === 'exit' || reportsSuccess(step.judged, output));
  return isGood ? { passed: 1, failed: 0, failures: [] } : oneFailure(`exit status ${exitCode}`);
}

/**
 * The standard output of a step that accompanies another is printed when it ends, in one piece.
 *
 * @type {(step: Step) => Promise<{ exitCode: number | null, output: string }>}
 */
function run({ name, what, command, judged, isBackground = false, isAlongside = false }) {
  const isHeldBack = isBackground || isAlongside;
  // Tests run again, although turbo has cached their results. Other steps share one build.
  const env = judged === 'tests' ? { ...environment, TURBO_FORCE: 'true' } : environment;
  const title = `\n=== ${name}: ${what}\n$ ${command}\n`;
  if (!isHeldBack) process.stdout.write(title);
  return new Promise((resolve, reject) => {
    const line = isBackground ? `nice -n 19 ${command}` : command;
    const child = spawn(line, { cwd: root, env, shell: true, stdio: ['ignore', 'pipe', 'inherit'] });
    let output = '';
    child.stdout.on('data', (/** @type {Buffer} */ chunk) => {
      if (!isHeldBack) process.stdout.write(chunk);
      // The end matters most, so the output's start is dropped.
      output = (output + chunk).slice(-65_536);
    });
    child.on('error', reject);
    child.on('close', (exitCode) => {
      if (isHeldBack) process.stdout.write(title + output);
      resolve({ exitCode, output });
    });
  });
}

const seconds = (/** @type {number} */ since) => `${((performance.now() - since) / 1000).toFixed(1)} s`;

/**
 * A step reports a check that it has left out in a line that begins with `skipped`.
 *
 * @type {(step: Step) => Promise<{ count: Count, line: string, skipped: string[] }>}
 */
async function runAndJudge(step) {
  const stepStarted = performance.now();
  // Otherwise a suite that ends without a result would be counted by that of an earlier run.
  if (step.judged === 'tests') for (const suite of suites()) rmSync(suite.results, { force: true });
  const { exitCode, output } = await run(step);
  const count = judge(step, exitCode, output);
  const line = `${count.failed === 0 ? 'ok    ' : 'FAILED'} ${step.name.padEnd(13)} ${seconds(stepStarted).padStart(8)}  ${count.passed} passed, ${count.failed} failed`;
  console.log(line);
  return { count, line, skipped: output.match(/^skipped .*/gim) ?? [] };
}

const started = performance.now();
const results = await runSteps(all, runAndJudge);
for (const { skipped } of results) if (skipped.length > 0) console.log(`\n${skipped.join('\n')}`);
const summary = results.flatMap(({ count, line }) => [line, ...count.failures.map((failure) => `       ${failure}`)]);
const total = sum(results.map(({ count }) => count));
console.log(`\n${summary.join('\n')}\ntotal ${seconds(started)}`);
console.log(`${total.passed} passed, ${total.failed} failed`);
process.exitCode = total.failed === 0 ? 0 : 1;
