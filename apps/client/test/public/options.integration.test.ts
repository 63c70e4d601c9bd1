import { freePorts } from '@commitlog/runtime/node';
import { expect, onTestFinished, test } from 'vitest';
import { type Commitlog, connect, text } from '../../src/index.js';

const [port] = await freePorts(1);
const unconnected = { servers: `127.0.0.1:${port}`, insecure: true, lazy: true, deadline: '50ms' } as const;
const value = Buffer.from('tea');
const first = (items: AsyncIterable<unknown>) => items[Symbol.asyncIterator]().next();

const calls = {
  connect: (_, options) => connect({ ...unconnected, ...(options as object) }),
  append: (client, options) => client.log('default').append(value, options),
  appendBatch: (client, options) => client.log('default').appendBatch([{ value }], options),
  delete: (client, options) => client.log('default').delete('a', options),
  transaction: (client, options) => client.transaction([{ log: 'a', records: [{ value }] }], options),
  producer: (client, options) => client.log('default').producer(options),
  'producer.append': (client, options) => client.log('default').producer().append(value, options),
  'producer.appendBatch': (client, options) =>
    client
      .log('default')
      .producer()
      .appendBatch(...([[{ value }], options] as never as [[]])),
  log: (client, options) => client.log('a', options),
  table: (client, options) => client.table('a', options),
  lookup: (client, options) => client.lookup('a', 'key', options),
  run: (client, options) =>
    client.consumer({ group: 'a', logs: 'a' }).run(...([() => {}, options] as never as [() => void])),
  'groups.replay': (client, options) => first(client.groups.replay('a', options)),
  read: (client, options) => client.log('default').read(options),
  get: (client, options) => client.log('default').get(0, options),
  consumer: (client, options) => client.consumer({ group: 'a', logs: 'a', ...(options as object) }),
  runBatches: (client, options) => {
    const group = client.consumer({ group: 'a', logs: 'a' });
    return Promise.all([group.runBatches(() => {}, options), group.close()]);
  },
  transform: (client, options) => {
    const group = client.consumer({ group: 'a', logs: 'a' });
    return Promise.all([group.transform({ to: 'b', codec: text(), ...(options as object) }, () => []), group.close()]);
  },
  partitioned: (client, options) => client.partitioned('a', 2, options),
  'logs.create': (client, options) => client.logs.create('a', options),
  'logs.change': (client, options) => client.logs.change('a', options),
  'logs.list': (client, options) => first(client.logs.list(options)),
  'logs.trim': (client, options) => client.logs.trim('a', { before: 0, ...(options as object) }),
  'logs.delete': (client, options) => client.logs.delete(...(['a', options] as unknown as [string])),
  'logs.purge': (client, options) => client.logs.purge('a', { id: 'a', ...(options as object) }),
  'logs.undelete': (client, options) => client.logs.undelete('a', options),
  'logs.createToken': (client, options) =>
    client.logs.createToken({ logs: 'a', allow: 'consume', ...(options as object) }),
  'groups.list': (client, options) => first(client.groups.list(options)),
  'groups.describe': (client, options) => client.groups.describe('a', options),
  'groups.reset': (client, options) => client.groups.reset('a', { to: 'start', ...(options as object) }),
  'transactions.list': (client, options) => first(client.transactions.list(options)),
} satisfies Record<string, (client: Commitlog, options: never) => unknown>;

type Call = keyof typeof calls;

async function call(name: Call, options: unknown): Promise<unknown> {
  const client = await connect(unconnected);
  onTestFinished(() => client.close().catch(() => {}));
  return await calls[name](client, options as never);
}

