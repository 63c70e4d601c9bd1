/** Moves the calendars of all nodes together, and measures the nodes at each step. */

import { readdirSync, statSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sum } from '../../scripts/kit/statistics.js';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { eventually } from '../cluster/waiting.js';

export const dayMs = 86_400_000;

/**
 * Runs in each node. At SIGUSR2, it reads how far the calendar is ahead, and reports the node's
 * memory and CPU time. Timers and the monotonic clock keep their speed.
 */
export const calendarPreload = `
import { readFileSync, writeFileSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const realNow = Date.now;
let aheadMs = 0;
Date.now = () => realNow() + aheadMs;
globalThis.Date = new Proxy(Date, {
  construct: (real, args, target) => Reflect.construct(real, args.length > 0 ? args : [Date.now()], target),
});

let collect;
let lastCpu;
process.on('SIGUSR2', () => {
  aheadMs = Number(readFileSync(process.env.FAULT_PATH, 'utf8'));
  const { user, system } = process.cpuUsage(lastCpu);
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc');
  }
  // The second collection waits until the first has freed its buffers.
  collect();
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  const use = { heapBytes: heapUsed + arrayBuffers, cpuMs: (user + system) / 1000 };
  writeFileSync(process.env.FAULT_PATH + '.use', JSON.stringify(use));
  lastCpu = process.cpuUsage();
});
`;

export interface NodeUse {
  /** Heap and buffers after a full garbage collection. */
  readonly heapBytes: number;
  readonly diskBytes: number;
  /** Since the previous step, without the collections of the measurement. */
  readonly cpuMs: number;
}

/** The time of a cluster whose nodes run {@link calendarPreload}. */
export class Calendar {
  readonly #cluster: ProcessCluster;
  readonly #startMs: number = Date.now();
  #aheadMs = 0;

  constructor(cluster: ProcessCluster) {
    this.#cluster = cluster;
  }

  /** How old the nodes believe the cluster to be. */
  get ageMs(): number {
    return Date.now() + this.#aheadMs - this.#startMs;
  }

  /** Call this while no append is in flight, because the step passes the deadline of each call. */
  async advanceTo(ageMs: number): Promise<readonly NodeUse[]> {
    const cluster = this.#cluster;
    this.#aheadMs += Math.max(0, Math.round(ageMs - this.ageMs));
    for (const node of cluster.nodes) await writeFile(cluster.faultPath(node), `${this.#aheadMs}`);
    cluster.checkRunning();
    for (const node of cluster.nodes) node.process!.kill('SIGUSR2');
    return await Promise.all(cluster.nodes.map((node) => this.#useOf(node)));
  }

  async #useOf(node: NodeProcess): Promise<NodeUse> {
    const cluster = this.#cluster;
    const path = `${cluster.faultPath(node)}.use`;
    const read = async (): Promise<Omit<NodeUse, 'diskBytes'>> => JSON.parse(await readFile(path, 'utf8'));
    const use = await eventually(read, { check: cluster.checkRunning });
    await rm(path);
    // The node may remove a file or a directory meanwhile.
    return { ...use, diskBytes: await eventually(() => bytesIn(cluster.dataDir(node.name))) };
  }
}

function bytesIn(dir: string): number {
  const paths = readdirSync(dir, { recursive: true, encoding: 'utf8' });
  return sum(paths.map((path) => statSync(join(dir, path)).size));
}
