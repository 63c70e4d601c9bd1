/** BullMQ's worker. Arguments: the directory of its installation, and the address of Redis. */
import { createRequire } from 'node:module';
import { customers, handlers, jobOf, measureSlice, serve } from './workload.mjs';

const [directory, address] = process.argv.slice(2);
const [host, port] = address.split(':');
const { Queue, Worker } = createRequire(`${directory}/`)('bullmq');
const backlog = 80_000;
const connection = { host, port: Number(port) };
const queue = new Queue('jobs', { connection, defaultJobOptions: { removeOnComplete: true } });

await serve({
  async fill() {
    const jobs = Array.from({ length: customers }, (_, customer) => ({ name: 'job', data: jobOf(customer) }));
    while ((await queue.getWaitingCount()) < backlog) await queue.addBulk(jobs);
  },
  work: () => measureSlice(backlog, (handle) => new Worker('jobs', handle, { connection, concurrency: handlers })),
});
