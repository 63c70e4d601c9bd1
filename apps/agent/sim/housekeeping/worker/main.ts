/** One worker process of the simulation of housekeeping. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { parentPort } from 'node:worker_threads';
import { serveClusters } from '../../worker/serve.js';
import { runSeed } from '../run.js';

serveClusters(runSeed, { port: parentPort!, thread: process, nextTurn });
