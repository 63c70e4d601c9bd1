import { once } from 'node:events';
import { type IncomingMessage, request, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ServiceClient } from '../examples/service/client.js';
import { createApi } from '../examples/service/server.js';
import type { KvStore } from '../src/index.js';
import { Stores } from './stores.js';

let stores: Stores;
let server: Server;
let url: string;

/** The API of a leader in virtual time, which passes only while the store has a call. */
beforeEach(async () => {
  stores = await new Stores('api', { sessionTtlMs: 5000 }).startAll();
  const leader = await stores.leader();
  const store: Pick<KvStore, 'get' | 'openSession' | 'transact'> = {
    get: (key) => stores.result(leader.get(key)),
    openSession: () => stores.result(leader.openSession()),
    transact: (transaction, request) => stores.result(leader.transact(transaction, request)),
  };
  server = createApi(store as KvStore, new Map());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});

afterEach(async () => {
  server.closeAllConnections();
  server.close();
  await stores.stop();
});

test('keeps keys with slashes apart, and ignores the query', async () => {
  await fetch(`${url}/keys/drinks/hot`, { method: 'PUT', body: 'tea' });
  await fetch(`${url}/keys/drinks/cold?from=test`, { method: 'PUT', body: 'water' });
  const client = new ServiceClient([url]);
  expect(await client.get('drinks')).toBeUndefined();
  expect((await client.get('drinks/hot'))?.value).toBe('tea');
  expect((await client.get('drinks/cold'))?.value).toBe('water');
});

test('fails a write that is answered with 404', async () => {
  // A URL cannot name this key.
  await expect(new ServiceClient([url]).put('..', 'tea')).rejects.toThrow('404');
});

test('opens a new session after the old one has expired', async () => {
  const client = new ServiceClient([url]);
  await client.append('drinks', 'tea');
  await stores.pass(6000);
  await expect(client.append('drinks', ', milk')).rejects.toThrow('410');
  await client.append('drinks', ', coffee');
  expect((await client.get('drinks'))?.value).toBe('tea, coffee');
});

test.each(['PUT', 'POST'])('refuses a %s with too large a body before the body has ended', async (method) => {
  const sending = request(`${url}/keys/drinks`, { method });
  sending.write(Buffer.alloc(2 ** 20 + 1));
  const [response] = (await once(sending, 'response')) as [IncomingMessage];
  sending.destroy();
  expect(response.statusCode).toBe(413);
});

test('reports too large a value to the client, and serves its next request', async () => {
  const client = new ServiceClient([url]);
  await expect(client.put('drinks', 'x'.repeat(2 ** 23))).rejects.toThrow('413');
  await client.put('drinks', 'tea');
  expect((await client.get('drinks'))?.value).toBe('tea');
});
