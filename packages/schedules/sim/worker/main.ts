/** One worker thread of the simulation of schedules. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { parentPort } from 'node:worker_threads';
import { serveSeeds } from '@commitlog/simulation/swarm';
import { runSeed } from '../run.js';

serveSeeds(parentPort!, (seed, traced) => runSeed(seed, traced, nextTurn));
