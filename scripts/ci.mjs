/**
 * Runs all checks, and continues after a failure so that one run shows all failures. The last line
 * is `N passed, N failed`: each test counts, and each other step counts as one.
 *
 * `pnpm ci:package NAME` runs the checks of one package only.
 */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { root, workspacePackages } from './workspace.mjs';

/** The first step installs it. npx would add seconds to each step. */
const pnpm = 'node_modules/.bin/pnpm -s';
const suiteOf = (/** @type {string} */ name) => `${pnpm} --filter ${name} --fail-if-no-match`;

/**
 * `judged` says how a step passes. `tests`: by its exit code; the test runners' result files give
 * the counts. `exit`: by its exit code. A function: by its exit code, and by the function's verdict
 * on the JSON object on the last line.
 *
 * `of` names the package that the step belongs to: `pnpm ci:package` runs it, too.
 *
 * `tested` names the packages whose tests a step runs. Default: all, and the rules.
 *
 * `isSimulated` marks a step that needs no build, and whose result does not depend on real time.
 * Such steps run in the background at the lowest priority, while the others wait for their servers.
 * Each uses one core, because a second one would compile the same code again.
 *
 * @typedef {object} Step
 * @property {string} name
 * @property {string} what
 * @property {string} command
 * @property {'tests' | 'exit' | Verdict} judged
 * @property {string} [of]
 * @property {string[]} [tested]
 * @property {boolean} [isSimulated]
 * @typedef {(report: any) => boolean} Verdict
 */

/** @type {Verdict} */
const nothingFailed = ({ failures }) => failures === 0;

/** @type {Verdict} */
const everyScenarioPassed = ({ scenarios }) =>
  scenarios.length > 0 && scenarios.every((/** @type {{ passed: boolean }} */ each) => each.passed);

/**
 * A run in which nothing happened (`vacuous`) counts as a failure.
 *
 * @type {(asked: number) => Verdict}
 */
const everyRunHeld =
  (asked) =>
  ({ seeds, violations, vacuous }) =>
    seeds === asked && violations === 0 && vacuous === 0;

/**
 * The same, and a rare state that no seed reached counts as a failure, too.
 *
 * @type {(asked: number) => Verdict}
 */
const everySeedHeld = (asked) => (report) =>
  everyRunHeld(asked)(report) &&
  Object.keys(report.sometimes).length > 0 &&
  Object.values(report.sometimes).every((count) => count > 0);

/**
 * Lifeguard must prevent at least 98 % of the false positives of plain SWIM, of which there must be
 * enough to compare.
 *
 * @type {Verdict}
 */
const everyClusterHeld = ({ seeds, violations, vacuous, falsePositives: { lifeguard, plain } }) =>
  seeds === gossipSeeds && violations === 0 && vacuous === 0 && plain >= 500 && lifeguard * 50 <= plain;

/** @type {Verdict} */
const everyCasePassed = ({ cases }) =>
  cases.length >= 25 && cases.every((/** @type {{ passed: boolean }} */ each) => each.passed);

/** @type {Verdict} */
const everyMutantWasCaught = ({ mutants }) =>
  mutants.length > 0 && mutants.every((/** @type {{ caught: boolean }} */ each) => each.caught);

/** Enough seeds to reach every rare state. */
const swarmSeeds = 150;
const logSeeds = 100;
const kvSeeds = 50;
const driverSeeds = 300;
const groupSeeds = 100;

/** Each takes seconds. So few do not reach every rare state. */
const clusterSeeds = 2;

const gossipSeeds = 15;

/**
 * Short scenarios that no test of the agent covers, and that need no disks. They run the bundle. As
 * root, they cut a network of their own, for which they need `ip`.
 */
const faults = ['pause-leader', 'total-power-loss', 'one-way-partition', 'wipe-disk', 'flip-byte'];

const installIproute = '[ $(id -u) != 0 ] || command -v ip >&2 || (apt-get update && apt-get install -y iproute2) >&2;';

/** The oldest and the newest release. */
const released = JSON.parse(readFileSync(join(root, 'scripts/released.json'), 'utf8'));
const upgradedFrom = [...new Set([released[0], released.at(-1)])];

/** @type {Verdict} */
const everyUpgradePassed = ({ upgrades }) =>
  upgrades.length === upgradedFrom.length && upgrades.every((/** @type {{ passed: boolean }} */ each) => each.passed);

/** Without `npxGit`, which builds the package from git a second time. */
const installChecks = ['tarballNpm', 'tarballPnpm', 'gitNpm', 'esbuild', 'vite', 'typesStrict', 'commonjs'];

