import { once } from 'node:events';
import { createServer, type OutgoingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as bodyOf } from 'node:stream/consumers';
import { createTestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, it, vi } from 'vitest';
import { type Commitlog, connect, text, type WaitingJob } from '../../src/index.js';
import { startExample } from './example-process.js';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;
const patient = { timeout: 120_000 };

type Answer = { readonly status: number; readonly headers?: OutgoingHttpHeaders } | 'silence';

interface Request {
  readonly body: string;
  readonly timeMs: number;
}

// All tests share one worker, and each has tenants of its own.
const resources = new AsyncDisposableStack();
let client: Commitlog<string>;
let tenants = 0;

beforeAll(async () => {
  const cluster = resources.use(await createTestCluster({ nodes: 1 }));
  client = resources.use(await connect({ servers: cluster.addresses, insecure: true, codec: text() }));
  resources.use(startExample('webhooks.ts', cluster.addresses));
  await vi.waitFor(() => client.groups.describe('webhooks'), patient);
});
afterAll(() => resources.disposeAsync());

async function newTenant(): Promise<string> {
  tenants += 1;
  const log = `webhooks/tenant-${tenants}`;
  await client.logs.create(log, { retention: { maxAge: '7d' } });
  return log;
}

/** Starts an endpoint that gives these answers first, and then the status 200. */
async function newEndpoint(log: string, ...answers: Answer[]) {
  const requests: Request[] = [];
  const server = createServer((request, response) => {
    void bodyOf(request).then((body) => {
      requests.push({ body, timeMs: Date.now() });
      const answer = answers.shift() ?? { status: 200 };
      if (answer !== 'silence') response.writeHead(answer.status, answer.headers).end();
    });
  });
  await once(resources.use(server).listen(0, '127.0.0.1'), 'listening');
  const key = `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`;
  return {
    requests,
    bodies: () => requests.map(({ body }) => body),
    send: (values: string[], { ageMs = 0 } = {}) =>
      client.log(log).appendBatch(values.map((value) => ({ key, value, producerTimeMs: Date.now() - ageMs }))),
  };
}

function waitingJob(log: string, isWanted: (job: WaitingJob) => boolean = () => true): Promise<WaitingJob> {
  return vi.waitUntil(
    async () => (await Array.fromAsync(client.groups.jobs('webhooks', { logs: [log] }))).find(isWanted),
    patient,
  );
}

async function deadLetters(log: string): Promise<string[]> {
  const letters = await Array.fromAsync(client.log(`${log}.dead`).read());
  return letters.map((letter) => `${letter.value}: ${letter.header('commitlog-dead-error')}`);
}

it.concurrent('keeps the order of a failing endpoint, and delays no other', async ({ expect }) => {
  const [acme, globex] = [await newTenant(), await newTenant()];
  const busy = await newEndpoint(acme, { status: 429, headers: { 'retry-after': '3600' } });
  const others = [await newEndpoint(acme), await newEndpoint(globex)];
  for (const endpoint of [busy, ...others]) await endpoint.send(['ordered', 'paid']);

  for (const { bodies } of others) await expect.poll(bodies).toEqual(['ordered', 'paid']);
  const job = await waitingJob(acme);
  expect(busy.bodies()).toEqual(['ordered']);
  await client.groups.retry('webhooks', job);
  await expect.poll(busy.bodies).toEqual(['ordered', 'ordered', 'paid']);
});

it.concurrent('sends an endpoint at most ten events a second', async ({ expect }) => {
  const endpoint = await newEndpoint(await newTenant());
  await endpoint.send(['first']);
  await expect.poll(endpoint.bodies).toEqual(['first']);

  const startMs = Date.now();
  await endpoint.send(Array.from({ length: 21 }, String));
  await expect.poll(() => endpoint.requests.length).toBe(22);
  expect(endpoint.requests.at(-1)!.timeMs - startMs).toBeGreaterThan(1900);
});

it.concurrent('waits longer after each failure, up to six hours', async ({ expect }) => {
  const log = await newTenant();
  const waitsMs = [5000, minuteMs, 10 * minuteMs, hourMs, 6 * hourMs];
  const endpoint = await newEndpoint(log, ...waitsMs.map(() => ({ status: 500 })));
  await endpoint.send(['ordered']);

  // A busy machine could miss the first wait.
  for (let attempts = 2; attempts <= waitsMs.length; attempts += 1) {
    const job = await waitingJob(log, (each) => each.attempts === attempts);
    const waitMs = job.dueAtMs - endpoint.requests.at(-1)!.timeMs;
    expect(waitMs / waitsMs[attempts - 1]!).toBeCloseTo(1, 0);
    await client.groups.retry('webhooks', job);
  }
  await expect.poll(() => endpoint.requests.length).toBe(waitsMs.length + 1);
});

it.concurrent.for([
  { form: 'in seconds', header: () => '7200', hours: 2 },
  { form: 'as a date', header: () => new Date(Date.now() + 3 * hourMs).toUTCString(), hours: 3 },
  { form: 'up to a day', header: () => '9'.repeat(30), hours: 24 },
])('honours Retry-After $form', async ({ header, hours }, { expect }) => {
  const log = await newTenant();
  const endpoint = await newEndpoint(log, { status: 503, headers: { 'retry-after': header() } });
  await endpoint.send(['ordered']);

  const job = await waitingJob(log);
  expect(job).toMatchObject({ isPostponed: true, attempts: 0 });
  expect((job.dueAtMs - endpoint.requests[0]!.timeMs) / hourMs).toBeCloseTo(hours, 1);
});

it.concurrent.for<[string, Answer]>([
  ['a missing Retry-After', { status: 429 }],
  ['an invalid Retry-After', { status: 429, headers: { 'retry-after': 'soon' } }],
  ['a Retry-After of 0', { status: 429, headers: { 'retry-after': '0' } }],
  ['a Retry-After in the past', { status: 429, headers: { 'retry-after': new Date(0).toUTCString() } }],
  ['a redirect', { status: 302, headers: { location: '/moved' } }],
])('sends the event again five seconds after %s', async ([, answer], { expect }) => {
  const endpoint = await newEndpoint(await newTenant(), answer);
  await endpoint.send(['ordered']);

  await expect.poll(endpoint.bodies).toEqual(['ordered', 'ordered']);
  const [first, second] = endpoint.requests;
  expect(second!.timeMs - first!.timeMs).toBeGreaterThan(4900);
});

it.concurrent.for<[string, Answer, number, string]>([
  ['fails after a day', { status: 500 }, dayMs, 'status 500'],
  ['is postponed after a day', { status: 429, headers: { 'retry-after': '1' } }, dayMs, 'a day old'],
  ['times out after a day', 'silence', dayMs, 'TimeoutError'],
  ['gets the status 410', { status: 410 }, 0, 'the endpoint is gone'],
])('goes on after an event that %s, and can replay it', async ([, answer, ageMs, reason], { expect }) => {
  const log = await newTenant();
  const endpoint = await newEndpoint(log, answer);
  await endpoint.send(['ordered', 'paid'], { ageMs });

  await expect.poll(endpoint.bodies).toEqual(['ordered', 'paid']);
  await expect.poll(() => deadLetters(log)).toEqual([expect.stringMatching(`^ordered: .*${reason}`)]);
  await Array.fromAsync(client.groups.replay('webhooks', { logs: [log] }));
  await expect.poll(endpoint.bodies).toEqual(['ordered', 'paid', 'ordered']);
});
