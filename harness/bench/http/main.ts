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

import { parsed, readFlags } from '../../../scripts/kit/flags.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { ProcessCluster } from '../../cluster/process-cluster.js';
import { launchHttp, urlsOf } from '../../http/nodes.js';
import { type HttpResult, measureServer } from './measure.js';
import { startReference } from './reference.js';

const flags = readFlags('pnpm bench http', {
  seconds: parsed('N', (text = '4') => {
    if (Number(text) > 0) return Number(text);
    throw new Error(`--seconds must be a positive number, got "${text}"`);
  }),
  ursula: parsed('URL,…', (list) => list?.split(',').map((address) => new URL(address))),
});
exitOnInterrupt();
const commitlog = await measureCluster('Commitlog, three nodes', await launchHttp(), '/streams/');
const server = await ProcessCluster.create({ nodes: 1 });
await startReference(server);
const reference = await measureCluster('reference server, one process', server, '/v1/stream/');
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
