/**
 * How fast a cluster is: three agents as processes and this driver, on this machine, over mutual
 * TLS, every acknowledgement synced on a quorum.
 *
 *     pnpm bench cluster [--seconds N] [--rounds N] [--json]
 *
 * With --json the last line of standard output is `{ "cases": [{ "recordsPerBatch", "inFlight",
 * "recordsPerSecond", "p50Ms", "p99Ms" }…], "peakRssMb": [three numbers] }`: of each case the
 * median of the rounds.
 */

import { setFlagsFromString } from 'node:v8';
import { logV1 } from '@commitlog/api';
import { integer, readFlags } from '../../scripts/kit/flags.js';
import { medianBy } from '../../scripts/kit/statistics.js';
import { exitOnInterrupt } from '../cluster/interrupt.js';
import { ProcessCluster, withoutElections } from '../cluster/process-cluster.js';
import { peakRssMbOf } from '../cluster/process-use.js';
import { appendRaw } from './raw-producer.js';

const leadInMs = 3000;

// What is to be measured is the cluster. Left alone, the driver collects all of its garbage in some
// runs many times a second, and in others never.
setFlagsFromString('--heap-growing-percent=400');

const { seconds, rounds, json } = readFlags('pnpm bench cluster', {
  seconds: integer({ min: 1, max: 600, default: 5 }),
  rounds: integer({ min: 1, max: 100, default: 3 }),
});
exitOnInterrupt();
const cluster = await ProcessCluster.launch({ flags: withoutElections });
const cases = [];
for (const [recordsPerBatch, inFlight] of [
  [1, 1],
  [1, 64],
  [100, 64],
  [1000, 16],
] as const) {
  const measured = [];
  for (let round = 0; round < rounds; round += 1) measured.push(await measure(recordsPerBatch, inFlight));
  cases.push({ recordsPerBatch, inFlight, ...medianBy(measured, ({ recordsPerSecond }) => recordsPerSecond) });
  if (!json) console.log(cases.at(-1));
}
const peakRssMb = await peakRssMbOf(cluster.nodes);
console.log(json ? JSON.stringify({ cases, peakRssMb }) : { peakRssMb });
await cluster.stop();

async function measure(recordsPerBatch: number, inFlight: number) {
  const log = cluster.client(await cluster.leader(3), logV1.LogDefinition);
  const { recordsPerSecond, latencies } = await appendRaw(log, {
    recordsPerBatch,
    inFlight,
    leadInMs,
    ms: seconds * 1000,
  });
  return { recordsPerSecond, ...latencies.summary() };
}
