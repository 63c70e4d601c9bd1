/** One worker process of the simulation of appends. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { parentPort } from 'node:worker_threads';
import { serveClusters } from '@commitlog/agent/sim/worker/serve.js';
import { runSeed } from '../run.js';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as (options?: { type: 'minor' }) => void;

function bufferBytes(): number {
  collectGarbage();
  // V8 frees buffers in the background, and completes that before its next collection.
  collectGarbage({ type: 'minor' });
  return process.memoryUsage().arrayBuffers;
}

serveClusters((seed, components) => runSeed(seed, components, bufferBytes), {
  port: parentPort!,
  thread: process,
  nextTurn,
});
