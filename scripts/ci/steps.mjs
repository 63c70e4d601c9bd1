/** The checks that `.ci/run` runs, and what each must report to pass. */
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { testFiles } from '../test-runner/tiers.mjs';
import { root } from '../workspace.mjs';

/** The first step installs it. npx would add seconds to each step. */
const pnpm = 'node_modules/.bin/pnpm --silent';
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
 * `isBackground` marks a step whose result does not depend on real time. Such steps run in the
 * background at the lowest priority, while the others wait for their servers.
 *
 * `isAlongside` marks a step that runs at the same time as the others of its stage. One step in
 * real time keeps only one core busy. But neither may judge times, apart from generous timeouts.
 *
 * A step with a `stage` starts only when all steps of earlier stages have ended.
 *
 * `needsBuild` marks a step that uses the output of the step `build`.
 *
 * @typedef {object} Step
 * @property {string} name
 * @property {string} what
 * @property {string} command
 * @property {'tests' | 'exit' | Verdict} judged
 * @property {string} [of]
 * @property {string[]} [tested]
 * @property {boolean} [isBackground]
 * @property {boolean} [isAlongside]
 * @property {number} [stage]
 * @property {boolean} [needsBuild]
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
const journalSeeds = 40;
const logSeeds = 120;
const kvSeeds = 50;
const driverSeeds = 300;
const groupSeeds = 200;
const kafkaGroupSeeds = 30;
const scheduleSeeds = 20;

/** Each takes up to a minute. So few do not reach every rare state. */
const clusterSeeds = 1;
const appendSeeds = 2;

/** Each takes about 12 s. So few do not reach every rare state. */
const housekeepingSeeds = 3;

const gossipSeeds = 15;

/**
 * Short scenarios that no test of the agent covers. They run the bundle. As root, they cut a
 * network of their own, for which they need `ip`. `everything` also needs its own disks, and Java.
 */
const faults = ['pause-leader', 'total-power-loss', 'one-way-partition', 'wipe-disk', 'flip-byte', 'everything'];

/**
 * A prefix for a command. As root, it installs a Debian package unless its program is there. If it
 * cannot, the checks that need the program report that they are skipped.
 *
 * @type {(program: string, name: string) => string}
 */
const install = (program, name) =>
  `[ $(id -u) != 0 ] || command -v ${program} >&2 || (apt-get update && apt-get install -y --no-install-recommends ${name}) >&2;`;
const installIproute = install('ip', 'iproute2');
const installJava = `${install('javac', 'default-jdk-headless')} ${install('mvn', 'maven')}`;
const installChromium = install('chromium', 'chromium');

const released = JSON.parse(readFileSync(join(root, 'scripts/released.json'), 'utf8'));
/** The nightly workflow upgrades from all releases. */
const newestRelease = released.at(-1);

/** @type {Verdict} */
const upgradePassed = ({ upgrades }) => upgrades.length === 1 && upgrades[0].passed;

/** Without the slow ones, which install from git, type commands, or start test runners. */
const installChecks = [
  'tarballNpm',
  'tarballPnpm',
  'esbuild',
  'vite',
  'typesStrict',
  'commonjs',
  'jest',
  'sdkWithoutS3',
  'links',
  'examples',
  'releasedExamples',
];

/** @type {Verdict} */
const everyWayWorked = (report) => installChecks.every((name) => report[name]?.ok === true);

const withIntegrationTests = testFiles('integration').map((path) => basename(path.split('/test/')[0] ?? ''));

/** @type {Step[]} */
const quickTests = [
  { name: 'setup', what: 'installs the dependencies', command: 'npm run -s setup', judged: 'exit' },
  { name: 'test', what: 'the quick tests of every package', command: 'npm test', judged: 'tests' },
  { name: 'browser', what: 'installs Chromium', command: `${installChromium} true`, judged: 'exit', isAlongside: true },
];

/** @type {Step[]} */
const otherTestsAndBuild = [
  {
    name: 'integration',
    what: 'the tests that need sockets, processes, a browser or time',
    // The npm script of this step would run the setup again.
    command: 'node scripts/test-runner/main.mjs --tier integration',
    tested: withIntegrationTests,
    judged: 'tests',
  },
  { name: 'build', what: 'JavaScript and declarations', command: `${pnpm} build`, judged: 'exit' },
  {
    name: 'packages',
    what: 'the packages as they would be published',
    command: `${pnpm} check:packages`,
    judged: 'exit',
    needsBuild: true,
  },
];

/**
 * The static checks wait for this stage, because a build puts temporary files among the sources.
 *
 * @type {Step[]}
 */
