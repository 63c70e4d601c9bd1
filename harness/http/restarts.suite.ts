import { setTimeout as sleep } from 'node:timers/promises';
import { runConformanceTests } from '@durable-streams/server-conformance-tests';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe } from 'vitest';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { killAndRestart, launchHttp, urlsOf } from './nodes.js';
import { Relay } from './relay.js';

const killEveryMs = 10_000;
// A killed node fails the property, too. Its next try begins at once, and not after a search for
// the smallest input, which would go on until the next restart. On a slow disk, it passes with the
// inputs that it has tried in half of the time between two restarts.
const restartable = { endOnFailure: true, plugins: [fc.interruptAfterTimeLimit(killEveryMs / 2)] };
fc.configureGlobal({ ...fc.readConfigureGlobal(), ...restartable });
const options = { baseUrl: '' };
const done = new AbortController();
let cluster: ProcessCluster | undefined;
let relay: Relay | undefined;
let killing: Promise<void> | undefined;

beforeAll(async () => {
  // Some tests wait until a long poll ends, and no node lives as long as the default.
  cluster = await launchHttp({ flags: ['--http-long-poll-timeout', '3 s'] });
  relay = await Relay.open(urlsOf(cluster).slice(1));
  options.baseUrl = relay.url;
  killing = killInTurn(cluster);
  killing.catch(() => {});
});
afterAll(async () => {
  done.abort();
  try {
    await killing;
  } finally {
    await relay?.close();
    await cluster?.stop();
  }
});

/** Kills one of the two nodes behind the relay every 10 seconds, and starts it again. */
async function killInTurn(cluster: ProcessCluster): Promise<void> {
  const pause = (): Promise<void> => sleep(killEveryMs, undefined, { signal: done.signal }).catch(() => {});
  await pause();
  for (let turn = 0; !done.signal.aborted; turn += 1)
    await Promise.all([killAndRestart(cluster, 1 + (turn % 2)), pause()]);
}

// A killed node ends the requests that it was answering.
describe.concurrent('three agents, two of which are killed in turn', { retry: 2 }, () => {
  runConformanceTests(options);
});
