import { rm } from 'node:fs/promises';
import type { ProcessCluster } from '../faults/cluster.js';

/**
 * Returns a function that stops a benchmark's cluster and removes its directory. A signal that ends
 * this process does so, too.
 */
export function cleanUpOf(cluster: ProcessCluster, dir: string): () => Promise<void> {
  const cleanUp = async (): Promise<void> => {
    await cluster.stop();
    await rm(dir, { recursive: true, force: true });
  };
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => void cleanUp().finally(() => process.exit(1)));
  }
  return cleanUp;
}
