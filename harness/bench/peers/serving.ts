import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ProcessCluster } from '../../cluster/process-cluster.js';

/**
 * Tries until an attempt succeeds, because servers need time to start.
 *
 * @throws Error with the end of a node's log if its process has ended
 */
export async function whenServing<T>(cluster: ProcessCluster, attempt: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await attempt();
    } catch (cause) {
      const ended = cluster.nodes.find((node) => node.process === undefined);
      if (ended !== undefined) {
        const log = await readFile(cluster.logPath(ended), 'utf8');
        throw new Error(`${ended.name} has ended: ${log.split('\n').slice(-10).join('\n')}`, { cause });
      }
    }
    await sleep(100);
  }
}

/** @throws Error if the work takes longer. The caller must then end it */
export function within<T>(limitMs: number, what: string, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`${what} did not finish in ${limitMs / 1000} s`)), limitMs);
    void work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