const afterBuild = [
  {
    name: 'lint',
    what: 'format, lint, floating promises, purity, language',
    command: `${pnpm} lint`,
    judged: 'exit',
    isBackground: true,
  },
  { name: 'layers', what: 'imports go down only', command: `${pnpm} layers`, judged: 'exit', isBackground: true },
  {
    name: 'typecheck',
    what: 'types, tests and scripts included',
    command: `${pnpm} typecheck`,
    judged: 'exit',
    isBackground: true,
  },
  {
    name: 'knip',
    what: 'no unused code, no undeclared dependency',
    command: `${pnpm} knip`,
    judged: 'exit',
    isBackground: true,
  },
  {
    name: 'faults',
    of: 'harness',
    what: 'three processes under load whose leader, network or disk fails, and all features at once',
    command: `${installIproute} ${installJava} node --conditions=@commitlog/source --import tsx harness/faults/main.ts ${faults.join(' ')} --cycles 1 --records 1000 --seconds 30 --json`,
    judged: everyScenarioPassed,
  },
  {
    name: 'soak',
    of: 'harness',
    what: 'three processes under a light load, whose calendars advance by four weeks',
    command: 'node --conditions=@commitlog/source --import tsx harness/soak/main.ts --minutes 1 --rate 100',
    judged: 'exit',
  },
];

/** @type {Step[]} */
const untimed = [
  {
    name: 'hostile',
    of: 'auth',
    what: 'bad certificates, handshakes, calls and messages, sent to a real server',
    command: `${suiteOf('@commitlog/auth')} test:hostile --json`,
    judged: everyCasePassed,
  },
  {
    name: 'streams',
    of: 'harness',
    what: 'the conformance tests of the HTTP protocol, against three agents',
    command: `${pnpm} test:http --json`,
    judged: ({ passed, failed }) => passed > 0 && failed === 0,
  },
  {
    name: 'upgrade',
    what: 'a cluster of the newest release is upgraded, rolled back and upgraded again, under load',
    command: `node --conditions=@commitlog/source --import tsx harness/upgrade/main.ts ${newestRelease} --short --json`,
    judged: upgradePassed,
    isAlongside: true,
    needsBuild: true,
  },
  {
    name: 'deploy',
    what: 'the files for systemd and monitoring, and a backup, with running nodes',
    // `pnpm test:deploy` would bundle again what the step `build` has built.
    command: `${installIproute} ${pnpm} exec node --conditions=@commitlog/source --import tsx deploy/test/main.ts systemd dashboards backup`,
    judged: 'exit',
    needsBuild: true,
  },
  {
    name: 'install',
    what: 'the package `commitlog`, installed from a tarball, bundled and compiled against',
    command: `${pnpm} test:install ${installChecks.join(' ')} --json`,
    judged: everyWayWorked,
  },
  { name: 'demo', of: 'cli', what: 'the demo, from the command line', command: 'npm run demo', judged: 'exit' },
];

/**
 * These steps need no build, and take the CPU time that the stages leave. A simulation uses one
 * core, because a second one would compile the same code again.
 *
 * @type {Step[]}
 */
