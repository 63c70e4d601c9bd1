import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createTestCluster } from '@commitlog/agent';
import { connect, json } from '@commitlog/client';

// Starts `worker.ts` twice, kills one process, and shows what they print.
const cluster = await createTestCluster({ nodes: 3 });
const servers = cluster.addresses.join();
const client = await connect({ servers, insecure: true, deadline: '1min', codec: json<{ drink: string }>() });
for (const log of ['orders/1', 'orders/2']) await client.logs.create(log);

function start(name: string) {
  const program = fileURLToPath(new URL('worker.ts', import.meta.url));
  const worker = spawn(process.execPath, [...process.execArgv, program, name, servers]);
  worker.stderr.pipe(process.stderr);
  process.once('exit', () => worker.kill('SIGKILL'));
  return { worker, lines: createInterface({ input: worker.stdout })[Symbol.asyncIterator]() };
}

/** The log that a worker has, once each worker has one and all orders are processed. */
async function logOf({ pid }: ChildProcess): Promise<string> {
  for (;;) {
    const { members, logs } = await client.groups.describe('billing');
    const id = members.find(({ host }) => host.endsWith(`:${pid}`))?.id;
    const isSettled = members.every(({ assigned }) => assigned === 1) && logs.every(({ lag }) => lag === 0);
    const found = logs.find(({ memberId }) => memberId === id);
    if (isSettled && members.length === 2 && found !== undefined) return found.log;
    await sleep(100);
  }
}

async function order(drink: string, log: string, { lines }: ReturnType<typeof start>): Promise<void> {
  await client.log(log).append({ drink });
  console.log((await lines.next()).value);
}

const first = start('first');
await order('tea', 'orders/1', first);
const second = start('second');
await order('coffee', await logOf(second.worker), second);
await order('water', await logOf(first.worker), first);

const log = await logOf(first.worker);
first.worker.kill('SIGKILL');
console.log('first was killed');
await order('milk', log, second);

second.worker.kill('SIGTERM');
await once(second.worker, 'exit');
await client.close();
await cluster.stop();
