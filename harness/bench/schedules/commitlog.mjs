/** Commitlog's client. Arguments: the URL of the SDK, and the addresses of the nodes. */
import { handlers, serveSchedules, value } from './workload.mjs';

const [sdk, ...servers] = process.argv.slice(2);
const { connect, json } = await import(sdk);
const client = await connect({ servers, insecure: true, codec: json(), deadline: '60s' });

await serveSchedules({
  async open(name) {
    await client.logs.create(name);
    const log = client.log(name);
    const schedule = (id, dueMs) => log.schedule(value, { id, at: new Date(dueMs) });
    return {
      schedule,
      cancel: (id) => log.cancel(id),
      scheduleAll: (entries) => Promise.all(entries.map(({ id, dueMs }) => schedule(id, dueMs))),
      work: (handle) => startWorker(name, name, handle),
      isEmpty: async () => (await Array.fromAsync(log.schedules())).length === 0,
      async remove() {
        await client.logs.delete(name);
        await client.logs.purge(name);
      },
    };
  },

  async startCrons(count, cron, handle) {
    const names = Array.from({ length: count }, (_, number) => `crons/${number}`);
    await Promise.all(names.map((name) => client.logs.create(name)));
    const worker = await startWorker('crons', 'crons/*', handle, count);
    await Promise.all(names.map((id) => client.log(id).schedule(value, { id, cron })));
    return {
      async close() {
        await Promise.all(names.map((id) => client.log(id).cancel(id)));
        await worker.close();
      },
    };
  },
});

/** Resolves when the worker has all its logs. */
async function startWorker(group, logs, handle, count = 1) {
  const { promise, resolve } = Promise.withResolvers();
  const assigned = new Set();
  const worker = client.consumer({
    group,
    logs,
    concurrency: { by: 'record', running: handlers },
    on: { assigned: (log) => assigned.add(log).size === count && resolve() },
  });
  void worker.run(({ scheduled }) => handle(scheduled.id, scheduled.due.getTime()));
  await promise;
  return worker;
}
