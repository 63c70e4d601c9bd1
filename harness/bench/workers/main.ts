/**
 * A worker while keys fail, and with others on its log.
 *
 * One node runs without TLS. The worker has 200 handlers that wait 1 ms, for a backlog of JSON jobs
 * with 1,000 keys, each in order. It runs for a second, and is then measured for two. A first round
 * warms the processes up. Only jobs that succeed count.
 *
 *     pnpm bench workers [--rounds N] [--behind N] [--json]
 *
 * With --json the last line of standard output is `{ "commitlog": { "jobsPerSecond",
 * "withFailingKey", "peakRssMb" }, "sharing": { "one", "four" } }`.
 * The rates are medians, in jobs per second. The jobs are added beforehand, 1,000 at a time, which
 * is not measured. In `withFailingKey`, every attempt fails for one customer in 20. `peakRssMb` is
 * the peak of a new worker that passes --behind jobs of a failing key, and finishes 50 others for
 * each 1,000. `sharing` has the rates of one and of four processes on one plain log, each with 20
 * handlers that wait 10 ms.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { integer, readFlags } from '../../../scripts/kit/flags.js';
import { printResult, stepPrinter } from '../../../scripts/kit/output.js';
import { median, sum } from '../../../scripts/kit/statistics.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { ProcessCluster } from '../../cluster/process-cluster.js';
import { peakRssMbOf } from '../../cluster/process-use.js';
import { installedSdk } from '../../cluster/sdk.js';
import { startDriver } from '../comparison/bullmq.js';
import { settle } from '../comparison/meter.js';

const ownProgram = new URL('commitlog.mjs', import.meta.url);
const commandMsMax = 120_000;
/** Time for new workers to divide a log among them, which is not measured. */
const rebalanceMs = 8000;
/** Four workers would finish the backlog in about 40 slices. */
const sharingSlicesMax = 20;

const flags = readFlags('pnpm bench workers', {
  rounds: integer({ min: 1, max: 100, default: 5 }),
  behind: integer({ min: 1000, max: 1e7, default: 1_000_000 }),
});
const say = stepPrinter(flags);
exitOnInterrupt();
const cluster = await ProcessCluster.launch({ nodes: 1, isInsecure: true, hasDefaultTiming: true });
const commitlog = startDriver(ownProgram, installedSdk, cluster);

await commitlog.ask('fill', commandMsMax);
say(`warm-up: ${JSON.stringify(await measureRound())}`);
const rounds: Round[] = [];
while (rounds.length < flags.rounds) {
  rounds.push(await measureRound());
  say(`round ${rounds.length}: ${JSON.stringify(rounds.at(-1))}`);
}
const medianOf = (name: keyof Round): number => median(rounds.map((round) => round[name]));
printResult(flags, {
  commitlog: {
    jobsPerSecond: medianOf('commitlog'),
    withFailingKey: medianOf('withFailingKey'),
    peakRssMb: await measureMemory(),
  },
  sharing: { one: await measureSharing(1), four: await measureSharing(4) },
});
await cluster.stop();

/** In jobs per second. */
type Round = Record<'commitlog' | 'withFailingKey', number>;

async function measureRound(): Promise<Round> {
  return {
    commitlog: await measureSlice('work'),
    withFailingKey: await measureSlice('workWithFailures'),
  };
}

async function measureSlice(command: string): Promise<number> {
  await settle(cluster);
  return (await commitlog.ask<{ jobsPerSecond: number }>(command, commandMsMax)).jobsPerSecond;
}

/** In a new process, so that the memory for appending does not count. */
async function measureMemory(): Promise<number> {
  await commitlog.ask(`fillBehind ${flags.behind}`, commandMsMax);
  const worker = startDriver(ownProgram, installedSdk, cluster);
  await worker.ask(`workBehind ${flags.behind}`, commandMsMax);
  return (await peakRssMbOf([worker]))[0]!;
}

/** Returns the jobs per second of a new group with this number of processes. */
async function measureSharing(processes: number): Promise<number> {
  const workers = Array.from({ length: processes }, () => startDriver(ownProgram, installedSdk, cluster));
  const askAll = <T>(command: string) => Promise.all(workers.map((worker) => worker.ask<T>(command, commandMsMax)));
  await settle(cluster);
  await askAll(`join ${processes}`);
  await sleep(rebalanceMs);
  const totals: number[] = [];
  while (totals.length < Math.min(flags.rounds, sharingSlicesMax)) {
    const rates = (await askAll<{ jobsPerSecond: number }>('measureMember')).map((rate) => rate.jobsPerSecond);
    totals.push(sum(rates));
    say(`sharing, round ${totals.length}: ${rates.join(' + ')} jobs per second`);
  }
  await askAll('leave');
  return median(totals);
}
