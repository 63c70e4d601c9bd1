import { expect, test } from 'vitest';
import { connect, text } from '../src/index.js';

test.each([
  ['an invalid signal', { signal: {} }],
  ['invalid headers', { headers: null }],
  ['an invalid list of headers', { headers: [null] }],
  ['headers in a Map', { headers: new Map([['a', 'b']]) }],
  ['headers as text', { headers: 'a=b' }],
  ['an invalid time', { producerTimeMs: 'now' }],
  ['an invalid key', { key: 5 }],
])('refuses an append with %s, and keeps no open append', async (_name, options) => {
  const log = await connect({ servers: '127.0.0.1:1', insecure: true, codec: text(), lazy: true, deadlineMs: 60_000 });
  const invalid = { name: 'CommitlogError', code: 'INVALID_ARGUMENT', outcome: 'not-applied' };
  await expect(log.append('a', options as never)).rejects.toMatchObject(invalid);
  await log.close();
});

test('refuses a read with an invalid signal', async () => {
  const log = await connect({ servers: '127.0.0.1:1', insecure: true, lazy: true });
  expect(() => log.read({ signal: {} as never })).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }));
  await log.close();
});

test('a producer fails when a record has invalid headers', async () => {
  const log = await connect({ servers: '127.0.0.1:1', insecure: true, codec: text(), lazy: true });
  const producer = log.producer();
  const refused = producer.append('a', { headers: null as never });
  await expect(refused).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', outcome: 'not-applied' });
  await expect(producer.close()).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  await log.close();
});
