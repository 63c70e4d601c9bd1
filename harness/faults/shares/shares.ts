import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LogHandle } from '@commitlog/client';
import { showProgress } from '../../../scripts/kit/output.js';
import { catalogLeaderOf, leaderOf } from '../../cluster/log-leader.js';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { connectSdk, loadSdk, sdkSettingsOf } from '../../cluster/sdk.js';
import { until } from '../../cluster/waiting.js';
import { type Job, readEvents, recordEvent } from './job-history.js';
import { type JobVerdict, judgeJobs } from './job-judge.js';
import { WorkerProcesses } from './worker-processes.js';

export type SharesOutcome = Omit<JobVerdict, 'problems'>;

const [log, group] = ['jobs', 'workers'];
const keyCount = 100;
const problemsPrintedMax = 20;

/**
 * Lets between one and five workers share the keys of a plain log, while they join, close and are
 * killed, and while nodes are killed.
 *
 * @param dir receives the history, `jobs.ndjson`
 * @param cleanups receives the functions that end what this one has started
 */
export async function runShares(
  cluster: ProcessCluster,
  dir: string,
  cleanups: (() => Promise<void>)[],
): Promise<SharesOutcome> {
  await cluster.untilAllVote();
  const connected = await connectSdk(cluster, { deadlineMs: 60_000 });
  cleanups.push(() => connected.close());
  const client = connected.withCodec((await loadSdk()).json<Job>());
  await client.logs.create(log);
  const historyFile = join(dir, 'jobs.ndjson');
  const workers = new WorkerProcesses({ log, group, historyFile, connection: sdkSettingsOf(cluster) });
  cleanups.push(() => workers.stop());

  const load = new AbortController();
  const appending = appendJobs(client.log(log), load.signal);
  // It is awaited below, once no further process can start.
  appending.catch(() => {});
  const remaining = await disturb(cluster, workers, historyFile).finally(() => load.abort());
  const jobs = await appending;

  showProgress('shares: the remaining jobs');
  const isAtEnd = async (): Promise<boolean> => (await client.groups.describe(group)).logs[0]?.cursor === jobs.length;
  // The judge also runs for a group that is stuck, and names the jobs that are left.
  const stuck = await until('the cursor is at the end', isAtEnd, { timeoutMs: 30_000, pauseMs: 200 }).then(
    () => [],
    (error: unknown) => [String(error)],
  );
  await Promise.all(remaining.map((name) => workers.close(name)));
  const letters: Job[] = [];
  for await (const { value } of client.log(`${log}.dead`).read({ consistency: 'linearizable' })) letters.push(value);
  const { problems, ...outcome } = judgeJobs(jobs, await readEvents(historyFile), letters);
  for (const problem of [...stuck, ...problems].slice(0, problemsPrintedMax)) console.log(`shares: ${problem}`);
  return { ...outcome, passed: outcome.passed && stuck.length === 0 };
}

/** Orderly changes come first, because they must repeat no job. Returns the remaining workers. */
async function disturb(cluster: ProcessCluster, workers: WorkerProcesses, historyFile: string): Promise<string[]> {
  const step = async (what: string, pauseMs: number, changes: Promise<void>[]): Promise<void> => {
    showProgress(`shares: ${what}`);
    await Promise.all(changes);
    // The next step meets the rebalance at another point in each run.
    await sleep(pauseMs + randomInt(1000));
  };
  const crash = async (node: NodeProcess): Promise<void> => {
    recordEvent(historyFile, { type: 'killed', process: node.name });
    await cluster.signal(node, 'SIGKILL');
    await sleep(1000);
    await cluster.start(node);
  };
  await step('one worker', 500, [workers.join('w1')]);
  await step('three workers', 3000, [workers.join('w2'), workers.join('w3')]);
  await step('one closes while another joins', 1000, [workers.close('w1'), workers.join('w4')]);
  await step('five workers', 0, [workers.join('w5'), workers.join('w6')]);
  const coordinator = await catalogLeaderOf(cluster);
  await step('a worker and the coordinator are killed', 5000, [workers.kill('w2'), crash(coordinator)]);
  await step('one worker is left', 5000, [workers.kill('w3'), workers.close('w4'), workers.kill('w5')]);
  await step('three workers again', 0, [workers.join('w7'), workers.join('w8')]);
  const leader = await leaderOf(cluster, log);
  await step("the oldest worker and the log's leader are killed", 0, [workers.kill('w6'), crash(leader)]);
  return ['w7', 'w8'];
}

/** Appends up to 200 jobs per second until the signal, and returns them. */
async function appendJobs(queue: LogHandle<Job>, signal: AbortSignal): Promise<Job[]> {
  const jobs: Job[] = [];
  while (!signal.aborted) {
    const batch = Array.from({ length: 20 }, (_, at) => jobAt(jobs.length + at));
    await queue.appendBatch(batch.map((value) => ({ key: value.key, value })));
    jobs.push(...batch);
    await sleep(100);
  }
  return jobs;
}

function jobAt(offset: number): Job {
  const place = { key: `key-${offset % keyCount}`, number: Math.floor(offset / keyCount) };
  // Primes spread each kind over all keys.
  if (offset % 97 === 0) return { ...place, kind: 'long' };
  if (offset % 53 === 0) return { ...place, kind: 'poison' };
  return { ...place, kind: offset % 19 === 0 ? 'flaky' : 'quick' };
}