/** @type {Verdict} */
const everyWayWorked = (report) => installChecks.every((name) => report[name]?.ok === true);

/**
 * The libraries that use sockets or files of Node.js directly. The tests of the apps take too long
 * to run twice, so the demo runs the agent, the SDK and the command line on the newest version.
 */
const testedOnNewest = ['runtime', 'api', 'auth', 'http'];
const newestNode = 26;

/** @type {Step[]} */
const steps = [
  { name: 'setup', what: 'installs the dependencies', command: 'npm run -s setup', judged: 'exit' },
  { name: 'test', what: 'the tests of every package', command: 'npm test', judged: 'tests' },
  {
    name: 'newest',
    what: 'runs the tests that depend most on Node.js on its newest supported version',
    command: `${pnpm} test:node ${newestNode} ${testedOnNewest.map((name) => `--filter=@commitlog/${name}`).join(' ')}`,
    tested: testedOnNewest,
    judged: 'tests',
  },
  { name: 'lint', what: 'format, lint, floating promises, purity, language', command: `${pnpm} lint`, judged: 'exit' },
  { name: 'layers', what: 'imports go down only', command: `${pnpm} layers`, judged: 'exit' },
  { name: 'typecheck', what: 'types, tests and scripts included', command: `${pnpm} typecheck`, judged: 'exit' },
  { name: 'build', what: 'JavaScript and declarations', command: `${pnpm} build`, judged: 'exit' },
  {
    name: 'packages',
    what: 'the packages as they would be published',
    command: `${pnpm} check:packages`,
    judged: 'exit',
  },
  {
    name: 'release',
    what: 'publishing all packages, without sending them',
    command: `${pnpm} release:publish --dry-run`,
    judged: 'exit',
  },
  { name: 'knip', what: 'no unused code, no undeclared dependency', command: `${pnpm} knip`, judged: 'exit' },
  {
    name: 'proto',
    of: 'api',
    what: '.proto files: format, style and compatibility; generated code is up to date',
    command: `${suiteOf('@commitlog/api')} proto:check`,
    judged: 'exit',
  },
  {
    name: 'fuzz',
    of: 'record',
    what: 'mutated record batches',
    command: `${suiteOf('@commitlog/record')} test:fuzz --json`,
    judged: nothingFailed,
  },
  {
    name: 'crash',
    of: 'log',
    what: 'the log recovers from every disk fault at every file operation',
    command: `${suiteOf('@commitlog/log')} test:crash --variants 1 --no-flips --jobs 1 --json`,
    judged: nothingFailed,
    isSimulated: true,
  },
  {
    name: 'scenarios',
    of: 'raft',
    what: "named scenarios from Raft's paper and from other implementations",
    command: `${pnpm} raft:scenarios --json`,
    judged: everyScenarioPassed,
    isSimulated: true,
  },
  {
    name: 'swarm',
    of: 'raft',
    what: 'simulated Raft clusters',
    command: `${pnpm} sim raft --seeds ${swarmSeeds} --cores 1 --json`,
    judged: everySeedHeld(swarmSeeds),
    isSimulated: true,
  },
  {
    name: 'driver',
    of: 'raft',
    what: "Raft's driver on simulated disks, networks and clocks",
    command: `${pnpm} sim raft-driver --seeds ${driverSeeds} --cores 1 --json`,
    judged: everySeedHeld(driverSeeds),
    isSimulated: true,
  },
  {
    name: 'logs',
    of: 'replicated-log',
    what: 'simulated clusters of replicated logs, with clients',
    command: `${pnpm} sim log --seeds ${logSeeds} --cores 1 --json`,
    judged: everySeedHeld(logSeeds),
    isSimulated: true,
  },
  {
    name: 'stores',
    of: 'kv',
    what: 'simulated clusters of key-value stores, with clients',
    command: `${pnpm} sim kv --seeds ${kvSeeds} --cores 1 --json`,
    judged: everySeedHeld(kvSeeds),
    isSimulated: true,
  },
  {
    name: 'groups',
    of: 'client',
    what: 'simulated consumer groups, with members and coordinators that fail',
    command: `${pnpm} sim groups --seeds ${groupSeeds} --cores 1 --json`,
    judged: everySeedHeld(groupSeeds),
    isSimulated: true,
  },
  {
    name: 'clusters',
    of: 'agent',
    what: 'simulated clusters with many logs, whose nodes join, leave, are drained and fail',
    command: `${pnpm} sim cluster --seeds ${clusterSeeds} --cores 1 --json`,
    judged: everyRunHeld(clusterSeeds),
    isSimulated: true,
  },
  {
    name: 'mutants',
    what: 'the simulations catch the planted bugs that take few seeds',
    command: `${pnpm} sim:mutants membership log --quick --cores 1 --json`,
    judged: everyMutantWasCaught,
    isSimulated: true,
  },
  {
    name: 'gossip',
    of: 'membership',
    what: 'simulated clusters of membership; Lifeguard compared with plain SWIM',
    command: `${pnpm} sim membership --seeds ${gossipSeeds} --cores 1 --json`,
    judged: everyClusterHeld,
    isSimulated: true,
  },
  {
    name: 'packets',
    of: 'membership',
    what: 'mutated gossip packets and exchanges',
    command: `${suiteOf('@commitlog/membership')} test:fuzz --json`,
    judged: nothingFailed,
  },
  {
    name: 'hostile',
    of: 'auth',
    what: 'bad certificates, handshakes, calls and messages, sent to a real server',
    command: `${suiteOf('@commitlog/auth')} test:hostile --json`,
    judged: everyCasePassed,
  },
  {
    name: 'faults',
    of: 'agent',
    what: 'three processes under load whose leader, network or disk fails',
    command: `${installIproute} node --conditions=@commitlog/source --import tsx apps/agent/faults/main.ts ${faults.join(' ')} --cycles 1 --records 1000 --json`,
    judged: everyScenarioPassed,
  },
  {
    name: 'streams',
    of: 'agent',
    what: 'the conformance tests of the HTTP protocol, against three agents',
    command: `${suiteOf('@commitlog/agent')} test:http --json`,
    judged: ({ passed, failed }) => passed > 0 && failed === 0,
  },
  {
    name: 'upgrade',
    what: 'clusters of released commits are upgraded to this source tree, under load',
    command: `node --conditions=@commitlog/source --import tsx apps/agent/faults/upgrade/main.ts ${upgradedFrom.join(' ')} --json`,
    judged: everyUpgradePassed,
  },
  {
    name: 'deploy',
    what: 'the files for systemd and monitoring, and a backup, with running nodes',
    command: `${installIproute} ${pnpm} test:deploy systemd dashboards backup`,
    judged: 'exit',
  },
  {
    name: 'install',
    what: 'the package `commitlog`, installed from a tarball and from git, bundled and compiled against',
    command: `${pnpm} test:install ${installChecks.join(' ')} --json`,
    judged: everyWayWorked,
  },
  { name: 'demo', of: 'cli', what: 'the demo, from the command line', command: 'npm run demo', judged: 'exit' },
  {
    name: `demo ${newestNode}`,
    what: 'the demo on the newest supported version of Node.js',
    command: `npx -y --package=node@${newestNode} -- node dist/lib/main.js demo`,
    judged: 'exit',
  },
];

