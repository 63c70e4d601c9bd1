import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { type GatewayComponents, type RecordStore, StreamError } from '../src/index.js';
import { openGateway } from './open-gateway.js';

const records: RecordStore = {
  async *follow(name, _start, { signal }) {
    if (name === 'busy') throw new StreamError('unavailable', 'no leader');
    yield { records: [], position: 'first', isReady: false };
    if (!signal.aborted) await once(signal, 'abort');
  },
  findValue: () => Promise.reject(new StreamError('too-large', 'the budget has ended')),
};

async function open(components: Partial<GatewayComponents> = {}) {
  const opened = await openGateway({}, { records, ...components });
  onTestFinished(() => opened.gateway.stop());
  return opened;
}

it('ends events properly when the gateway stops', async () => {
  const { url, gateway } = await open();
  const response = await fetch(`${url}/events/a`);
  await gateway.stop();
  expect(await response.text()).toBe('retry:500\nevent: records\ndata: []\nid: first\n\n');
});

it('sends no event with an expired token', async () => {
  const { url } = await open({ authorize: () => ({ subject: 'ann', may: () => true, done() {}, expiresAtMs: 1 }) });
  expect(await (await fetch(`${url}/events/a`)).text()).toMatch(/^retry:500\nevent: expired\n.*\n\n$/);
});

it('lets an EventSource repeat its first request, and gives other clients the status', async () => {
  const { url } = await open();
  const response = await fetch(`${url}/events/busy`, { headers: { accept: 'text/event-stream' } });
  expect([response.status, await response.text()]).toEqual([
    200,
    'retry:1000\nevent: waiting\ndata: {"reason":"no leader"}\n\n',
  ]);
  expect((await fetch(`${url}/events/busy`)).status).toBe(503);
});

it('answers an exhausted budget with 422', async () => {
  expect((await fetch(`${(await open()).url}/values/a?key=b`)).status).toBe(422);
});
