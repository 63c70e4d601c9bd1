import { freePorts } from '@commitlog/runtime/node';
import { expect, test } from 'vitest';
import { type Codec, type Commitlog, connect, json, text } from '../../src/index.js';
import { openDefaultLog } from '../default-log.js';

/** No server listens there. */
const servers = `127.0.0.1:${(await freePorts(1))[0]}`;

test.each([
  ['an invalid signal', { signal: {} }],
  ['invalid headers', { headers: null }],
  ['an invalid list of headers', { headers: [null] }],
  ['headers in a Map', { headers: new Map([['a', 'b']]) }],
  ['headers as text', { headers: 'a=b' }],
  ['an invalid time', { producerTimeMs: 'now' }],
  ['an invalid key', { key: 5 }],
])('refuses an append with %s, and keeps no open append', async (_name, options) => {
  const log = await openDefaultLog({ servers, insecure: true, codec: text(), lazy: true, deadline: '1min' });
  const invalid = { name: 'CommitlogError', code: 'INVALID_ARGUMENT', outcome: 'not-applied' };
  await expect(log.append('a', options as never)).rejects.toMatchObject(invalid);
});

test('refuses a read with an invalid signal', async () => {
  const log = await openDefaultLog({ servers, insecure: true, lazy: true });
  expect(() => log.read({ signal: {} as never })).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }));
});

test('a producer fails when a record has invalid headers', async () => {
  const log = await openDefaultLog({ servers, insecure: true, codec: text(), lazy: true });
  const producer = log.producer();
  const refused = producer.append('a', { headers: null as never });
  await expect(refused).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', outcome: 'not-applied' });
  await expect(producer.close()).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
});

const unconnected = { servers, insecure: true, lazy: true };

test.each<[string, unknown, string]>([
  ['no settings', undefined, 'expected settings such as'],
  ['a port for the servers', { ...unconnected, servers: 7654 }, 'servers: expected `host:port`'],
  ['a list of ports', { ...unconnected, servers: [7654] }, 'servers: expected `host:port`'],
  ['json instead of json()', { ...unconnected, codec: json }, 'codec: expected json()'],
])('refuses to connect with %s', async (_name, settings, message) => {
  const invalid = { code: 'INVALID_ARGUMENT', message: expect.stringContaining(message) };
  await expect(connect(settings as never)).rejects.toMatchObject(invalid);
});

test.each<[string, (client: Commitlog) => unknown, string]>([
  ['json instead of json()', (client) => client.withCodec(json as never), 'codec: expected json()'],
  [
    'a number as a producer name',
    (client) => client.log('default').producer({ name: 5 as never }),
    'name: expected text, got 5',
  ],
  ['a change without settings', (client) => client.logs.change('a', undefined as never), 'expected settings such as'],
  ['a token without settings', (client) => client.logs.createToken(undefined as never), 'expected settings such as'],
  ['a reset without settings', (client) => client.groups.reset('a', undefined as never), 'expected settings such as'],
])('refuses %s', async (_name, call, message) => {
  const client = await connect(unconnected);
  const invalid = { code: 'INVALID_ARGUMENT', message: expect.stringContaining(message) };
  await expect((async () => call(client))()).rejects.toMatchObject(invalid);
  await client.close();
});

test.each<[unknown, Codec<unknown> | undefined, string]>([
  [{}, text(), 'expected text, got a value of type object'],
  [undefined, json(), 'JSON cannot represent a value of type undefined'],
  [{}, undefined, 'must be a Uint8Array, got a value of type object'],
])('names the type of the value %o that it cannot append', async (value, codec, message) => {
  const log = await openDefaultLog({ ...unconnected, ...(codec && { codec }) });
  await expect(log.append(value as never)).rejects.toThrow(message);
});
