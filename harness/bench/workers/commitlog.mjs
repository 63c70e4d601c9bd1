/** Commitlog's worker. Arguments: the URL of the SDK, and the address of the node. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { customers, handlers, jobOf, measureRate, measureSlice, serve } from './workload.mjs';

const [sdk, servers] = process.argv.slice(2);
const { connect, json } = await import(sdk);
const client = await connect({ servers, insecure: true, codec: json(), deadline: '60s' });
const backlog = 700_000;
const everyCustomer = Array.from({ length: customers }, (_, customer) => customer);
const isFailing = (customer) => customer % 20 === 0;
const healthyShare = 19 / 20;
/** Each batch of the log `behind` has 1,000 jobs of one failing customer, and then these. */
const bystanders = everyCustomer.filter((customer) => !isFailing(customer)).slice(0, 50);
/** Few handlers, so that their waiting limits a process, and not the shared CPUs. */
const sharing = { running: 20, handlerMs: 10 };
/** This process as one of several in a group. */
const member = { consumer: undefined, done: 0 };

await serve({
  fill: () => fill('jobs', backlog / customers, everyCustomer),
  work: () => measureSlice(backlog, (handle) => startWorker('jobs', handle)),
  workWithFailures: () => measureSlice(backlog * healthyShare, (handle) => startWorker('jobs', withFailures(handle))),
  fillBehind: (records) => fill('behind', Math.ceil(records / 1000), [...Array(1000).fill(0), ...bystanders]),
  async workBehind(records) {
    let left = Math.ceil(records / 1000) * bystanders.length;
    const handle = async () => {
      await sleep(1);
      left -= 1;
    };
    const worker = startWorker('behind', withFailures(handle));
    while (left > 0) await sleep(50);
    await worker.close();
  },
  join(group) {
    const concurrency = { by: 'key', running: sharing.running };
    member.consumer = client.consumer({ group: `sharing-${group}`, logs: 'jobs', concurrency });
    void member.consumer.run(async () => {
      await sleep(sharing.handlerMs);
      member.done += 1;
    });
  },
  measureMember: () => measureRate(() => member.done),
  leave: () => member.consumer.close(),
});

async function fill(log, batches, customersOfBatch) {
  await client.logs.create(log, { replicas: 1 });
  const batch = customersOfBatch.map((customer) => ({ key: `${customer}`, value: jobOf(customer) }));
  for (let count = 0; count < batches; count += 1) await client.log(log).appendBatch(batch);
}

/** A new group, which begins at the start of the log. A failing job is retried without end. */
function startWorker(log, handle) {
  const group = client.consumer({
    group: randomUUID(),
    logs: log,
    concurrency: { by: 'key', running: handlers },
    maxAttempts: 1_000_000,
    on: { retry() {} },
  });
  void group.run(handle);
  return group;
}

function withFailures(handle) {
  return ({ value }) => (isFailing(value.customer) ? fail() : handle());
}

async function fail() {
  await sleep(1);
  throw new Error('the customer is unreachable');
}
