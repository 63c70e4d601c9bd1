/** One worker thread of the simulation of backups. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { parentPort } from 'node:worker_threads';
import { type SeedResult, serveSeeds } from '@commitlog/simulation/swarm';
import { BucketWorld } from '../bucket-world.js';
import { scenarios } from '../scenarios.js';

serveSeeds(parentPort!, async (seed): Promise<SeedResult> => {
  let simulatedMs = 0;
  let violation: SeedResult['violation'] = null;
  for (const [invariant, scenario] of Object.entries(scenarios)) {
    const world = new BucketWorld(seed, nextTurn);
    try {
      await scenario(world);
    } catch (error) {
      violation = { invariant, what: (error as Error).message, atMs: world.clock.monotonicMs() };
      break;
    }
    simulatedMs += world.clock.monotonicMs();
  }
  return { seed, violation, vacuous: null, simulatedMs, sometimes: {} };
});
