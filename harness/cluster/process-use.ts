/** What the processes of nodes use, as reported by Linux. */

import { readdir, readFile, writeFile } from 'node:fs/promises';
import { sum } from '../../scripts/kit/statistics.js';
import type { NodeProcess } from './process-cluster.js';

type Process = Pick<NodeProcess, 'name' | 'process'>;

/** Duration of one tick of Linux' process accounting. */
const tickMs = 10;

/** Processor time of these nodes together, since their start. */
export async function cpuMsOf(nodes: readonly Process[]): Promise<number> {
  const stats = await Promise.all(nodes.map((node) => readFile(pathOf(node, 'stat'), 'utf8')));
  // The fields after the name in parentheses: proc_pid_stat(5) counts them from 3.
  const rows = stats.map((stat) => stat.slice(stat.lastIndexOf(')') + 2).split(' '));
  return tickMs * sum(rows.map((fields) => Number(fields[11]) + Number(fields[12])));
}

/** @returns a function that tells how many cores the nodes have used together since this call */
export async function coreMeter(nodes: readonly Process[]): Promise<() => Promise<number>> {
  const [beforeMs, beganMs] = [await cpuMsOf(nodes), performance.now()];
  return async () => ((await cpuMsOf(nodes)) - beforeMs) / (performance.now() - beganMs);
}

/** Resident memory of each node. */
export function rssBytesOf(nodes: readonly NodeProcess[]): Promise<number[]> {
  return Promise.all(nodes.map((node) => statusBytesOf(node, 'VmRSS')));
}

/** Highest resident memory of each node since its start. */
export function peakRssMbOf(nodes: readonly Process[]): Promise<number[]> {
  return Promise.all(nodes.map(async (node) => Math.round((await statusBytesOf(node, 'VmHWM')) / 1e6)));
}

/** Lets {@link peakRssMbOf} count from now; see proc_pid_clear_refs(5). */
export async function resetPeakRss(nodes: readonly NodeProcess[]): Promise<void> {
  await Promise.all(nodes.map((node) => writeFile(pathOf(node, 'clear_refs'), '5')));
}

/** Number of open file descriptors of each node. */
export function descriptorsOf(nodes: readonly NodeProcess[]): Promise<number[]> {
  return Promise.all(nodes.map(async (node) => (await readdir(pathOf(node, 'fd'))).length));
}

async function statusBytesOf(node: Process, field: string): Promise<number> {
  const status = await readFile(pathOf(node, 'status'), 'utf8');
  return 1024 * Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1]);
}

function pathOf({ name, process }: Process, file: string): string {
  if (process === undefined) throw new Error(`the process of ${name} has ended`);
  return `/proc/${process.pid}/${file}`;
}
