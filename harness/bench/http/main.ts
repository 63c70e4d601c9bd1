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
 * With --json the last line of standard output is `{ "commitlog", "reference", "ursula" }`; see
 * {@link HttpResult}. A server that was not measured is `null`.
 */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { cleanUpOf } from '../clean-up.js';
import { type HttpResult, measureServer } from './measure.js';
import { type HttpServers, startCommitlog, startReference } from './servers.js';

const { values: flags } = parseArgs({
  options: {
    seconds: { type: 'string', default: '4' },
    ursula: { type: 'string' },
    json: { type: 'boolean', default: false },
  },
});
const measuredMs = Number(flags.seconds) * 1000;
if (!(measuredMs > 0)) throw new Error(`--seconds must be a positive number, got "${flags.seconds}"`);

const stopped = new AbortController();
let current: HttpServers | undefined;
const dir = await mkdtemp(join(tmpdir(), 'commitlog-http-'));
const cleanUp = cleanUpOf({ stop: stopServers }, dir);
try {
  const commitlog = await measure('Commitlog, three nodes', () => startCommitlog(join(dir, 'commitlog')));
  const reference = await measure('reference server, one process', () =>
    startReference(join(dir, 'reference'), stopped.signal),
  );
  const addresses = flags.ursula?.split(',').map((address) => new URL(address));
  const ursula =
    addresses === undefined
      ? null
      : await measure('Ursula', async () => ({ bases: addresses, stop: () => Promise.resolve() }));
  if (flags.json) console.log(JSON.stringify({ commitlog, reference, ursula }));
} finally {
  await cleanUp();
}

async function stopServers(): Promise<void> {
  stopped.abort();
  await current?.stop();
}

async function measure(title: string, start: () => Promise<HttpServers>): Promise<HttpResult> {
  current = await start();
  try {
    const result = await measureServer(current.bases, measuredMs);
    if (!flags.json) console.log(title, result);
    return result;
  } finally {
    await current.stop();
  }
}
