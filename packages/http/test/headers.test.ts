import { nodeClock as clock } from '@commitlog/runtime/node';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { MemoryStreamStore, StreamError } from '../src/index.js';
import { eventsOf, next } from './events.js';
import { openGateway } from './open-gateway.js';

/** A gateway with a closed stream of the records `a` and `b`, and the ids of its events. */
async function open(readBytesMax = 1) {
  const store = new MemoryStreamStore(clock);
  const { url, gateway } = await openGateway({ readBytesMax }, { store });
  onTestFinished(() => gateway.stop());
  const send = (path: string, headers = {}, method = 'GET') => fetch(`${url}/streams/${path}`, { method, headers });
  const values = [Buffer.from('a'), Buffer.from('b')];
  const create = () => store.create('s', { contentType: 'text/plain', values, isClosed: true });
  const reconnect = (id = '') => send('s?offset=-1&live=sse', { 'last-event-id': id });
  await create();
  const ids = (await (await reconnect()).text()).match(/(?<=^id:).*/gm)!;
  return { store, send, create, reconnect, ids };
}

describe('the id of an event', () => {
  it('continues a read after its records, as Last-Event-ID or as offset', async () => {
    const { send, reconnect, ids } = await open();
    expect(ids).toEqual([ids[0], ids[0], ids[2], ids[2]]);
    expect(await next(eventsOf(await reconnect(ids[0])), 'data')).toBe('b');
    expect(await (await send(`s?offset=${ids[0]}`)).text()).toBe('b');
  });

  it('gets 204 only as Last-Event-ID at the end of a closed stream', async () => {
    const { send, reconnect, ids } = await open();
    expect((await reconnect(ids[2])).status).toBe(204);
    expect(await (await send(`s?offset=${ids[2]}&live=sse`)).text()).toContain('"streamClosed":true');
  });

  it('is refused if it is invalid, or belongs to an earlier stream', async () => {
    const { send, create, reconnect, ids } = await open();
    for (const id of ['7', 'now', `${ids[0]}%`]) expect((await reconnect(id)).status).toBe(400);
    await send('s', {}, 'DELETE');
    await create();
    expect((await reconnect(ids[0])).status).toBe(404);
  });

  it('turns the first refusal of an EventSource into an event with the reason', async () => {
    const { send, ids } = await open();
    const reconnect = (id = '') => send('s?offset=-1&live=sse', { 'last-event-id': id, accept: 'text/event-stream' });
    await send('s', {}, 'DELETE');
    const event = await (await reconnect(ids[0])).text();
    expect(event).toContain('event: error\ndata:{"status":404,"reason":');
    expect((await reconnect(/^id:(.*)/m.exec(event)![1])).status).toBe(404);
  });

  it('turns a temporary refusal into a delay', async () => {
    const { store, reconnect, ids } = await open();
    vi.spyOn(store, 'read').mockRejectedValue(new StreamError('unavailable', 'no leader'));
    expect((await reconnect()).status).toBe(503);
    expect(await (await reconnect(ids[0])).text()).toMatch(
      /^retry:1000\nevent: waiting\ndata: {"reason":".+"}\nid: .+\n\n$/,
    );
  });
});

it('the ETag of a read from the start changes with a trim', async () => {
  const { store, send } = await open(100);
  const known = { 'if-none-match': `W/${(await send('s')).headers.get('etag')}` };
  expect((await send('s', known)).status).toBe(304);
  const read = store.read.bind(store);
  vi.spyOn(store, 'read').mockImplementation((name, request) => read(name, { ...request, from: 1 }));
  expect(await (await send('s', known)).text()).toBe('b');
});

it('the ETag changes if other records have the same offsets', async () => {
  const { store, send } = await open();
  const known = { 'if-none-match': (await send('s')).headers.get('etag') };
  const page = await store.read('s', { from: 0, bytesMax: 1 });
  vi.spyOn(store, 'read').mockResolvedValue({ ...page, values: [Buffer.from('x')] });
  expect(await (await send('s', known)).text()).toBe('x');
});

it('other sites cannot embed a script, also if the browser sends no Sec-Fetch-Dest', async () => {
  const { send } = await open();
  await send('code', { 'content-type': 'text/javascript' }, 'PUT');
  expect((await send('code')).headers.get('cross-origin-resource-policy')).toBe('same-origin');
});

describe('a proxy', () => {
  it('is asked to pass events on at once', async () => {
    const { headers } = await (await open()).reconnect();
    expect(headers.get('x-accel-buffering')).toBe('no');
    expect(headers.get('cache-control')).toContain('no-transform');
  });

  it.each(['/streams/s', '/logs/streams/s'])('says where a new fork of %s is', async (source) => {
    const { send } = await open();
    const forwarded = {
      'x-forwarded-proto': 'https, http',
      'x-forwarded-host': 'app.example:8443',
      'x-forwarded-prefix': '/logs/',
    };
    const { headers } = await send('fork', { ...forwarded, 'stream-forked-from': source }, 'PUT');
    expect(headers.get('location')).toBe('https://app.example:8443/logs/streams/fork');
  });
});