const packages = workspacePackages();
const [chosen] = process.argv.slice(2);
/** The only package to check; by default the whole repository is checked. */
const only = packages.find(({ name, folder }) => name === chosen || basename(folder) === chosen);
if (chosen !== undefined && only === undefined) {
  const names = packages.map(({ folder }) => basename(folder)).join(', ');
  console.error(`expected the name of a package (${names}); found "${chosen}"`);
  process.exit(2);
}

/** @type {(of: import('./workspace.mjs').Package) => Step[]} */
function stepsOf({ name, folder, isPrivate }) {
  /** @type {Step[]} */
  const published = [
    {
      name: 'build',
      what: 'JavaScript and declarations',
      command: `${pnpm} turbo run build --filter=${name}`,
      judged: 'exit',
    },
    {
      name: 'packages',
      what: 'the package as it would be published',
      command: `${pnpm} check:packages ${name}`,
      judged: 'exit',
    },
  ];
  return [
    { name: 'test', what: 'the tests', command: `${pnpm} turbo run test --filter=${name}`, judged: 'tests' },
    { name: 'typecheck', what: 'types, tests included', command: `${suiteOf(name)} typecheck`, judged: 'exit' },
    ...(isPrivate ? [] : published),
    ...steps.filter(({ of }) => of === basename(folder)),
  ];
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
  // The same for every commit, so that a failure comes from a change.
  COMMITLOG_SEED: process.env.COMMITLOG_SEED ?? '0x5eed',
};

/** The result file of each suite. */
function suites() {
  const tested = packages.filter(({ scripts }) => 'test' in scripts).map(({ folder }) => folder);
  const folders = only === undefined ? [...tested, 'scripts'] : [only.folder];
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
    const line = `${count.failed === 0 ? 'ok    ' : 'FAILED'} ${step.name.padEnd(10)} ${seconds(stepStarted).padStart(8)}  ${count.passed} passed, ${count.failed} failed`;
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
