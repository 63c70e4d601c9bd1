/**
 * Measures consumer groups against three agents as processes, on one machine, with mutual TLS.
 *
 * pnpm bench groups [--records N] [--rounds N] [--kills N] [--failing-keys] [--json]
 *
 * With --json the last line is an object:
 *
 * - `recordsPerSecond`: eight logs, four members in this process, a handler that counts batches.
 * - `ratioToRead`: the same, divided by the speed of reading the eight logs without a group.
 * - `handoverMs`: from the death of a member's process until others process records of its logs.
 * - `rebalancePauseMs`: how much longer than before the other logs waited for a record meanwhile;
 *   the median of all logs and kills.
 * - `longestGapMs`: the longest time between two records of any log that stayed with its member:
 *   without a change (`usual`), during a `kill`, and while a new process starts to `join`.
 * - `joinMs`: until 1,000 members in 50 processes that join together each have a log.
 * - `savesPerSecond`: cursors that the cluster saves if the processes do not wait between calls.
 * - `saveCorePercent`: the load of all servers together by these members, in percent of one core.
 *   Each saves a cursor every second, and reads nothing. The load without members is subtracted.
 *
 * --failing-keys instead measures what a group with 999 failing keys in each of 100 logs costs.
 * `without`, `waiting`, `retrying` and `mixed` each have `storeBytesPerSecond`, `serverCores`, and
 * the latency of healthy groups in an `otherProcess` and in the `sameProcess`.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { type Commitlog, connect } from '@commitlog/client';
import { integer, readFlags, toggle } from '../../../scripts/kit/flags.js';
import { rateSince } from '../../../scripts/kit/load.js';
import { printResult, stepPrinter } from '../../../scripts/kit/output.js';
import { median, rounded } from '../../../scripts/kit/statistics.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { ProcessCluster, withoutElections } from '../../cluster/process-cluster.js';
import { coreMeter } from '../../cluster/process-use.js';
import { sdkSettingsOf } from '../../cluster/sdk.js';
import { fill } from '../records.js';
import { FailingKeys } from './failing-keys.js';
import { Handovers } from './handover.js';
import { Saves } from './saves.js';

const logs = Array.from({ length: 8 }, (_, at) => `work/${at}`);
const members = 4;
/** Time for one measurement of saves, in ms. */
const savesMs = 10_000;

const flags = readFlags('pnpm bench groups', {
  records: integer({ min: 1000, max: 1e8, default: 100_000 }),
  rounds: integer({ min: 1, max: 100, default: 3 }),
  kills: integer({ min: 0, max: 1000, default: 6 }),
  failingKeys: toggle,
});
const say = stepPrinter(flags);
exitOnInterrupt();
const cluster = await ProcessCluster.launch({ flags: withoutElections });
await cluster.untilAllVote();
const settings = sdkSettingsOf(cluster);
const client = await connect({ ...settings, deadline: '1min' });
const result = flags.failingKeys ? await new FailingKeys(cluster, client).measure(say) : await measureHealthy();
await client.close();
printResult(flags, result);
await cluster.stop();

async function measureHealthy(): Promise<object> {
  for (const log of logs) await client.logs.create(log);
  say(`writing ${flags.records} records to each of ${logs.length} logs`);
  for (const log of logs) await fill(client.log(log), flags.records);

  const [plain, consumed] = [[], []] as [number[], number[]];
  for (let round = 0; round < flags.rounds; round += 1) {
    plain.push(await readAll(client));
    consumed.push(await consumeAll(client, `round-${round}`));
    say(`round ${round + 1}: reading ${plain.at(-1)} records/s, as a group ${consumed.at(-1)}`);
  }
  const saves = await measureSaves();
  say(`1,000 members join in ${saves.joinMs} ms, and take ${saves.saveCorePercent} % of a core`);
  const init = { ...settings, group: 'handover', logs };
  const handover = flags.kills === 0 ? undefined : await new Handovers(init, client).measure(flags.kills);
  return {
    recordsPerSecond: median(consumed),
    ratioToRead: rounded(median(consumed) / median(plain), 2),
    ...handover,
    ...saves,
  };
}

/** Reads all logs at the same time, without a group. */
async function readAll(client: Commitlog): Promise<number> {
  const beganMs = performance.now();
  let found = 0;
  const read = async (log: string): Promise<void> => {
    for await (const { records } of client.log(log).read({ limit: flags.records }).batches()) found += records.length;
  };
  await Promise.all(logs.map(read));
  return rateOf(found, beganMs);
}

/** Reads all logs as a new group, from the moment when each member has its share. */
async function consumeAll(client: Commitlog, group: string): Promise<number> {
  let found = 0;
  let onFound = (): void => {};
  const all = new Promise<void>((resolve) => {
    onFound = resolve;
  });
  // Only a small part is read ahead before the clock starts.
  const consumers = Array.from({ length: members }, () => client.consumer({ group, logs, prefetchBytes: 2 ** 20 }));
  for (const consumer of consumers) {
    consumer.pause();
    void consumer.runBatches(({ records }) => {
      found += records.length;
      if (found >= flags.records * logs.length) onFound();
    });
  }
  while (!consumers.every((consumer) => consumer.logs.length === logs.length / members)) await sleep(50);
  const beganMs = performance.now();
  for (const consumer of consumers) consumer.resume();
  await all;
  const rate = rateOf(found, beganMs);
  await Promise.all(consumers.map((consumer) => consumer.close()));
  return rate;
}

async function measureSaves() {
  const init = { servers: settings.servers, logs, processes: 50, members: 1000 };
  const saves = await Saves.connect(init, cluster.credentials('writer'));
  try {
    const beganMs = performance.now();
    await saves.join(init);
    const joinMs = Math.round(performance.now() - beganMs);
    // First, so that the servers have compiled their code, as after a few minutes of normal use.
    const savesPerSecond = await saves.fastest(savesMs);
    await sleep(7000);
    const busy = await coresDuring(savesMs);
    await saves.close();
    // Until the leases have ended.
    await sleep(5000);
    const idle = await coresDuring(savesMs);
    return { joinMs, saveCorePercent: Math.round((busy - idle) * 1000) / 10, savesPerSecond };
  } finally {
    await saves.close();
  }
}

/** How many cores all servers together use meanwhile. */
async function coresDuring(ms: number): Promise<number> {
  const usedCores = await coreMeter(cluster.nodes);
  await sleep(ms);
  return await usedCores();
}

function rateOf(found: number, beganMs: number): number {
  const expected = flags.records * logs.length;
  if (found !== expected) throw new Error(`read ${found} records, expected ${expected}`);
  return rateSince(beganMs, found);
}
