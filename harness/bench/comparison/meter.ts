import { setTimeout as sleep } from 'node:timers/promises';
import { rounded } from '../../../scripts/kit/statistics.js';
import { ProcessCluster } from '../../cluster/process-cluster.js';
import { coreMeter, peakRssMbOf, resetPeakRss } from '../../cluster/process-use.js';
import { runTool } from '../../tools/cache.js';
import type { Driver } from './driver.js';

const quietCores = 0.25;
const quietMs = 500;
const settleMsMax = 5000;

export interface Usage {
  /** Of the three nodes together. */
  readonly serverCores: number;
  /** Of all other systems, which wait for their turn. */
  readonly waitingCores: number;
  /** Of the node that had most. */
  readonly peakRssMb: number;
}

/**
 * @param idleClients count as part of the waiting systems
 * @returns a function that tells what the nodes have used since this call
 */
export async function startMeter(
  cluster: ProcessCluster,
  idleClients: readonly Driver[] = [],
): Promise<() => Promise<Usage>> {
  const waiting = [...ProcessCluster.all].filter((other) => other !== cluster).flatMap(({ running }) => running);
  await resetPeakRss(cluster.running);
  const meters = await Promise.all([coreMeter(cluster.running), coreMeter([...waiting, ...idleClients])]);
  return async () => {
    cluster.checkRunning();
    const [own, others] = await Promise.all(meters.map((read) => read()));
    const peakRssMb = Math.max(...(await peakRssMbOf(cluster.nodes)));
    return { serverCores: rounded(own!, 2), waitingCores: rounded(others!, 2), peakRssMb };
  };
}

/** Waits for the work that a load has left, so that the next load does not pay for it. */
export async function settle(cluster: ProcessCluster): Promise<void> {
  for (let waitedMs = 0; waitedMs < settleMsMax; waitedMs += quietMs) {
    const usedCores = await coreMeter(cluster.running);
    await sleep(quietMs);
    if ((await usedCores()) <= quietCores) break;
  }
  await runTool(['sync', '--file-system', cluster.dir]);
}
