/**
 * Installs programs that use Kafka, and runs them: clients and tools against three secure nodes,
 * and stacks against `commitlog dev`.
 *
 *     pnpm test:kafka [--json] [NAME…]
 *
 * With --json, the last line of standard output is
 * `{ "clients": { "kcat": { "ok", "version" }, … }, "oauth": …, "tools": …, "stacks": … }`. A
 * program that cannot be installed is not `ok`. The exit status is 0 if all are `ok`. The output of
 * the programs and the nodes is kept in `.results/kafka`.
 *
 * The default run leaves out the `suites`, which are the tests of other projects: `franzGoTests`,
 * `librdkafkaTests` and `librdkafkaTestsOnKafka`. They also connect to fixed ports such as 9092, so
 * they get a network of their own, which needs root.
 */

import { execFileSync } from 'node:child_process';
import { copyFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { operands, readFlags } from '../../scripts/kit/flags.js';
import { exitOnInterrupt } from '../cluster/interrupt.js';
import { isIsolated, rerunIsolated, whyNotIsolated } from '../cluster/isolation.js';
import { clients } from './clients.js';
import { franzGoTests } from './franz-go-tests.js';
import { pathOf } from './installers.js';
import { librdkafkaPartitions, librdkafkaTests, librdkafkaTestsOnKafka } from './librdkafka-tests.js';
import { launchWithIssuer, oauth } from './oauth/oauth.js';
import { stacks } from './stacks/stacks.js';
import { launchDev, launchKafka, launchSecureCluster, type Server } from './target.js';
import { checkCli } from './tools/cli.js';
import { checkConnect } from './tools/connect.js';
import { checkMirrorMaker } from './tools/mirror-maker.js';
import { checkStreams } from './tools/streams.js';
import { tool } from './tools/tool.js';
import { type Installer, Trial } from './trial.js';

interface Result {
  readonly ok: boolean;
  readonly version: string | null;
}

const tools = {
  cli: tool(checkCli),
  connect: tool(checkConnect),
  mirrorMaker: tool(checkMirrorMaker),
  streams: tool(checkStreams),
};
const logDir = pathOf('../.results/kafka');

const suites = { franzGoTests, librdkafkaTests, librdkafkaTestsOnKafka };
const sections = { clients, oauth, tools, stacks, suites };
const installers = Object.values(sections).flatMap((section) => Object.entries<() => Promise<unknown>>(section));
const known = installers.map(([name]) => name);
const { names, json } = readFlags('pnpm test:kafka', { names: operands('[NAME…]', known) });
const chosen = names.length > 0 ? names : known.filter((name) => !(name in suites));

if (isIsolated) execFileSync('ip', ['link', 'set', 'lo', 'up']);
else if (chosen.some((name) => name in suites)) {
  const problem = await whyNotIsolated();
  if (problem !== undefined) {
    console.error(`the tests of other projects need a network of their own: ${problem}`);
    process.exit(2);
  }
  // The isolated run reaches no registry.
  for (const [name, install] of installers) if (chosen.includes(name)) await install();
  process.exit(await rerunIsolated());
}

exitOnInterrupt();
await mkdir(logDir, { recursive: true });
const results = new Map<string, Result>();
await runAgainst('secure', launchSecureCluster, { ...clients, ...tools, franzGoTests });
await runAgainst('oauth', launchWithIssuer, oauth);
await runAgainst('dev', launchDev, stacks);
await runAgainst('librdkafka', () => launchDev(['--kafka-partitions', `${librdkafkaPartitions}`]), { librdkafkaTests });
await runAgainst('kafka', () => launchKafka({ 'num.partitions': librdkafkaPartitions }), { librdkafkaTestsOnKafka });
if (json) {
  const resultsOf = (section: object) => Object.fromEntries([...results].filter(([name]) => name in section));
  const bySection = Object.entries(sections).map(([name, section]) => [name, resultsOf(section)]);
  console.log(JSON.stringify(Object.fromEntries(bySection)));
}
process.exit([...results.values()].every(({ ok }) => ok) ? 0 : 1);

/**
 * Starts a server for the chosen ones of these programs, and runs them.
 *
 * @param label begins the names of the nodes' log files
 */
async function runAgainst<T extends Server>(
  label: string,
  launch: () => Promise<T>,
  programs: Readonly<Record<string, Installer<T>>>,
): Promise<void> {
  const wanted = Object.entries(programs).filter(([name]) => chosen.includes(name));
  if (wanted.length === 0) return;
  const target = await launch();
  for (const [name, install] of wanted) results.set(name, await run(name, install, target));
  const { cluster } = target;
  for (const node of cluster.nodes) await copyFile(cluster.logPath(node), join(logDir, `${label}-${node.name}.log`));
  await cluster.stop();
}

async function run<T extends Server>(name: string, install: Installer<T>, target: T): Promise<Result> {
  const trial = new Trial({ name, logPath: join(logDir, `${name}.log`) }, target);
  let version: string | null = null;
  try {
    const program = await install();
    const startedMs = performance.now();
    version = (await trial.run(program.version)).split(' ')[0]!;
    await program.check(trial);
    target.cluster.checkRunning();
    console.log(`passed ${name} ${version}, ${Math.round((performance.now() - startedMs) / 1000)} s`);
    return { ok: true, version };
  } catch (error) {
    console.log(`FAILED ${name}, with its output in ${trial.logPath}:`, error);
    return { ok: false, version };
  } finally {
    trial.stop();
  }
}