const unstaged = [
  {
    name: 'crash',
    of: 'log',
    what: 'the log recovers from every disk fault at every file operation',
    command: `${suiteOf('@commitlog/log')} test:crash --variants 1 --no-flips --jobs 1 --json`,
    judged: nothingFailed,
    isBackground: true,
  },
  {
    name: 'journal',
    of: 'log',
    what: 'simulated logs that share a journal, through power cuts and disk faults',
    command: `${pnpm} sim journal --seeds ${journalSeeds} --cores 1 --json`,
    judged: everySeedHeld(journalSeeds),
    isBackground: true,
  },
  {
    name: 'scenarios',
    of: 'raft',
    what: "named scenarios from Raft's paper and from other implementations",
    command: `${pnpm} raft:scenarios --json`,
    judged: everyScenarioPassed,
    isBackground: true,
  },
  {
    name: 'swarm',
    of: 'raft',
    what: 'simulated Raft clusters',
    command: `${pnpm} sim raft --seeds ${swarmSeeds} --cores 1 --json`,
    judged: everySeedHeld(swarmSeeds),
    isBackground: true,
  },
  {
    name: 'driver',
    of: 'raft',
    what: "Raft's driver on simulated disks, networks and clocks",
    command: `${pnpm} sim raft-driver --seeds ${driverSeeds} --cores 1 --json`,
    judged: everySeedHeld(driverSeeds),
    isBackground: true,
  },
  {
    name: 'logs',
    of: 'replicated-log',
    what: 'simulated clusters of replicated logs, with clients',
    command: `${pnpm} sim log --seeds ${logSeeds} --cores 1 --json`,
    judged: everySeedHeld(logSeeds),
    isBackground: true,
  },
  {
    name: 'stores',
    of: 'kv',
    what: 'simulated clusters of key-value stores, with clients',
    command: `${pnpm} sim kv --seeds ${kvSeeds} --cores 1 --json`,
    judged: everySeedHeld(kvSeeds),
    isBackground: true,
  },
  {
    name: 'groups',
    of: 'client',
    what: 'simulated consumer groups, with members and coordinators that fail',
    command: `${pnpm} sim groups --seeds ${groupSeeds} --cores 1 --json`,
    judged: everySeedHeld(groupSeeds),
    isBackground: true,
  },
  {
    name: 'kafka-groups',
    of: 'client',
    what: "simulated groups of Kafka's clients, with members and coordinators that fail",
    command: `${pnpm} sim kafka-groups --seeds ${kafkaGroupSeeds} --cores 1 --json`,
    judged: everySeedHeld(kafkaGroupSeeds),
    isBackground: true,
  },
  {
    name: 'schedules',
    of: 'schedules',
    what: 'simulated schedulers, with elections, lost requests and restores',
    command: `${pnpm} sim schedules --seeds ${scheduleSeeds} --cores 1 --json`,
    judged: everySeedHeld(scheduleSeeds),
    isBackground: true,
  },
  {
    name: 'clusters',
    of: 'agent',
    what: 'simulated clusters with many logs, whose nodes join, leave, are drained and fail',
    command: `${pnpm} sim cluster --seeds ${clusterSeeds} --cores 1 --json`,
    judged: everyRunHeld(clusterSeeds),
    isBackground: true,
  },
  {
    name: 'housekeeping',
    of: 'agent',
    what: 'simulated nodes with small disks, on which all kinds of background work run together',
    command: `${pnpm} sim housekeeping --seeds ${housekeepingSeeds} --cores 1 --json`,
    judged: everyRunHeld(housekeepingSeeds),
    isBackground: true,
  },
  {
    name: 'appends',
    of: 'client',
    what: "the SDK's appends to simulated clusters, with faults, blocked logs and greedy clients",
    command: `${pnpm} sim appends --seeds ${appendSeeds} --cores 1 --json`,
    judged: everyRunHeld(appendSeeds),
    isBackground: true,
  },
  {
    name: 'mutants',
    what: 'the simulations catch the planted bugs that take few seeds',
    command: `${pnpm} sim:mutants membership journal log backup schedules --quick --cores 1 --json`,
    judged: everyMutantWasCaught,
    isBackground: true,
  },
  {
    name: 'gossip',
    of: 'membership',
    what: 'simulated clusters of membership; Lifeguard compared with plain SWIM',
    command: `${pnpm} sim membership --seeds ${gossipSeeds} --cores 1 --json`,
    judged: everyClusterHeld,
    isBackground: true,
  },
  {
    name: 'proto',
    of: 'api',
    what: '.proto files: format and style; generated code is up to date',
    command: `${suiteOf('@commitlog/api')} proto:check`,
    judged: 'exit',
    isBackground: true,
  },
  {
    name: 'fuzz',
    of: 'record',
    what: 'mutated record batches',
    command: `${suiteOf('@commitlog/record')} test:fuzz --json`,
    judged: nothingFailed,
    isBackground: true,
  },
  {
    name: 'kafka-fuzz',
    of: 'kafka',
    what: 'mutated Kafka requests and batches',
    command: `${suiteOf('@commitlog/kafka')} test:fuzz --json`,
    judged: nothingFailed,
    isBackground: true,
  },
  {
    name: 'packets',
    of: 'membership',
    what: 'mutated gossip packets and exchanges',
    command: `${suiteOf('@commitlog/membership')} test:fuzz --json`,
    judged: nothingFailed,
    isBackground: true,
  },
];

/** @type {(members: Step[], stage: number) => Step[]} */
const inStage = (members, stage) => members.map((step) => ({ ...step, stage }));

/** @type {Step[]} */
export const steps = [...[quickTests, otherTestsAndBuild, afterBuild, untimed].flatMap(inStage), ...unstaged];

/** @type {(of: import('../workspace.mjs').Package) => Step[]} */
export function stepsOf({ name, folder, isPrivate }) {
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
  /** @type {Step[]} */
  const own = [
    { name: 'test', what: 'the tests', command: `${pnpm} turbo run test --filter=${name}`, judged: 'tests' },
    { name: 'typecheck', what: 'types, tests included', command: `${suiteOf(name)} typecheck`, judged: 'exit' },
    ...(isPrivate ? [] : published),
  ];
  return [...inStage(own, 0), ...steps.filter(({ of }) => of === basename(folder))];
}
