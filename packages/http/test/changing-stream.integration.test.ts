import { setImmediate as nextTurn } from 'node:timers/promises';
import { nodeClock } from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type GatewaySettings, MemoryStreamStore, type Page } from '../src/index.js';
import { eventsOf, next } from './events.js';
import { openGateway } from './open-gateway.js';

/** A gateway with one empty stream. */
async function open(settings: Partial<GatewaySettings> = {}, type = 'text/plain') {
  const store = new MemoryStreamStore(nodeClock);
  const { url, gateway } = await openGateway(settings, { store });
  onTestFinished(() => gateway.stop());
  const headers = { 'content-type': type };
  await fetch(`${url}/streams/a`, { method: 'PUT', headers });
  const get = (query: string, init?: RequestInit) => fetch(`${url}/streams/a?${query}`, init);
  const post = (body: string | Uint8Array) => fetch(`${url}/streams/a`, { method: 'POST', headers, body });
  return { store, gateway, get, post };
}

/** A live read whose wait is interrupted, and which then reads a page with these changes. */
async function interruptedRead(live: string, changes: Partial<Page>): Promise<Response> {
  const { store, get } = await open();
  const read = store.read.bind(store);
  vi.spyOn(store, 'follow').mockImplementation(() => {
    vi.spyOn(store, 'read').mockImplementation(async (...all) => ({
      ...(await read(...all)),
      ...{ values: [Buffer.from('unrelated')], next: 1, isClosed: true, ...changes },
    }));
    throw new Error('interrupted');
  });
  return await get(`offset=now&live=${live}`);
}

const changes = [
  ['created again', { id: 'other' }, 404],
  ['trimmed', { next: 5 }, 410],
] as const;

it.each(changes)('ends server-sent events if their stream was %s', async (_what, change) => {
  const events = await (await interruptedRead('sse', change)).text();
  expect(events.match(/^event: .*/gm)).toEqual(['event: control']);
});

it.each(changes)('refuses a long poll if its stream was %s', async (_what, change, status) => {
  expect((await interruptedRead('long-poll', change)).status).toBe(status);
});

it('tells a reader at "now" its offset, also while the gateway stops', async () => {
  const { store, gateway, get } = await open();
  const read = store.read.bind(store);
  vi.spyOn(store, 'read').mockImplementation(async (...all) => {
    void gateway.stop();
    await nextTurn();
    return await read(...all);
  });
  expect(await (await get('offset=now&live=sse')).text()).toContain('streamNextOffset');
});

it('lets no cache keep the response to a long poll at "now"', async () => {
  const { store, get, post } = await open({ readBytesMax: 1 }, 'application/json');
  const follow = vi.spyOn(store, 'follow');
  const poll = get('offset=now&live=long-poll');
  await vi.waitUntil(() => follow.mock.calls.length > 0, 10_000);
  await post('[1, 2]');
  expect((await poll).headers.get('cache-control')).toBe('no-store');
});

it('does not confirm a cached last page once another page follows it', async () => {
  const { get, post } = await open({ readBytesMax: 1 });
  await post('first');
  const etag = (await get('offset=-1')).headers.get('etag')!;
  await post('second');
  const again = await get('offset=-1', { headers: { 'if-none-match': etag } });
  expect([again.status, again.headers.get('stream-up-to-date')]).toEqual([200, null]);
});

it('holds back at most 8 MiB of text whose records all end within a character', async () => {
  const { get, post } = await open({ eventsMs: 1 });
  const text = Buffer.from(`a${'я'.repeat(5_000_000)}`);
  await post(text.subarray(0, 5_000_000));
  await post(text.subarray(5_000_000, -1));
  const data = await next(eventsOf(await get('offset=-1&live=sse')), 'data');
  expect([data.length, data.indexOf('\uFFFD')]).toEqual([5_000_001, 5_000_000]);
});

it.each(['sse', 'long-poll'])('asks the store for each subject that follows a private stream by %s', async (live) => {
  const store = new MemoryStreamStore(nodeClock);
  const read = store.read.bind(store);
  vi.spyOn(store, 'read').mockImplementation(async (...all) => ({ ...(await read(...all)), isPrivate: true }));
  const follow = vi.spyOn(store, 'follow');
  let subject = 'admin';
  const authorize = () => ({ subject, may: () => true, done: () => {} });
  const { url, gateway } = await openGateway({}, { store, authorize });
  onTestFinished(() => gateway.stop());
  await fetch(`${url}/streams/a`, { method: 'PUT' });
  for (subject of ['ann', 'bob']) {
    fetch(`${url}/streams/a?offset=now&live=${live}`).catch(() => {});
    await vi.waitFor(() => expect(follow.mock.lastCall?.[2].subject).toBe(subject), 5000);
  }
});

it('moves a live reader past offsets without records', async () => {
  const { store, get } = await open();
  const page = { id: '', contentType: 'text/plain', isAtEnd: true, isClosed: false };
  vi.spyOn(store, 'follow').mockImplementation(async function* (_, { after }) {
    const id = after!.id!;
    yield { ...page, id, values: [], next: 2, sparse: { from: 0, offsets: [] } };
    yield { ...page, id, values: [Buffer.from('a')], next: 5, sparse: { from: 2, offsets: [3] }, isClosed: true };
  });
  const events = await (await get('offset=now&live=sse')).text();
  expect(events.match(/^data:a$|(?<="streamNextOffset":"0{15})\d/gm)).toEqual(['0', '2', 'data:a', '5']);
});
