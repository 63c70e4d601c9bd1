/** One worker of a swarm of journals. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { parentPort } from 'node:worker_threads';
import { serveSeeds } from '@commitlog/simulation/swarm';
import { runSeed } from '../run.js';

let unhandled = (error: unknown): void => {
  throw error;
};
process.on('unhandledRejection', (error) => unhandled(error));
const onUnhandled = (tell: (error: unknown) => void): void => {
  unhandled = tell;
};

// The event loop turns only when no promise callback is pending.
serveSeeds(parentPort!, (seed) => runSeed(seed, { drain: () => nextTurn(), onUnhandled }));
