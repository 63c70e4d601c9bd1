/**
 * Kills nodes while clients append and read over HTTP, and checks that no record is lost, repeated
 * or out of order. The clients use `@durable-streams/client`, one of them in a browser if Debian's
 * chromium is installed. A TCP relay connects them to all three nodes.
 *
 *     pnpm test:http-clients [--kills N] [--json]
 *
 * With --json the last line of standard output is `{ "kills", "acknowledged", "lost", "duplicated",
 * "reordered", "readers", "passed" }`. The exit status is 0 if it has passed.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { whyNoBrowser } from '../../apps/agent/test/node/browser-page.js';
import { integer, readFlags } from '../../scripts/kit/flags.js';
import { printResult } from '../../scripts/kit/output.js';
import { exitOnInterrupt } from '../cluster/interrupt.js';
import { killAndRestart, launchHttp, urlsOf } from './nodes.js';
import { Relay } from './relay.js';
import { StreamClients } from './stream-clients.js';

/** Acknowledged before each kill, and after the last one. */
const recordsBetween = 200;

const flags = readFlags('pnpm test:http-clients', { kills: integer({ min: 1, max: 10_000, default: 12 }) });
const { kills } = flags;
if (whyNoBrowser !== undefined) console.log(`without a page in a browser: ${whyNoBrowser}`);

const dir = await mkdtemp(join(tmpdir(), 'commitlog-http-'));
exitOnInterrupt();
const cluster = await launchHttp({ dir });
const relay = await Relay.open(urlsOf(cluster));
let clients: StreamClients | undefined;
let passed = false;
try {
  clients = await StreamClients.start(`${relay.url}/streams/numbers`);
  for (let kill = 0; kill < kills; kill += 1) {
    await clients.append(recordsBetween);
    await killAndRestart(cluster, kill % cluster.nodes.length);
  }
  await clients.append(recordsBetween);
  const { problems, ...findings } = await clients.finish(urlsOf(cluster));
  for (const problem of problems) console.log(problem);
  passed = findings.lost + findings.duplicated + findings.reordered === 0;
  const outcome = { kills, ...findings, passed };
  printResult(flags, outcome);
} finally {
  await clients?.close();
  await relay.close();
  await cluster.stop();
  if (passed) await rm(dir, { recursive: true, force: true });
  else console.error(`the files of the nodes are in ${dir}`);
}
process.exit(passed ? 0 : 1);
