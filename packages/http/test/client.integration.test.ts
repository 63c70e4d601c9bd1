import { nodeClock as clock } from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { follow, openProducer, repeatingFetch } from '../src/client.js';
import { createGateway, type GatewayComponents, MemoryStreamStore } from '../src/index.js';

const headers = { 'content-type': 'application/json' };
const closing = { method: 'POST', headers: { 'stream-closed': 'true' } };

/** @returns the URL of a stream with the values 1 and 2 */
async function openStream(components: Partial<GatewayComponents> = {}): Promise<string> {
  const gateway = createGateway(
    { host: '127.0.0.1', port: 0, bodyBytesMax: 100 },
    {
      store: new MemoryStreamStore(clock),
      authorize: () => ({ subject: 'anonymous', may: () => true, done: () => {} }),
      clock,
      ...components,
    },
  );
  onTestFinished(() => gateway.stop());
  const { host, port } = await gateway.start();
  const url = `http://${host}:${port}/streams/orders`;
  await fetch(url, { method: 'PUT', headers, body: '[1, 2]' });
  return url;
}

it('a reader gets values again that it could not store, and leaves no connection open', async () => {
  let connections = 0;
  const url = await openStream({
    routes: (server) =>
      server.addHook('onRequest', (request, reply, done) => {
        if (request.url.includes('live=sse')) {
          connections += 1;
          reply.raw.once('close', () => {
            connections -= 1;
          });
        }
        done();
      }),
  });

  const received: unknown[] = [];
  const following = follow({ url }, async (values) => {
    // The client also reports that it has reached the end.
    if (values.length === 0) return;
    received.push(values);
    await Promise.resolve();
    if (received.length < 4) throw new Error('the database does not respond');
  });
  const failed = [1, 2];
  await expect.poll(() => received).toEqual([failed, failed, failed, failed]);
  await expect.poll(() => connections).toBe(1);
  await fetch(url, { method: 'POST', headers: { ...headers, 'stream-closed': 'true' }, body: '[3]' });
  await following;
  expect(received).toEqual([failed, failed, failed, failed, [3]]);
});

it('a request is repeated after the time that the server asks for', async () => {
  const times: number[] = [];
  vi.stubGlobal('fetch', async () => {
    times.push(clock.monotonicMs());
    if (times.length > 1) return new Response(null, { status: 204 });
    return new Response('too many requests', { status: 429, headers: { 'retry-after': '1' } });
  });
  onTestFinished(() => void vi.unstubAllGlobals());
  expect((await repeatingFetch('http://localhost/streams/orders')).status).toBe(204);
  expect(times[1]! - times[0]!).toBeGreaterThanOrEqual(1000);
});

it('a reader gets the values of a stream that is already closed', async () => {
  const url = await openStream();
  await fetch(url, closing);
  const received: unknown[] = [];
  await follow({ url }, (values) => received.push(...values));
  expect(received).toEqual([1, 2]);
});

it('a reader gets no value twice if a response ends between the data and its offset', async () => {
  const url = await openStream();
  const cutting = vi.fn<typeof fetch>(fetch);
  cutting.mockImplementationOnce(fetch).mockImplementationOnce(async () => {
    await fetch(url, { method: 'POST', headers, body: '3' });
    await fetch(url, closing);
    return new Response('event: data\ndata:[3]\n\n', { headers: { 'content-type': 'text/event-stream' } });
  });
  const received: unknown[] = [];
  await follow({ url, fetch: cutting }, (values) => received.push(...values));
  expect(received).toEqual([1, 2, 3]);
});

it.each([
  ['deleted', [{ method: 'DELETE' }], '404'],
  ['closed', [closing], 'the stream is closed'],
  ['created again', [{ method: 'DELETE' }, { method: 'PUT', headers }], 'requests of the producer are missing'],
])('a producer fails if its stream was %s', async (_what, requests, message) => {
  const url = await openStream();
  const producer = openProducer({ url });
  producer.append(3);
  await producer.flush();
  for (const request of requests) await fetch(url, request);
  producer.append(4);
  await expect(producer.flush()).rejects.toThrow(message);
});

it('a producer stores nothing after a refused value, and says so', async () => {
  const url = await openStream();
  const producer = openProducer({ url }, { maxBatchBytes: 1 });
  for (const value of [3, 'too long'.repeat(20), ...Array<number>(50).fill(4)]) producer.append(value);
  await expect(producer.flush()).rejects.toThrow('413');
  expect(() => producer.append(5)).toThrow('413');
  expect(await (await fetch(url)).json()).toEqual([1, 2, 3]);
});

it('a reader fails if a closed stream is not JSON', async () => {
  const url = `${await openStream()}-text`;
  await fetch(url, { ...closing, method: 'PUT', body: 'tea' });
  await expect(follow({ url }, () => {})).rejects.toThrow('JSON');
});

it('a producer stores a value once if its own fetch loses the response', async () => {
  const url = await openStream();
  const losing = vi.fn<typeof fetch>(fetch).mockImplementationOnce(async (...request) => {
    await fetch(...request);
    throw new TypeError('the connection broke');
  });
  const producer = openProducer({ url, fetch: losing });
  producer.append(3);
  await producer.flush();
  expect([losing.mock.calls.length, await (await fetch(url)).json()]).toEqual([2, [1, 2, 3]]);
});

it('a request with a malformed header fails instead of being repeated', async () => {
  const init = { headers: { authorization: 'Bearer …' }, signal: AbortSignal.timeout(5000) };
  await expect(repeatingFetch(await openStream(), init)).rejects.toThrow(TypeError);
});

it('a producer works on a page without TLS, which has no randomUUID', async () => {
  const url = await openStream();
  vi.stubGlobal('crypto', { getRandomValues: crypto.getRandomValues.bind(crypto) });
  onTestFinished(() => void vi.unstubAllGlobals());
  const producer = openProducer({ url });
  producer.append(3);
  await producer.flush();
  expect(await (await fetch(`${url}?offset=-1`)).json()).toEqual([1, 2, 3]);
});
