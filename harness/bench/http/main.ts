/**
 * Compares the HTTP gateway of three nodes with other servers of the Durable Streams protocol, each
 * in turn: plain HTTP, records of 256 bytes, each acknowledgement synced.
 *
 *     pnpm bench http [--seconds N] [--ursula URL,…] [--json]
 *
 * The reference server is installed from npm. Ursula is measured if it runs already: give the
 * addresses of its nodes, each with the path below which it creates streams, such as
 * `http://127.0.0.1:4437/bench/`.
 *
 * With --json the last line of standard output is `{ "commitlog", "reference", "ursula" }`. Each
 * server has `{ "createsPerSecond", "one", "firstAppend", "firstAppends64", "streams64", "sse",
 * "readMbPerSecond" }`, or is `null` if it was not measured.
 */

import { fileURLToPath } from 'node:url';
import { parsed, readFlags } from '../../../scripts/kit/flags.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { ProcessCluster } from '../../cluster/process-cluster.js';
import { eventually } from '../../cluster/waiting.js';
import { launchHttp, urlsOf } from '../../http/nodes.js';
import { installFromNpm } from '../../tools/cache.js';
import { type HttpResult, measureServer } from './measure.js';

const flags = readFlags('pnpm bench http', {
  seconds: parsed('N', (text = '4') => {
    if (Number(text) > 0) return Number(text);
    throw new Error(`--seconds must be a positive number, got "${text}"`);
  }),
  ursula: parsed('URL,…', (list) => list?.split(',').map((address) => new URL(address))),
});
exitOnInterrupt();
const commitlog = await measureCluster('Commitlog, three nodes', await launchHttp(), '/streams/');
const reference = await measureCluster('reference server, one process', await launchReference(), '/v1/stream/');
const ursula = flags.ursula === undefined ? null : await measure('Ursula', flags.ursula);
if (flags.json) console.log(JSON.stringify({ commitlog, reference, ursula }));

/** @param path below which streams can be created */
async function measureCluster(title: string, cluster: ProcessCluster, path: string): Promise<HttpResult> {
  const bases = urlsOf(cluster).map((url) => new URL(path, url));
  const result = await measure(title, bases);
  await cluster.stop();
  return result;
}

async function measure(title: string, bases: readonly URL[]): Promise<HttpResult> {
  const result = await measureServer(bases, flags.seconds * 1000);
  if (!flags.json) console.log(title, result);
  return result;
}

/** The protocol's reference server, a single process that syncs each append. */
async function launchReference(): Promise<ProcessCluster> {
  const name = '@durable-streams/server';
  const module = `${await installFromNpm(name, '0.3.7')}/node_modules/${name}/dist/index.js`;
  const main = fileURLToPath(new URL('./reference-server.mjs', import.meta.url));
  const cluster = await ProcessCluster.create({ nodes: 1 });
  const node = cluster.node('n1');
  cluster.run(node, [process.execPath, main, module, cluster.dir, `${node.httpPort}`]);
  await eventually(() => fetch(urlsOf(cluster)[0]!, { method: 'HEAD' }), { check: cluster.checkRunning });
  return cluster;
}
