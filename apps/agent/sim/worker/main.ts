/** One worker process of a swarm of clusters. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { parentPort } from 'node:worker_threads';
import { runSeed } from '../run.js';
import { serveClusters } from './serve.js';

serveClusters(runSeed, { port: parentPort!, thread: process, nextTurn });
