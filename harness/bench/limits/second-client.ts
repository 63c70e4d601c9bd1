/**
 * Appends one record after the other, until its parent asks for the slowest append. It is a process
 * of its own, so that the work of the first client does not count as a delay of the nodes.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { loadSdk } from '../../cluster/sdk.js';

const pauseMs = 10;
const value = Buffer.from('a record');

const client = await (await loadSdk()).connect(JSON.parse(process.argv[2]!));
await client.logs.create('second-client');
const log = client.log('second-client');
await log.append(value);

const asked = new AbortController();
process.once('message', () => asked.abort());
process.once('disconnect', () => process.exit());
process.send!('ready');

let slowestMs = 0;
const errors: string[] = [];
while (!asked.signal.aborted) {
  const beganMs = performance.now();
  await log.append(value).catch((error: Error) => errors.push(`the second client: ${error.message}`));
  slowestMs = Math.max(slowestMs, performance.now() - beganMs);
  await sleep(pauseMs);
}
process.send!({ slowestAppendMs: Math.round(slowestMs), errors });