test.each<[Call, object, string]>([
  ['groups.reset', { dryrun: true }, 'dryRun'],
  ['groups.reset', { 'dry-run': true }, 'dryRun'],
  ['groups.reset', { log: 'a' }, 'logs'],
  ['append', { partitionKey: 'a' }, 'key'],
  ['consumer', { concurrency: { by: 'key', runing: 5 } }, 'running'],
  ['groups.reset', { Logs: ['a'] }, 'logs'],
  ['append', { expected_offset: 0 }, 'expectedOffset'],
  ['append', { Key: 'a' }, 'key'],
  ['producer', { Name: 'a' }, 'name'],
  ['producer.append', { Headers: { a: 'b' } }, 'headers'],
  ['read', { logID: 'a' }, 'logId'],
  ['read', { cursor: 'a', atleast: { offset: 1 } }, 'atLeast'],
  ['get', { log_id: 'a' }, 'logId'],
  ['consumer', { deadletterLog: false }, 'deadLetterLog'],
  ['connect', { Zone: 'a' }, 'zone'],
  ['partitioned', { Replicas: 5 }, 'replicas'],
  ['logs.create', { content_type: 'application/json' }, 'contentType'],
  ['logs.create', { retention: { maxAge: '1d', max_bytes: 1 } }, 'maxBytes'],
  ['logs.change', { retention: { maxage: '30d' } }, 'maxAge'],
  ['logs.createToken', { TTL: '1s' }, 'ttl'],
])('%s refuses %j', async (name, options, meant) => {
  const message = expect.stringContaining(`did you mean "${meant}"?`);
  await expect(call(name, options)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', message });
});

test.each<[Call, object]>([
  ['append', { key: 'a', value }],
  ['append', { key: 'a', value: 'another', offset: 0, term: 1, timeMs: 0 }],
  ['producer.append', { key: 'a', offset: 0, term: 1, timeMs: 0 }],
  ['delete', { key: 'a' }],
  ['delete', { key: 'a', value, offset: 0, term: 1, timeMs: 0 }],
  ['groups.reset', { dryrun: undefined }],
])('%s accepts %o', async (name, options) => {
  const code = expect.stringMatching(/^(DEADLINE_EXCEEDED|UNAVAILABLE)$/);
  await expect(call(name, options)).rejects.toMatchObject({ code });
});

test.each<[Call, object]>([
  ['transaction', { expectedOffset: 0 }],
  ['transaction', { expected_offset: 0 }],
  ['transform', { expectedOffset: 0 }],
  ['transform', { logId: 'a' }],
  ['append', { logId: 'a' }],
  ['producer', { expectedOffset: 0 }],
  ['producer.append', { value, expectedOffset: 0 }],
  ['logs.trim', { dryRun: true }],
  ['logs.trim', { logId: 'a' }],
  ['logs.delete', { dryRun: true }],
  ['logs.change', { dryRun: true, replicas: 3 }],
])('%s refuses the condition in %j, which it would ignore', async (name, options) => {
  const message = expect.stringMatching(/expected_?offset|logId|dryRun/i);
  await expect(call(name, options)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', message });
});

test('a producer refuses a condition, which it would not check', async () => {
  const message = expect.stringContaining('use `log.append`');
  const appended = call('producer.append', { expectedOffset: 0 });
  await expect(appended).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', outcome: 'not-applied', message });
});

test.each<Call>([
  'append',
  'producer',
  'producer.append',
  'read',
  'get',
  'partitioned',
  'logs.create',
  'logs.list',
  'logs.undelete',
  'groups.list',
  'transactions.list',
])('%s refuses null as its options', async (name) => {
  const message = expect.stringContaining('got null');
  await expect(call(name, null)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', message });
});

test.each(Object.keys(calls) as Call[])('%s refuses an unknown option', async (name) => {
  const message = expect.stringContaining(`${name} has no option "colour"`);
  await expect(call(name, { size: undefined, colour: 'red' })).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message,
  });
});

test.each<[Call, unknown, string]>([
  ['logs.create', { retention: { maxAge: '1d', size: 1 } }, 'retention has no option "size"'],
  ['logs.create', { retention: { maxAge: '30d', maxAgeMs: 1 } }, 'expected either maxAge or maxAgeMs'],
  ['logs.create', { compact: { enable: false } }, 'pass compact: false'],
  ['partitioned', { compact: { enable: false, minAge: '1h' } }, 'pass compact: false'],
  ['logs.change', { retention: [] }, 'retention: expected an object'],
  ['consumer', { on: { failed() {} } }, 'on has no option "failed"'],
  ['consumer', { on: { error: 'log' } }, 'error: expected a function'],
  ['consumer', { on() {} }, 'on: expected an object'],
  ['consumer', { from: { offset: 1, time: 1 } }, 'expected either offset or time'],
  ['connect', { tls: { passphrase: 'a' } }, 'tls has no option "passphrase"'],
  ['connect', { log: 'a' }, "client.log('orders')"],
  ['connect', { insecure: 'false' }, 'insecure: expected true or false'],
  ['connect', { deadline: 5000 }, 'deadline: expected a duration'],
  ['groups.reset', { dryRun: 'true' }, 'dryRun: expected true or false'],
  ['groups.reset', { logs: [] }, 'logs: expected at least one name'],
  ['groups.reset', { to: { log: 'a', offset: 7 } }, 'to has no option "log"'],
  ['groups.reset', { to: { partition: 1, offset: 7 }, logs: ['a'] }, 'to has no option "partition"'],
  ['consumer', { from: { partition: 1, offset: 7 } }, 'from has no option "partition"'],
  ['groups.replay', { logs: [] }, 'logs: expected at least one name'],
  ['read', { offset: 5 }, 'read({ from: { offset } })'],
  ['read', { offsets: [5] }, 'client.partitioned(name)'],
  ['read', { onSkipped() {} }, 'only together with `cursor`'],
  ['read', 'orders', "expected an object with options, got 'orders'"],
  ['append', { key: 'a', value: 'coffee' }, "client.log('orders').append(value, { key })"],
  ['append', { key: 'a', term: 1, partitionKey: 'b' }, 'no option "partitionKey"'],
  ['append', Buffer.from('coffee'), 'expected an object with options'],
  ['append', new Map([['key', 'a']]), 'expected an object with options'],
  ['append', { headers: 5 }, 'headers: expected'],
  ['append', { headers: [{ key: 'a', val: 'b' }] }, 'headers: expected'],
  ['append', () => {}, 'expected an object with options'],
  ['delete', { key: 'another' }, 'delete has no option "key"'],
])('%s refuses %o, which it would ignore', async (name, options, text) => {
  const message = expect.stringContaining(text);
  await expect(call(name, options)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', message });
});
