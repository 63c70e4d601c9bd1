import { freePorts } from '@commitlog/runtime/node';
import { expect, onTestFinished, test, vi } from 'vitest';
import { type Commitlog, connect, text } from '../../src/index.js';

const [port] = await freePorts(1);
const unconnected = { servers: `127.0.0.1:${port}`, insecure: true, lazy: true, deadlineMs: 50 };
const value = Buffer.from('tea');
const first = (items: AsyncIterable<unknown>) => items[Symbol.asyncIterator]().next();

const calls = {
  connect: (_, options) => connect({ ...unconnected, ...(options as object) }),
  append: (log, options) => log.append(value, options),
  appendBatch: (log, options) => log.appendBatch([{ value }], options),
  delete: (log, options) => log.delete('a', options),
  transaction: (log, options) => log.transaction([{ log: 'a', records: [{ value }] }], options),
  producer: (log, options) => log.producer(options),
  'producer.append': (log, options) => log.producer().append(value, options),
  read: (log, options) => log.read(options),
  get: (log, options) => log.get(0, options),
  consumer: (log, options) => log.consumer({ group: 'a', logs: 'a', ...(options as object) }),
  runBatches: (log, options) => {
    const group = log.consumer({ group: 'a', logs: 'a' });
    return Promise.all([group.runBatches(() => {}, options), group.close()]);
  },
  transform: (log, options) => {
    const group = log.consumer({ group: 'a', logs: 'a' });
    return Promise.all([group.transform({ to: 'b', codec: text(), ...(options as object) }, () => []), group.close()]);
  },
  partitioned: (log, options) => log.partitioned('a', 2, options),
  'logs.create': (log, options) => log.logs.create('a', options),
  'logs.change': (log, options) => log.logs.change('a', options),
  'logs.list': (log, options) => first(log.logs.list(options)),
  'logs.trim': (log, options) => log.logs.trim('a', { before: 0, ...(options as object) }),
  'logs.delete': (log, options) => log.logs.delete(...(['a', options] as unknown as [string])),
  'logs.purge': (log, options) => log.logs.purge('a', { id: 'a', ...(options as object) }),
  'logs.undelete': (log, options) => log.logs.undelete('a', options),
  'logs.createToken': (log, options) => log.logs.createToken({ logs: 'a', allow: 'consume', ...(options as object) }),
  'groups.list': (log, options) => first(log.groups.list(options)),
  'groups.describe': (log, options) => log.groups.describe('a', options),
  'groups.reset': (log, options) => log.groups.reset('a', { to: 'start', ...(options as object) }),
  'transactions.list': (log, options) => first(log.transactions.list(options)),
} satisfies Record<string, (log: Commitlog, options: never) => unknown>;

type Call = keyof typeof calls;

async function call(name: Call, options: unknown): Promise<unknown> {
  const log = await connect(unconnected);
  onTestFinished(() => log.close().catch(() => {}));
  return await calls[name](log, options as never);
}

test.each<[Call, object, string]>([
  ['groups.reset', { dryrun: true }, 'dryRun'],
  ['groups.reset', { 'dry-run': true }, 'dryRun'],
  ['groups.reset', { Logs: ['a'] }, 'logs'],
  ['append', { expected_offset: 0 }, 'expectedOffset'],
  ['append', { Key: 'a' }, 'key'],
  ['producer', { Name: 'a' }, 'name'],
  ['producer.append', { Headers: { a: 'b' } }, 'headers'],
  ['read', { logID: 'a' }, 'logId'],
  ['read', { cursor: 'a', atleast: { offset: 1 } }, 'atLeast'],
  ['get', { log_id: 'a' }, 'logId'],
  ['consumer', { deadletterLog: false }, 'deadLetterLog'],
  ['connect', { Log: 'a' }, 'log'],
  ['partitioned', { Replicas: 5 }, 'replicas'],
  ['logs.create', { content_type: 'application/json' }, 'contentType'],
  ['logs.create', { retention: { maxAge: '1d', max_bytes: 1 } }, 'maxBytes'],
  ['logs.change', { retention: { maxage: '30d' } }, 'maxAge'],
  ['logs.change', { partitions: 4, dryrun: true }, 'dryRun'],
  ['logs.createToken', { TTL: '1s' }, 'ttl'],
])('%s refuses %j', async (name, options, meant) => {
  const message = expect.stringContaining(`did you mean "${meant}"?`);
  await expect(call(name, options)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', message });
});

test.each<[Call, object]>([
  ['append', { comment: 'a' }],
  ['append', { log: 'in', logId: 'a', attempt: 1 }],
  ['append', { key: 'a', value, log_id: 7 }],
  ['logs.trim', { dryRun: false }],
  ['groups.reset', { comment: 'a' }],
  ['groups.reset', { dryRun: true, 'dry-run': true }],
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

async function warningsOf(name: Call, options: object): Promise<unknown[]> {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await Promise.allSettled([call(name, options), call(name, options)]);
  return warn.mock.calls.map(([message]) => message);
}

test.each(Object.keys(calls) as Call[])('%s warns once of an unknown option', async (name) => {
  expect(await warningsOf(name, { colour: 'red', size: undefined })).toEqual([
    expect.stringContaining(`${name} has no option 'colour'`),
  ]);
});

test('warns of an unknown limit of retention', async () => {
  expect(await warningsOf('logs.create', { retention: { maxAge: '1d', size: 1 } })).toEqual([
    "retention has no option 'size': expected one of maxAge, maxAgeMs, maxBytes",
  ]);
});

test.each<[Call, object, string]>([
  ['consumer', { on: { failed() {} } }, "on has no option 'failed'"],
  ['consumer', { retryMs: { first: 1, max: 2, factor: 3 } }, "retryMs has no option 'factor'"],
  ['consumer', { concurrency: { by: 'key', runing: 5 } }, "concurrency has no option 'runing'"],
  ['connect', { tls: { passphrase: 'a' } }, "tls has no option 'passphrase'"],
])('%s warns of the nested option in %o', async (name, options, warning) => {
  expect(await warningsOf(name, options)).toEqual([expect.stringContaining(warning)]);
});

test.each<Call>(['append', 'producer.append', 'delete'])('%s takes a record as its options', async (name) => {
  expect(await warningsOf(name, { key: 'a', value })).toEqual([]);
  expect(await warningsOf(name, { key: 'a', offset: 0, term: 1, timeMs: 0 })).toEqual([]);
});

test('warns for each producer whose writes fail, also with the same message', async () => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  await using log = await connect(unconnected);
  for (const producer of [log.producer(), log.producer()]) {
    producer.write(value);
    expect(() => producer.write(value, { producerTimeMs: 0.5 })).toThrow('time');
    await expect(producer.close()).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  }
  expect(warn.mock.calls.filter(([message]) => `${message}`.includes('records of `write`'))).toHaveLength(2);
});
