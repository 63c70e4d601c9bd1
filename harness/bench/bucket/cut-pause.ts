/** How long appends wait while a backup takes its cut. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog } from '@commitlog/client';
import { median, rounded, sum } from '../../../scripts/kit/statistics.js';
import { ProcessCluster, withoutElections } from '../../cluster/process-cluster.js';
import { connectSdk } from '../../cluster/sdk.js';
import { value } from '../records.js';
import { createLogs, logNumbered } from './numbered-logs.js';
import { type Period, timeCuts } from './programs.js';

interface Settings {
  readonly nodes: number;
  readonly rounds: number;
  readonly busyLogs: number;
  /** The number of logs in the second case. The others are idle. */
  readonly allLogs: number;
  /** To all busy logs together. */
  readonly appendsPerSecond: number;
}

const nowMs = (): number => performance.timeOrigin + performance.now();
const warmUpMs = 5000;

/** Measures with only the busy logs, and then with all. An append that fails ends the benchmark. */
export async function measureCutPause(settings: Settings): Promise<object> {
  const { nodes, rounds, busyLogs, allLogs, appendsPerSecond } = settings;
  const cluster = await ProcessCluster.launch({ nodes, flags: withoutElections });
  const sdk = await connectSdk(cluster, { deadlineMs: 120_000 });
  const cases: object[] = [];
  let created = 0;
  for (const logs of new Set([busyLogs, Math.max(busyLogs, allLogs)])) {
    await createLogs(sdk, created, logs);
    created = logs;
    const stop = new AbortController();
    const [appends, cuts] = await Promise.all([
      keepBusy(sdk, settings, stop.signal),
      sleep(warmUpMs)
        .then(() => timeCuts(cluster, rounds))
        .finally(() => stop.abort()),
    ]);
    const waitsIn = (periods: readonly Period[]): object => ({
      longestAppendMs: spreadOf(periods.map((period) => longestIn(period, appends))),
      longestGapMs: spreadOf(periods.map((period) => longestIn(period, gapsBetween(appends)))),
    });
    cases.push({
      logs,
      reachedAppendsPerSecond: Math.round((1000 * appends.length) / (appends.at(-1)!.toMs - appends[0]!.fromMs)),
      callMs: spreadOf(cuts.map(({ during }) => during.toMs - during.fromMs)),
      logsWithoutEnd: sum(cuts.map(({ logsWithoutEnd }) => logsWithoutEnd)),
      withCut: waitsIn(cuts.map(({ during }) => during)),
      withoutCut: waitsIn(cuts.map(({ without }) => without)),
    });
    console.error(`cuts: ${JSON.stringify(cases.at(-1))}`);
  }
  await sdk.close();
  await cluster.stop();
  return { nodes, rounds, busyLogs, appendsPerSecond, cases };
}

/**
 * Appends to the busy logs in turn, at a fixed rate, each with one append in flight. At the highest
 * rate, the queues would hide the pause.
 *
 * @returns the appends in the order of their acknowledgements
 */
async function keepBusy(sdk: Commitlog, settings: Settings, signal: AbortSignal): Promise<readonly Period[]> {
  const { busyLogs, appendsPerSecond } = settings;
  const intervalMs = (1000 * busyLogs) / appendsPerSecond;
  const beganMs = nowMs();
  const appends: Period[] = [];
  const append = async (number: number): Promise<void> => {
    const log = sdk.log(logNumbered(number));
    const firstMs = beganMs + (intervalMs * number) / busyLogs;
    for (let turn = 0; !signal.aborted; turn = Math.max(turn + 1, Math.ceil((nowMs() - firstMs) / intervalMs))) {
      await sleep(Math.max(0, firstMs + turn * intervalMs - nowMs()));
      const fromMs = nowMs();
      await log.append(value);
      appends.push({ fromMs, toMs: nowMs() });
    }
  };
  await Promise.all(Array.from({ length: busyLogs }, (_, number) => append(number)));
  return appends;
}

/** The periods in which no log gets an acknowledgement. */
function gapsBetween(appends: readonly Period[]): readonly Period[] {
  return appends.slice(1).map(({ toMs }, at) => ({ fromMs: appends[at]!.toMs, toMs }));
}

/** The whole length of the longest wait that overlaps a period. */
function longestIn(period: Period, waits: readonly Period[]): number {
  const overlapping = waits.filter(({ fromMs, toMs }) => toMs >= period.fromMs && fromMs <= period.toMs);
  return overlapping.reduce((longest, { fromMs, toMs }) => Math.max(longest, toMs - fromMs), 0);
}

function spreadOf(rounds: readonly number[]): { readonly median: number; readonly max: number } {
  return { median: rounded(median(rounds), 1), max: rounded(Math.max(...rounds), 1) };
}
