import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { ConnectedWorld } from '../../src/group/connected-world.js';
import {
  type Commitlog,
  type Consumer,
  connect,
  type LogRecord,
  type ReplayStep,
  retryLater,
  text,
} from '../../src/index.js';

let cluster: TestCluster;
let client: Commitlog<string>;
const patience = { timeout: 60_000 };
/** Groups whose members take no replays, or never save a cursor. */
const [withoutReplays, forgetful] = [new Set<string>(), new Set<string>()];

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1 });
  client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '1min' });
  const sync = Reflect.get(ConnectedWorld.prototype, 'sync');
  vi.spyOn(ConnectedWorld.prototype, 'sync').mockImplementation(function (this: ConnectedWorld, request, ...rest) {
    for (const member of request.members) {
      if (withoutReplays.has(member.group)) member.takesReplays = undefined;
      if (forgetful.has(member.group)) for (const held of member.held) held.cursor = undefined;
    }
    return sync.call(this, request, ...rest);
  });
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
  vi.restoreAllMocks();
});

/** Appends records, and lets groups give up on those that begin with `bad`. */
async function fail(log: string, groups: readonly string[], ...values: readonly string[]): Promise<void> {
  await client.logs.create(log);
  let end = 0;
  for (const value of values) end = (await client.log(log).append(value, { headers: { unit: 'cup' } })).offset + 1;
  for (const group of groups) {
    await using consumer = client.consumer({ group, logs: log, maxAttempts: 1 });
    void consumer.run(({ value }) => (value.startsWith('bad') ? Promise.reject(new Error('no money')) : undefined));
    await vi.waitUntil(() => consumer.logs[0]?.cursor === end, patience);
  }
}

async function replay(group: string, toSource = false): Promise<ReplayStep[]> {
  const steps: ReplayStep[] = [];
  for await (const step of client.groups.replay(group, { toSource })) steps.push(step);
  return steps;
}

async function pendingOf(group: string): Promise<number | undefined> {
  return (await client.groups.describe(group)).logs[0]!.deadLetters;
}

async function valuesOf(log: string): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of client.log(log).read({ from: 'start' })) values.push(value);
  return values;
}

type Handler = (record: LogRecord<string>) => void;
const ways: Record<string, (consumer: Consumer<string>, handle: Handler) => Promise<void>> = {
  run: (consumer, handle) => consumer.run(handle),
  batches: (consumer, handle) => consumer.runBatches(({ records }) => records.map(handle)),
  loop: async (consumer, handle) => {
    for await (const record of consumer) {
      handle(record);
      record.ack();
    }
  },
};

test.concurrent.each(Object.keys(ways))('only the group gets its records again, as they were: %s', async (name) => {
  const other = `${name}-other`;
  await fail(name, [other, name], 'good', 'good', 'good', 'good', 'bad 1');
  await fail(name, [other, name], 'bad 2');
  expect(await replay(name)).toMatchObject([{ replayed: 2, toSource: false, warnings: [] }]);
  expect(await replay(name)).toMatchObject([{ replayed: 0, waiting: 2 }]);
  expect(await pendingOf(name)).toBe(2);
  const seen: string[] = [];
  const consumer = client.consumer({ group: name, logs: name });
  void ways[name]!(consumer, ({ offset, value, headers }) =>
    seen.push(`${offset} ${value} ${headers.map(({ key }) => key)}`),
  );
  await vi.waitUntil(() => seen.length >= 2, patience);
  expect(consumer.logs).toMatchObject([{ log: name, cursor: 6 }]);
  await consumer.close();
  expect(seen).toEqual(['4 bad 1 unit', '5 bad 2 unit']);
  expect([await pendingOf(name), await pendingOf(other)]).toEqual([0, 2]);
  expect((await client.groups.describe(`${name}.replay`)).logs).toMatchObject([{ cursor: 4, skipped: 0 }]);
  expect(await valuesOf(name)).toHaveLength(6);
});

test.concurrent.each([
  ['first-trimmed', { isReset: false, before: 3, handled: ['bad 3'] }],
  ['all-trimmed', { isReset: false, before: 4, handled: [] }],
  ['later-trimmed', { isReset: true, before: 3, handled: ['bad 3'] }],
])('a worker hears of queued letters that are removed: %s', async (name, { isReset, before, handled }) => {
  const letters = `${name}.dead`;
  await fail(name, [name, `${name}-other`], 'bad 0', 'bad 1', 'bad 2', 'bad 3');
  await client.logs.trim(letters, { before: 1 });
  expect(await replay(name)).toMatchObject([{ replayed: 3, skipped: 1 }]);
  // After a reset, the coordinator does not look up the log's start, so the read finds the gap.
  if (isReset) await client.groups.reset(`${name}.replay`, { to: 'start', logs: [letters] });
  await client.logs.trim(letters, { before });
  const skipped = vi.fn<(log: string, count: number) => void>();
  const seen: string[] = [];
  await using consumer = client.consumer({ group: name, logs: name, on: { skipped } });
  void consumer.run(({ value }) => seen.push(value));
  await vi.waitUntil(async () => (await client.groups.describe(`${name}.replay`)).logs[0]?.cursor === 8, patience);
  expect(seen).toEqual(handled);
  expect(skipped.mock.calls).toEqual([[letters, before - 1]]);
});

