/** A worker that records each call of its handler. It closes on SIGTERM. */
import { setTimeout as sleep } from 'node:timers/promises';
import { loadSdk } from '../../cluster/sdk.js';
import { type Job, type JobResult, recordEvent } from './job-history.js';
import type { WorkerSetup } from './worker-processes.js';

const name = process.argv[2]!;
const { log, group, historyFile, connection } = JSON.parse(process.argv[3]!) as WorkerSetup;
process.on('disconnect', () => process.exit(1));
const { connect, giveUp, json } = await loadSdk();
const client = await connect({ ...connection, codec: json<Job>() });
const consumer = client.consumer({
  group,
  logs: log,
  concurrency: { by: 'key' },
  on: { retry() {}, deadLetter() {}, error() {} },
});
process.once('SIGTERM', () => void consumer.close());
process.send!('ready');

await consumer.run(async ({ value: job }, { attempt, signal }) => {
  recordEvent(historyFile, { type: 'started', process: name, job });
  let result: JobResult = 'failed';
  try {
    // After an abort, the next owner may run the key, so the job ends at once.
    await sleep(job.kind === 'long' ? 2000 : 20, undefined, { signal });
    if (attempt === 1 && (job.kind === 'flaky' || job.kind === 'poison')) throw new Error('the first attempt fails');
    result = job.kind === 'poison' ? 'given up' : 'done';
    if (result === 'given up') throw giveUp('the job cannot succeed');
  } finally {
    recordEvent(historyFile, { type: result, process: name, job });
  }
});
await client.close();
process.exit(0);
