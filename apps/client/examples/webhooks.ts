import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { createTestCluster } from '@commitlog/agent';
import { connect, giveUp, retryLater, text } from '@commitlog/client';

// Delivers webhooks in order for each customer. This server stands in for the customers: it answers
// with these statuses first, and then with 200.
const troubles: Record<string, number[]> = { ada: [500, 500], bob: [429], cy: [410] };
const received: Record<string, string[]> = { ada: [], bob: [], cy: [] };
const receiver = createServer((request, response) => {
  const [, customer = '', event] = request.url!.split('/');
  const status = troubles[customer]?.shift() ?? 200;
  received[customer]?.push(`${event} ${status}`);
  response.writeHead(status).end();
});
await once(receiver.listen(0, '127.0.0.1'), 'listening');
const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;

// The application appends events, with the customer as the key.
const cluster = await createTestCluster({ nodes: 1 });
const client = await connect({ servers: cluster.addresses, insecure: true, deadline: '1min', codec: text() });
await client.logs.create('events');
for (const event of ['ordered', 'paid']) {
  for (const customer of ['ada', 'bob', 'cy']) await client.log('events').append(event, { key: customer });
}

const group = client.consumer({
  group: 'webhooks',
  logs: 'events',
  concurrency: { by: 'key', running: 200 },
  retry: { first: '100ms', max: '1h' },
  maxAttempts: 20,
  handlerTimeout: '30s',
});
const running = group.run(async ({ key, value }, { signal }) => {
  const { ok, status, body } = await fetch(`${url}/${key}/${value}`, { method: 'POST', signal });
  await body?.cancel();
  if (status === 429) throw retryLater({ afterMs: 500 });
  if (status === 410) throw giveUp('the order is gone');
  if (!ok) throw new Error(`${key} answered with ${status}`);
});

// A real worker runs until SIGTERM. This one stops when it has caught up.
while (group.logs[0]?.lag !== 0) await Promise.race([running, sleep(50)]);
await group.close();

for (const [customer, requests] of Object.entries(received)) console.log(`${customer}: ${requests.join(', ')}`);
for await (const { key, value } of client.log('events.dead').read()) console.log(`dead letter: ${key} ${value}`);
await client.close();
await cluster.stop();
receiver.close();
