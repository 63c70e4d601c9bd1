import { once } from 'node:events';
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2';
import { Agent, request } from 'node:https';
import type { Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import type { Clock } from '@commitlog/runtime';
import { nodeClock } from '@commitlog/runtime/node';
import type { FastifyInstance } from 'fastify';
import { expect, it, vi } from 'vitest';
import { bodyMsMax } from '../src/body.js';
import { openGateway } from './open-gateway.js';
import { selfSigned } from './self-signed.js';

it('speaks HTTP/2 and HTTP/1.1 over TLS, and changes its certificate while it runs', async () => {
  const [first, second] = [await selfSigned(), await selfSigned()];
  const { url, gateway } = await openGateway({ tls: first });
  const session = connect(url, { ca: first.certificate });
  const put = session.request({ ':method': 'PUT', ':path': '/streams/a', 'content-type': 'text/plain' });
  put.end('hello');
  const [created] = (await once(put, 'response')) as [IncomingHttpHeaders];
  expect([created[':status'], created.location]).toEqual([201, `${url}/streams/a`]);
  const events = session.request({ ':path': '/streams/a?offset=-1&live=sse' });
  expect(String((await once(events, 'data'))[0])).toContain('data:hello');
  gateway.renewTls(second);
  const get = request(`${url}/streams/a`, { ca: second.certificate, agent: new Agent({ keepAlive: true }) }).end();
  const [response] = await once(get, 'response');
  expect(await text(response)).toBe('hello');
  expect(response.headers['keep-alive']).toBe('timeout=60');
  const ended = text(events);
  await gateway.stop();
  await ended;
  session.close();
});

it('closes each connection after its next response once keep-alive is disabled', async () => {
  const tls = await selfSigned();
  const { url, gateway } = await openGateway({ tls });
  const agent = new Agent({ keepAlive: true, ca: tls.certificate });
  const send = async (method: string, query = '') =>
    (await once(request(`${url}/streams/a${query}`, { method, agent }).end(), 'response'))[0].resume();
  const session = connect(url, { ca: tls.certificate });
  const closed = once(session, 'close');
  await once(session, 'connect');
  expect((await send('PUT')).headers.connection).toBe('keep-alive');
  gateway.disableKeepAlive();
  expect(await send('GET')).toMatchObject({ statusCode: 200, headers: { connection: 'close' } });
  // With that header, a client could take events that break off for complete ones.
  expect((await send('GET', '?offset=-1&live=sse')).headers.connection).toBe('keep-alive');
  expect((await once(session.request({ ':path': '/streams/a' }).resume(), 'response'))[0][':status']).toBe(200);
  await closed;
  await gateway.stop();
});

it('refuses a further HTTP/2 connection with 503, closes it, and serves the earlier one', async () => {
  const tls = await selfSigned();
  const { url, gateway } = await openGateway({ tls, connectionsMax: 1 });
  const statusOn = async (session: ClientHttp2Session) =>
    (await once(session.request({ ':path': '/streams/a' }).resume(), 'response'))[0][':status'];
  const first = connect(url, { ca: tls.certificate });
  await statusOn(first);
  const second = connect(url, { ca: tls.certificate });
  const closed = once(second, 'close');
  await once(second, 'connect');
  expect([await statusOn(first), await statusOn(second)]).toEqual([404, 503]);
  await closed;
  first.close();
  await gateway.stop();
});

it('refuses a body over HTTP/2 that never ends, and ends the request', async () => {
  const tls = await selfSigned();
  const clock: Clock = { ...nodeClock, after: (ms, work) => nodeClock.after(ms === bodyMsMax ? 100 : ms, work) };
  const { url, gateway } = await openGateway({ tls }, { clock });
  const session = connect(url, { ca: tls.certificate });
  const put = session.request({ ':method': 'PUT', ':path': '/streams/a', 'content-type': 'text/plain' });
  put.write('hello');
  const ended = once(put, 'close');
  const [refused] = (await once(put, 'response')) as [IncomingHttpHeaders];
  expect([refused[':status'], await text(put)]).toEqual([408, expect.stringContaining('within 300 seconds')]);
  await ended;
  session.close();
  await gateway.stop();
});

it('spreads the handshakes of a burst over turns, newest first', async () => {
  const tls = await selfSigned();
  const turns: (() => void)[] = [];
  const after: Clock['after'] = (delayMs, callback) => {
    if (delayMs > 0) return nodeClock.after(delayMs, callback);
    turns.push(callback);
    return { cancel() {} };
  };
  const accepted: Socket[] = [];
  const routes = ({ server }: FastifyInstance) => void server.on('connection', (socket) => accepted.push(socket));
  const { url, gateway } = await openGateway({ tls }, { clock: { ...nodeClock, after }, routes });
  const clients: TLSSocket[] = [];
  for (let at = 0; at < 10; at += 1) {
    clients.push(connectTls(Number(new URL(url).port), '127.0.0.1', { ca: tls.certificate }));
    await vi.waitFor(() => expect(accepted[at]?.bytesRead).toBeGreaterThan(0), { interval: 1, timeout: 30_000 });
  }
  turns.shift()?.();
  for (const client of clients.slice(6)) if (!client.authorized) await once(client, 'secureConnect');
  expect(clients.filter(({ authorized }) => authorized)).toHaveLength(4);
  while (turns.length > 0) turns.shift()!();
  await Promise.all(clients.slice(0, 6).map((client) => once(client, 'secureConnect')));
  for (const client of clients) client.destroy();
  await gateway.stop();
});
