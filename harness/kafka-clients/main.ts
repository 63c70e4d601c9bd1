/**
 * Installs Kafka's clients and tools, and runs them against three nodes.
 *
 *     pnpm test:kafka [--json] [NAME…]
 *
 * With --json, the last line of standard output is
 * `{ "clients": { "kcat": { "ok", "version" }, … }, "tools": { "cli": …, … } }`. A program that
 * cannot be installed is not `ok`. The exit status is 0 if all are `ok`. The output of the programs
 * and the nodes is kept in `.results/kafka`.
 *
 * The name `franzGoTests` runs the tests of franz-go, which the default run leaves out. They also
 * connect to fixed ports such as 9092, so they get a network of their own, which needs root.
 */

import { execFileSync } from 'node:child_process';
import { copyFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { operands, readFlags } from '../../scripts/kit/flags.js';
import { exitOnInterrupt } from '../cluster/interrupt.js';
import { isIsolated, rerunIsolated, whyNotIsolated } from '../cluster/isolation.js';
import { ProcessCluster } from '../cluster/process-cluster.js';
import { clients } from './clients.js';
import { franzGoTests } from './franz-go-tests.js';
import { pathOf } from './installers.js';
import { targetOf } from './target.js';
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
const sections: Readonly<Record<string, Readonly<Record<string, Installer>>>> = {
  clients,
  tools,
  suites: { franzGoTests },
};
const logDir = pathOf('../.results/kafka');

const known = Object.values(sections).flatMap(Object.keys);
const { names, json } = readFlags('pnpm test:kafka', { names: operands('[NAME…]', known) });
const chosen = names.length > 0 ? names : Object.keys({ ...clients, ...tools });

if (isIsolated) execFileSync('ip', ['link', 'set', 'lo', 'up']);
else if (chosen.includes('franzGoTests')) {
  const problem = await whyNotIsolated();
  if (problem !== undefined) {
    console.error(`the tests of franz-go need a network of their own: ${problem}`);
    process.exit(2);
  }
  // The isolated run reaches no registry.
  const installers = Object.values(sections).flatMap((section) => Object.entries(section));
  for (const [name, install] of installers) if (chosen.includes(name)) await install();
  process.exit(await rerunIsolated());
}

exitOnInterrupt();
await mkdir(logDir, { recursive: true });
const results: Record<string, Record<string, Result>> = { clients: {}, tools: {} };
const cluster = await ProcessCluster.launch({ hasKafka: true, hasTokens: true });
const target = await targetOf(cluster);
for (const [section, installers] of Object.entries(sections)) {
  for (const [name, install] of Object.entries(installers)) {
    if (chosen.includes(name)) results[section] = { ...results[section], [name]: await run(name, install) };
  }
}
for (const node of cluster.nodes) await copyFile(cluster.logPath(node), join(logDir, `${node.name}.log`));
await cluster.stop();
if (json) console.log(JSON.stringify(results));
process.exit(Object.values(results).every((section) => Object.values(section).every(({ ok }) => ok)) ? 0 : 1);

async function run(name: string, install: Installer): Promise<Result> {
  const trial = new Trial({ name, logPath: join(logDir, `${name}.log`) }, target);
  let version: string | null = null;
  try {
    const program = await install();
    const startedMs = performance.now();
    version = (await trial.run(program.version)).split(' ')[0]!;
    await program.check(trial);
    cluster.checkRunning();
    console.log(`passed ${name} ${version}, ${Math.round((performance.now() - startedMs) / 1000)} s`);
    return { ok: true, version };
  } catch (error) {
    console.log(`FAILED ${name}, with its output in ${trial.logPath}:`, error);
    return { ok: false, version };
  } finally {
    trial.stop();
  }
}