test.concurrent('transform writes the result of a letter once, although its cursor is lost', async () => {
  await fail('sales', ['tax'], 'bad');
  await client.logs.create('taxes');
  await client.log('sales').append('later');
  const transformUntil = async (isDone: () => Promise<boolean>): Promise<void> => {
    await using consumer = client.consumer({ group: 'tax', logs: 'sales' });
    void consumer.transform({ to: 'taxes', codec: text() }, ({ value }) => ({ value }));
    await vi.waitUntil(isDone, patience);
  };
  await transformUntil(async () => (await valuesOf('taxes')).length === 1);
  await replay('tax');
  forgetful.add('tax');
  await transformUntil(async () => (await valuesOf('taxes')).length === 2);
  expect(await pendingOf('tax')).toBe(1);
  forgetful.delete('tax');
  await transformUntil(async () => (await pendingOf('tax')) === 0);
  expect(await valuesOf('taxes')).toEqual(['later', 'bad']);
});

test.concurrent('a letter that fails again keeps its origin, and waits for the next replay', async () => {
  await fail('debts', ['debts'], 'good', 'bad');
  await replay('debts');
  const failed: number[] = [];
  const on = { deadLetter: ({ offset }: { readonly offset: number }) => void failed.push(offset) };
  await using consumer = client.consumer({ group: 'debts', logs: 'debts', maxAttempts: 1, on });
  void consumer.run(() => Promise.reject(new Error('still no money')));
  await vi.waitUntil(async () => failed.length > 0 && (await pendingOf('debts')) === 1, patience);
  expect(failed).toEqual([1]);
  const { headers } = await client.log('debts.dead').get(1);
  expect(`${headers.find(({ key }) => key === 'commitlog-dead-offset')?.value}`).toBe('1');
});

test.concurrent('a replay to the source leaves out the letters that the group has finished', async () => {
  await fail('half', ['half'], 'bad 1', 'bad 2');
  await replay('half');
  const seen: string[] = [];
  const consumer = client.consumer({ group: 'half', logs: 'half', concurrency: 2 });
  void consumer.run(({ value }) => (value === 'bad 1' ? retryLater({ afterMs: 600_000 }) : seen.push(value)));
  await vi.waitUntil(() => seen.length > 0, patience);
  await consumer.close();
  await replay('half', true);
  expect(await valuesOf('half')).toEqual(['bad 1', 'bad 2', 'bad 1']);
});

test.concurrent('a replay takes turns with the handlers of a busy log', async () => {
  await fail('busy', ['busy'], 'bad 1', 'bad 2');
  await replay('busy');
  await client.log('busy').appendBatch([{ value: 'more' }, { value: 'more' }]);
  let [running, runningMax, letters] = [0, 0, 0];
  await using consumer = client.consumer({ group: 'busy', logs: 'busy' });
  void consumer.run(async ({ value }) => {
    running += 1;
    runningMax = Math.max(runningMax, running);
    await Promise.all([client.log('busy').append('more'), client.groups.describe('busy')]);
    if (value !== 'more') letters += 1;
    running -= 1;
  });
  await vi.waitUntil(() => letters === 2, patience);
  expect(runningMax).toBe(1);
});

test.concurrent('appends to the source if members take no replays, and names the other groups', async () => {
  withoutReplays.add('bill');
  await fail('orders', ['bill', 'mail'], 'bad');
  const warnings = [expect.stringMatching(/members of "bill" cannot take a replay.*: "mail"$/)];
  expect(await replay('bill')).toMatchObject([{ replayed: 1, toSource: true, warnings }]);
  expect(await valuesOf('orders')).toEqual(['bad', 'bad']);
  expect(await pendingOf('bill')).toBe(0);
  withoutReplays.delete('bill');
  await fail('orders', ['bill'], 'good');
  expect(await replay('bill')).toMatchObject([{ replayed: 1, toSource: false }]);
});

test.concurrent('only its log waits for a letter that cannot be written, and says why', async () => {
  await fail('shop/a', [], 'bad', 'after');
  await fail('shop/b', []);
  const [seen, errors]: [string[], string[]] = [[], []];
  const on = { error: ({ message }: Error) => void errors.push(message) };
  await using consumer = client.consumer({ group: 'shop', logs: 'shop/*', maxAttempts: 1, deadLetterLog: 'mine', on });
  void consumer.run(({ value }) => (value === 'bad' ? Promise.reject(new Error('no money')) : seen.push(value)));
  await vi.waitUntil(
    () => errors.some((error) => /cannot write the dead letter.*shop\/a.*"mine"/.test(error)),
    patience,
  );
  await client.log('shop/b').append('other');
  await vi.waitUntil(() => seen.length === 1, patience);
  await client.logs.create('mine');
  await vi.waitUntil(() => seen.length === 2, patience);
  expect(seen).toEqual(['other', 'after']);
});
