/** BullMQ's client. Arguments: the directory of its installation, and the address of Redis. */
import { createRequire } from 'node:module';
import { handlers, serveSchedules, value } from './workload.mjs';

const [directory, address] = process.argv.slice(2);
const installed = createRequire(`${directory}/`);
const { Queue, Worker } = installed('bullmq');
const { Redis } = installed('ioredis');
const connection = new Redis(`redis://${address}`, { maxRetriesPerRequest: null });
const defaultJobOptions = { removeOnComplete: true };

await serveSchedules({
  open(name) {
    const queue = new Queue(name, { connection, defaultJobOptions });
    const optionsOf = (jobId, dueMs) => {
      const timestamp = Date.now();
      return { jobId, timestamp, delay: dueMs - timestamp };
    };
    return {
      schedule: (id, dueMs) => queue.add('job', value, optionsOf(id, dueMs)),
      cancel: (id) => queue.remove(id),
      scheduleAll: (entries) =>
        queue.addBulk(entries.map(({ id, dueMs }) => ({ name: 'job', data: value, opts: optionsOf(id, dueMs) }))),
      work: (handle) => startWorker(name, ({ id, timestamp, opts }) => handle(id, timestamp + opts.delay)),
      isEmpty: async () => (await queue.getDelayedCount()) === 0,
      remove: () => connection.flushall(),
    };
  },

  async startCrons(count, pattern, handle) {
    const names = Array.from({ length: count }, (_, number) => `crons-${number}`);
    const workers = await Promise.all(
      names.map((name) => startWorker(name, ({ opts }) => handle(name, opts.prevMillis))),
    );
    for (const name of names) {
      await new Queue(name, { connection, defaultJobOptions }).upsertJobScheduler(name, { pattern }, { data: value });
    }
    return { close: () => Promise.all(workers.map((worker) => worker.close())) };
  },
});

async function startWorker(name, handle) {
  const worker = new Worker(name, async (job) => handle(job), { connection, concurrency: handlers });
  await worker.waitUntilReady();
  return worker;
}
