/** One worker process of a swarm of groups of Kafka clients. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { parentPort } from 'node:worker_threads';
import { serveSeeds } from '@commitlog/simulation/swarm';
import { runSeed } from '../run.js';

// The event loop turns only when no promise callback is pending.
const drain = (): Promise<void> => nextTurn();

let unhandled = (error: unknown): void => {
  throw error;
};
process.on('unhandledRejection', (error) => unhandled(error));
const onUnhandled = (tell: (error: unknown) => void): void => {
  unhandled = tell;
};

serveSeeds(parentPort!, (seed, traced) => runSeed(seed, { drain, onUnhandled, ...traced }));
