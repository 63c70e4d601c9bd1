import { rm } from 'node:fs/promises';
import { stopOnInterrupt } from '../cluster/interrupt.js';

/**
 * Returns a function that stops a benchmark's cluster and removes its directory. A signal that ends
 * this process does so, too.
 */
export function cleanUpOf(cluster: { stop(): Promise<void> }, dir: string): () => Promise<void> {
  const cleanUp = async (): Promise<void> => {
    await cluster.stop();
    await rm(dir, { recursive: true, force: true });
  };
  stopOnInterrupt(cleanUp);
  return cleanUp;
}
