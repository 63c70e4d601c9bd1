/**
 * Runs all checks, and continues after a failure so that one run shows all failures. The last line
 * is `N passed, N failed`: each test counts, and each other step counts as one.
 *
 * `pnpm ci:package NAME` runs the checks of one package only.
 */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { testSeed } from '../kit/seed.mjs';
import { root, testedFolders, workspacePackages } from '../workspace.mjs';
import { steps, stepsOf } from './steps.mjs';

/** @import { Step, Verdict } from './steps.mjs' */

const packages = workspacePackages();
const [chosen] = process.argv.slice(2);
/** The only package to check; by default the whole repository is checked. */
const only = packages.find(({ name, folder }) => name === chosen || basename(folder) === chosen);
if (chosen !== undefined && only === undefined) {
  const names = packages.map(({ folder }) => basename(folder)).join(', ');
  console.error(`expected the name of a package (${names}); found "${chosen}"`);
  process.exit(2);
}

/**
 * `failures` has a line for each failed test, so that the end of the output says what to look for.
 *
 * @typedef {{ passed: number, failed: number, failures: string[] }} Count
 */

/** Without colours. */
const environment = {
  ...process.env,
  NO_COLOR: '1',
  FORCE_COLOR: undefined,
  // Also for the simulations, so that a failure comes from a change.
  COMMITLOG_SEED: `${testSeed()}`,
};

/** The result file of each suite. */
function suites() {
  const folders = only === undefined ? testedFolders() : [only.folder];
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
 * @typedef {object} TestFile
 * @property {string} name
 * @property {string} status
 * @property {string} [message]
 * @property {{ fullName: string, status: string, failureMessages: string[] }[]} assertionResults
 */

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
 * The standard output of a step in the background is printed when the step ends, in one piece.
 *
 * @type {(step: Step) => Promise<{ exitCode: number | null, output: string }>}
 */
function run({ name, what, command, judged, isSimulated = false }) {
  // Tests run again, although turbo has cached their results. Other steps share one build.
  const env = judged === 'tests' ? { ...environment, TURBO_FORCE: 'true' } : environment;
  const title = `\n=== ${name}: ${what}\n$ ${command}\n`;
  if (!isSimulated) process.stdout.write(title);
  return new Promise((resolve, reject) => {
    const line = isSimulated ? `nice -n 19 ${command}` : command;
    const child = spawn(line, { cwd: root, env, shell: true, stdio: ['ignore', 'pipe', 'inherit'] });
    let output = '';
    child.stdout.on('data', (/** @type {Buffer} */ chunk) => {
      if (!isSimulated) process.stdout.write(chunk);
      // The end matters most, so the output's start is dropped.
      output = (output + chunk).slice(-65_536);
    });
    child.on('error', reject);
    child.on('close', (exitCode) => {
      if (isSimulated) process.stdout.write(title + output);
      resolve({ exitCode, output });
    });
  });
}

const seconds = (/** @type {number} */ since) => `${((performance.now() - since) / 1000).toFixed(1)} s`;

/**
 * Runs steps one after the other.
 *
 * @type {(steps: Iterable<Step>) => Promise<{ count: Count, line: string }[]>}
 */
async function runInTurn(steps) {
  const results = [];
  for (const step of steps) {
    const stepStarted = performance.now();
    // Otherwise a suite that ends without a result would be counted by that of an earlier run.
    if (step.judged === 'tests') for (const suite of suites()) rmSync(suite.results, { force: true });
    const { exitCode, output } = await run(step);
    const count = judge(step, exitCode, output);
    const line = `${count.failed === 0 ? 'ok    ' : 'FAILED'} ${step.name.padEnd(13)} ${seconds(stepStarted).padStart(8)}  ${count.passed} passed, ${count.failed} failed`;
    console.log(line);
    results.push({ count, line });
  }
  return results;
}

const started = performance.now();
const all = only === undefined ? steps : stepsOf(only);
// The first step installs the dependencies.
const first = await runInTurn(all.slice(0, 1));
const real = runInTurn(all.slice(1).filter(({ isSimulated }) => !isSimulated));
// Two runners share this iterator. The second starts when the steps in real time have ended.
const simulated = all.filter(({ isSimulated }) => isSimulated).values();
const others = await Promise.all([real, runInTurn(simulated), real.then(() => runInTurn(simulated))]);
const results = [first, ...others].flat();
const summary = results.flatMap(({ count, line }) => [line, ...count.failures.map((failure) => `       ${failure}`)]);
const total = sum(results.map(({ count }) => count));
console.log(`\n${summary.join('\n')}\ntotal ${seconds(started)}`);
console.log(`${total.passed} passed, ${total.failed} failed`);
process.exitCode = total.failed === 0 ? 0 : 1;
