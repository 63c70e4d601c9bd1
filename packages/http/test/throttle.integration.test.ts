import { once } from 'node:events';
import { request } from 'node:http';
import { expect, it, onTestFinished, vi } from 'vitest';
import { eventsOf, next } from './events.js';
import { openGateway } from './open-gateway.js';

/** A gateway on which the subject `greedy` waits between `hold` and `release`. */
async function throttled() {
  const greedy = { waits: 0, end: undefined as Promise<void> | undefined, release: () => {} };
  const pass = () => {
    if (greedy.end !== undefined) greedy.waits += 1;
    return greedy.end;
  };
  const ended: number[] = [];
  const { url, gateway } = await openGateway(
    { largeBodiesBytesMax: 100_000 },
    {
      authorize: ({ headers }) => ({ subject: String(headers.subject), may: () => true, done() {} }),
      onEnded: ({ status }) => void ended.push(status),
      throttle: (_, { subject }) => ({ pass: subject === 'greedy' ? pass : () => undefined, charge() {} }),
    },
  );
  onTestFinished(() => gateway.stop());
  const send = (subject: string, method: string, query = '', body?: string) =>
    fetch(`${url}/streams/a${query}`, {
      method,
      headers: { subject, 'content-type': 'text/plain' },
      body: body ?? null,
    });
  await send('quiet', 'PUT');
  const hold = () => {
    greedy.end = new Promise((resolve) => {
      greedy.release = () => {
        greedy.end = undefined;
        resolve();
      };
    });
  };
  return { url, greedy, hold, send, ended };
}

it('leaves the memory for bodies to others while a request waits', async () => {
  const { greedy, hold, send } = await throttled();
  hold();
  const waiting = send('greedy', 'POST', '', 'g'.repeat(90_000));
  await vi.waitUntil(() => greedy.waits > 0);
  expect((await send('quiet', 'POST', '', 'q'.repeat(90_000))).status).toBe(204);
  greedy.release();
  expect((await waiting).status).toBe(204);
  expect(await (await send('quiet', 'GET')).text()).toMatch(/^q+g+$/);
});

it('appends nothing for a client that has given up during its pause', async () => {
  const { url, greedy, hold, send, ended } = await throttled();
  hold();
  const headers = { subject: 'greedy', 'content-type': 'text/plain' };
  const gone = request(`${url}/streams/a`, { method: 'POST', headers, agent: false }).on('error', () => {});
  await once(gone.end('g'.repeat(90_000)), 'finish');
  await vi.waitUntil(() => greedy.waits > 0);
  await new Promise((resolve) => gone.destroy().once('close', resolve));
  greedy.release();
  await vi.waitUntil(() => ended.length === 2);
  await send('quiet', 'POST', '', 'q');
  expect((await (await send('quiet', 'GET')).text()).length).toBe(1);
});

it('lets other live readers go on, and then sends what the waiting one has missed', async () => {
  const { greedy, hold, send } = await throttled();
  const slow = eventsOf(await send('greedy', 'GET', '?offset=-1&live=sse'));
  const quick = eventsOf(await send('quiet', 'GET', '?offset=-1&live=sse'));
  hold();
  for (const value of ['1', '2', '3']) {
    await send('quiet', 'POST', '', value);
    expect(await next(quick, 'data')).toBe(value);
  }
  greedy.release();
  expect([await next(slow, 'data'), await next(slow, 'data')]).toEqual(['1', '23']);
});
