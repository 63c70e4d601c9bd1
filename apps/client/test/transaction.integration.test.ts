import { once } from 'node:events';
import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { ApiError } from '@commitlog/api';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { type Commitlog, connect, json, text } from '../src/index.js';

const patience = { timeout: 60_000, interval: 10 };
let cluster: TestCluster;
let client: Commitlog<string>;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3 });
  client = await connect({ servers: cluster.addresses, insecure: true, codec: text() });
});

afterEach(() => void vi.restoreAllMocks());

afterAll(async () => {
  await client.close();
  await cluster.stop();
});

async function create(...names: readonly string[]): Promise<void> {
  await Promise.all(names.map((name) => client.logs.create(name)));
}

async function valuesOf(log: string): Promise<string[]> {
  const found: string[] = [];
  for await (const { value } of client.log(log).read({ consistency: 'linearizable' })) found.push(value);
  return found;
}

function part<Offset extends number | undefined = undefined>(log: string, value: string, expectedOffset?: Offset) {
  return { log, records: [{ value }], expectedOffset };
}

/** Lets the next commit fail on the coordinator, before or after it is stored. */
function failCommit(when: 'before' | 'after', meanwhile?: () => Promise<unknown>): void {
  for (const { node } of cluster.agents.values()) {
    const { transactions } = node.groups;
    const commit = transactions.commit.bind(transactions);
    vi.spyOn(transactions, 'commit').mockImplementationOnce(async (...call) => {
      if (when === 'after') await commit(...call);
      await meanwhile?.();
      throw new ApiError('UNAVAILABLE', 'the answer is lost');
    });
  }
}

test('appends to several logs, and returns the place of each record', async () => {
  await create('orders', 'audit');
  await client.log('orders').append('first');
  const places = await client.transaction([
    { log: 'orders', records: [{ value: 'tea' }, { value: 'milk' }], expectedOffset: 1 },
    { log: 'audit', records: [{ value: { cups: 2 } }], codec: json<{ cups: number }>() },
    part('orders', 'sugar'),
    part('default', 'done'),
  ]);
  expect(places.map((ofPart) => ofPart.map(({ offset }) => offset))).toEqual([[1, 2], [0], [3], [0]]);
  expect(await client.log('orders').get(places[0]![1]!)).toMatchObject({ ...places[0]![1], value: 'milk' });
  expect(await valuesOf('audit')).toEqual(['{"cups":2}']);
});

test('leaves out a part without records', async () => {
  await create('sparse');
  const empty = { log: 'absent', records: [] };
  expect(await client.transaction([empty])).toEqual([[]]);
  expect(await client.transaction([empty, part('sparse', 'tea')])).toMatchObject([[], [{ offset: 0 }]]);
});

test('tables and reads with a cursor do not ignore a condition', async () => {
  await client.logs.create('prices', { compact: true });
  await using table = await client.table('prices');
  const set = table.set(...(['tea', '2', { expectedOffset: 5 }] as unknown as [string, string]));
  await expect(set).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', outcome: 'not-applied' });
  const reading = client.log('prices').read({ cursor: 'export', logId: 'another' });
  await expect(reading[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});

test('commits nothing if a condition fails, and lets one of two rivals win', async () => {
  await create('left', 'right');
  for (const [left, right] of [
    [0, 5],
    [5, 0],
  ]) {
    const failed = client.transaction([part('left', 'no', left), part('right', 'no', right)]);
    await expect(failed).rejects.toMatchObject({ code: 'OFFSET_MISMATCH', outcome: 'not-applied', expected: 5 });
    await expect(failed).rejects.toMatchObject({ log: left === 5 ? 'left' : 'right' });
  }
  await expect(client.log('left').append('no', { expectedOffset: 5 })).rejects.toMatchObject({ log: 'left' });
  const rivals = await Promise.allSettled([
    client.transaction([part('left', 'one', 0), part('right', 'one', 0)]),
    client.transaction([part('right', 'two', 0), part('left', 'two', 0)]),
  ]);
  expect(rivals.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
  const winner = [rivals[0].status === 'fulfilled' ? 'one' : 'two'];
  expect([await valuesOf('left'), await valuesOf('right')]).toEqual([winner, winner]);
});

test('routes keys to their partitions, also after a growth and in a log that was created again', async () => {
  const keys = Array.from({ length: 20 }, (_, at) => `key ${at}`);
  const expectRouted = async (): Promise<void> => {
    const [places] = await client.transaction([{ log: 'keyed', records: keys.map((key) => ({ key, value: key })) }]);
    const log = await client.partitioned('keyed');
    expect(places!.map(({ partition }) => `keyed/${partition}`)).toEqual(keys.map((key) => log.partitionOf(key).name));
    expect((await client.log(`keyed/${places![7]!.partition}`).get(places![7]!.offset)).value).toBe('key 7');
  };
  await client.logs.create('keyed', { partitions: 2 });
  await expectRouted();
  await expect(client.transaction([part('keyed', 'no', 0)])).rejects.toThrow(/expected one partition/);
  await client.logs.change('keyed', { partitions: 4 });
  await expectRouted();
  await client.logs.delete('keyed');
  await client.logs.create('keyed', { partitions: 5 });
  await expectRouted();
});

test('accepts a condition for a log that has replaced a partitioned one', async () => {
  await client.logs.create('joined', { partitions: 2 });
  await client.transaction([part('joined', 'tea')]);
  await client.logs.delete('joined');
  await create('joined');
  expect(await client.transaction([part('joined', 'milk', 0)])).toMatchObject([[{ offset: 0 }]]);
});

test.each(['before', 'after'] as const)('commits once if an attempt fails %s its commit', async (when) => {
  await create(when);
  failCommit(when);
  const [place] = (await client.transaction([part(when, 'once')])).flat();
  expect([await valuesOf(when), place!.offset]).toEqual([['once'], when === 'after' ? 0 : 1]);
});

test.each([
  ['before', { reason: { code: 'LOG_NOT_FOUND', outcome: 'not-applied' } }, []],
  ['after', { status: 'fulfilled' }, ['tea']],
] as const)(
  'knows the outcome if a log is deleted after an attempt has failed %s its commit',
  async (when, result, kept) => {
    await create(`gone-${when}`, `kept-${when}`);
    failCommit(when, () => client.logs.delete(`gone-${when}`));
    const [settled] = await Promise.allSettled([
      client.transaction([part(`gone-${when}`, 'tea'), part(`kept-${when}`, 'tea')]),
    ]);
    expect(settled).toMatchObject(result);
    expect(await valuesOf(`kept-${when}`)).toEqual(kept);
  },
);

test('takes another id for a forgotten one, unless an attempt may have committed', async () => {
  await create('forgetful');
  const forgetOnce = async (): Promise<void> => {
    const { transactions } = [...cluster.agents.values()].find(({ node }) => node.system.isLeader)!.node.groups;
    const start = transactions.start.bind(transactions);
    vi.spyOn(transactions, 'start').mockImplementationOnce((attempt) => start({ ...attempt, id: 'forgotten' }));
  };
  await forgetOnce();
  await client.transaction([part('forgetful', 'tea')]);
  failCommit('after', forgetOnce);
  await expect(client.transaction([part('forgetful', 'milk')])).rejects.toMatchObject({ outcome: 'unknown' });
  expect(await valuesOf('forgetful')).toEqual(['tea', 'milk']);
});

test('does not let a log without its final marker delay the transactions of other logs', async () => {
  await create('stalled', 'healthy');
  const impatient = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '2s' });
  const mended = new AbortController();
  for (const { node } of cluster.agents.values()) {
    const mark = node.broker.mark.bind(node.broker);
    vi.spyOn(node.broker, 'mark').mockImplementation(async (log, marker, signal) => {
      if (log.name === 'stalled' && marker.kind !== 'begin') await once(mended.signal, 'abort');
      await mark(log, marker, signal);
    });
  }
  await expect(impatient.transaction([part('stalled', 'tea')])).rejects.toMatchObject({ outcome: 'unknown' });
  // A refusal is fast although the marker is still missing.
  const refused = impatient.transaction([part('stalled', 'tea'), part('missing', 'tea')]);
  await expect(refused).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  const [settled] = await Promise.allSettled([impatient.transaction([part('healthy', 'milk')])]);
  mended.abort();
  await impatient.close();
  expect(settled).toMatchObject({ status: 'fulfilled' });
});

test('does not create a log under the name of a deleted partition', async () => {
  const creating = await createTestCluster({ nodes: 1, settings: { 'auto-create': true } });
  onTestFinished(() => creating.stop());
  await using other = await connect({ servers: creating.addresses, insecure: true, codec: text() });
  await other.logs.create('split', { partitions: 2 });
  await other.transaction([part('split', 'tea')]);
  await other.logs.delete('split');
  await other.logs.purge('split');
  await other.transaction([part('split', 'milk')]);
  const names: string[] = [];
  for await (const { name } of other.logs.list()) names.push(name);
  expect(names).toEqual(['default', 'split']);
});

test('runs more transactions at once than it has ids, and ends them before it closes', async () => {
  await create('busy');
  const other = await connect({ servers: cluster.addresses, insecure: true, codec: text(), compression: 'lz4' });
  const values = Array.from({ length: 70 }, (_, at) => `${at}`.padEnd(200, '.'));
  const all = Promise.all(values.map((value) => other.transaction([part('busy', value)])));
  await other.close();
  await all;
  expect((await valuesOf('busy')).sort()).toEqual(values.sort());
});

/** Counts the attempts that reach a coordinator from now on. */
function countAttempts(): () => number {
  const starts = [...cluster.agents.values()].map(({ node }) => vi.spyOn(node.groups.transactions, 'start'));
  return () => starts.reduce((sum, { mock }) => sum + mock.calls.length, 0);
}

test.each(['', 'before', 'after'] as const)('concurrent ones share a commit, which fails: %j', async (when) => {
  const logs = [`shared-${when}a`, `shared-${when}b`];
  await create(...logs);
  if (when !== '') failCommit(when);
  const attempts = countAttempts();
  const inputs = Array.from({ length: 20 }, (_, at) =>
    logs.map((log, which) => ({
      log,
      records: Array.from({ length: 1 + ((at + which) % 3) }, (_, number) => ({ value: `${at} ${which} ${number}` })),
    })),
  );
  const results = await Promise.all(inputs.map((parts) => client.transaction(parts)));
  expect(attempts()).toBeLessThan(inputs.length);
  for (const [which, log] of logs.entries()) {
    const stored = await Array.fromAsync(client.log(log).read(), ({ offset, value }) => ({ offset, value }));
    const promised = inputs.flatMap((parts, at) =>
      parts[which]!.records.map(({ value }, number) => ({ offset: results[at]![which]![number]!.offset, value })),
    );
    expect(stored).toEqual(promised);
  }
});

test('a refused record, a condition or a signal fails only its own transaction', async () => {
  await create('plain');
  await client.logs.create('strict', { contentType: 'application/json' });
  const both = (value: string, offset?: number) => [part('plain', value, offset), part('strict', value)];
  const leaving = new AbortController();
  const all = Promise.allSettled([
    client.transaction(both('1')),
    client.transaction(both('no JSON')),
    client.transaction(both('2'), { signal: leaving.signal }),
    client.transaction(both('3', 1000)),
    client.transaction(both('4')),
  ]);
  leaving.abort();
  expect(await all).toMatchObject([
    { status: 'fulfilled' },
    { reason: { code: 'INVALID_ARGUMENT', outcome: 'not-applied' } },
    { reason: { code: 'ABORTED', outcome: 'not-applied' } },
    { reason: { code: 'OFFSET_MISMATCH', outcome: 'not-applied' } },
    { status: 'fulfilled' },
  ]);
  for (const log of ['plain', 'strict']) expect((await valuesOf(log)).sort()).toEqual(['1', '4']);
});

/** Starts a consumer that copies `<name>-in` into two logs. It fails for the value `bad`. */
function copying(name: string, from = client) {
  const consumer = from.consumer({
    group: name,
    logs: `${name}-in`,
    maxAttempts: 1,
    on: { error() {}, deadLetter() {} },
  });
  const running = consumer.transact(({ value }) => {
    if (value === 'bad') throw new Error('bad');
    return value === 'none' ? undefined : [part(`${name}-a`, value), part(`${name}-b`, value)];
  });
  const untilAt = (cursor: number) => vi.waitFor(() => expect(consumer.logs).toMatchObject([{ cursor }]), patience);
  const outputs = async () => [await valuesOf(`${name}-a`), await valuesOf(`${name}-b`)];
  return { consumer, running, untilAt, outputs };
}

async function fill(name: string, ...values: readonly string[]): Promise<void> {
  await create(`${name}-in`, `${name}-a`, `${name}-b`);
  await client.log(`${name}-in`).appendBatch(values.map((value) => ({ value })));
}

test('transact commits the results of each record once, with the cursor', async () => {
  await fill('once', 'tea', 'none', 'bad', 'milk');
  failCommit('after');
  const { consumer, untilAt, outputs } = copying('once');
  await untilAt(4);
  expect(await outputs()).toEqual([
    ['tea', 'milk'],
    ['tea', 'milk'],
  ]);
  expect(await valuesOf('once-in.dead')).toEqual(['bad']);
  await consumer.close();
  for await (const _ of client.groups.replay('once'));
  const mended = client.consumer({ group: 'once', logs: 'once-in' });
  void mended.transact(({ value }) => [part('once-a', `${value} again`)]);
  await vi.waitFor(async () => expect(await valuesOf('once-a')).toEqual(['tea', 'milk', 'bad again']), patience);
  await mended.close();
});

test('a successor of transact begins after a commit whose answer was lost', async () => {
  await fill('heir', 'tea');
  let closing: Promise<void> | undefined;
  const impatient = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '2s' });
  const first = copying('heir', impatient);
  const starts = [...cluster.agents.values()].map(({ node }) => vi.spyOn(node.groups.transactions, 'start'));
  failCommit('after', async () => {
    // No retry learns the outcome.
    for (const start of starts) start.mockRejectedValue(new ApiError('UNAVAILABLE', 'down'));
    closing = first.consumer.close();
  });
  await first.running;
  await closing;
  await impatient.close();
  vi.restoreAllMocks();
  await client.log('heir-in').append('milk');
  const second = copying('heir');
  await second.untilAt(2);
  expect(await second.outputs()).toEqual([
    ['tea', 'milk'],
    ['tea', 'milk'],
  ]);
  await second.consumer.close();
});

test('transact repeats the same request after its deadline', async () => {
  await fill('late', 'tea');
  const impatient = await connect({ servers: cluster.addresses, insecure: true, codec: text(), deadline: '2s' });
  const missed = new AbortController();
  failCommit('after', () => once(missed.signal, 'abort'));
  const consumer = impatient.consumer({ group: 'late', logs: 'late-in', on: { error() {} } });
  void consumer.transact(({ value }) => [part('late-a', value)]);
  await vi.waitFor(() => expect(consumer.logs).toMatchObject([{ cursor: 1 }]), patience);
  missed.abort();
  expect(await valuesOf('late-a')).toEqual(['tea']);
  await impatient.close();
});

test('transact commits results whose times are too far apart for one batch', async () => {
  const times = [0, Number.MAX_SAFE_INTEGER, -Number.MAX_SAFE_INTEGER].map(String);
  await fill('times', ...times);
  const consumer = client.consumer({ group: 'times', logs: 'times-in' });
  const running = consumer.transact(({ value }) => [
    { log: 'times-a', records: [{ value, producerTimeMs: Number(value) }] },
  ]);
  await Promise.race([running, vi.waitFor(async () => expect(await valuesOf('times-a')).toEqual(times), patience)]);
  await consumer.close();
});

test('transact makes a dead letter of each record whose results are refused', async () => {
  await fill('picky', 'tea', 'keyless', 'milk', 'missing', 'large', 'sugar');
  await client.logs.change('picky-b', { compact: true });
  const consumer = client.consumer({ group: 'picky', logs: 'picky-in', maxAttempts: 1, on: { deadLetter() {} } });
  const running = consumer.transact(({ value }) => [
    part('picky-a', value === 'large' ? value.repeat(2_000_000) : value),
    { log: value === 'missing' ? value : 'picky-b', records: [{ value, ...(value !== 'keyless' && { key: value }) }] },
    { log: 'unused', records: [] },
  ]);
  await Promise.race([running, vi.waitFor(() => expect(consumer.logs).toMatchObject([{ cursor: 6 }]), patience)]);
  for (const log of ['picky-a', 'picky-b']) expect(await valuesOf(log)).toEqual(['tea', 'milk', 'sugar']);
  expect(await valuesOf('picky-in.dead')).toEqual(['keyless', 'missing', 'large']);
  await consumer.close();
});

test('transact stops at a log that lacks a partition, which is not the fault of a record', async () => {
  await create('gap-in');
  await client.log('gap-in').append('tea');
  await client.logs.create('gap', { partitions: 2 });
  await client.logs.delete('gap/1');
  const deadLetter = (): void => void consumer.close();
  await using consumer = client.consumer({ group: 'gap', logs: 'gap-in', maxAttempts: 1, on: { deadLetter } });
  const running = consumer.transact(({ value }) => [part('gap', value)]);
  await expect(running).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});

test.each(['before', 'after'] as const)('transact goes on if its id is forgotten %s a commit', async (when) => {
  const name = `forgotten-${when}`;
  await fill(name, 'tea', 'milk');
  let starts = 0;
  for (const { node } of cluster.agents.values()) {
    const { transactions } = node.groups;
    const start = transactions.start.bind(transactions);
    vi.spyOn(transactions, 'start').mockImplementation(async (attempt) => {
      starts += 1;
      if (starts === 1 && when === 'before') throw new ApiError('NO_LEADER', 'no quorum');
      return await start(starts === 2 ? { ...attempt, id: 'forgotten' } : attempt);
    });
  }
  if (when === 'after') failCommit('after');
  const { consumer, running, untilAt, outputs } = copying(name);
  await Promise.race([running, untilAt(2)]);
  expect(await outputs()).toEqual(Array(2).fill(['tea', 'milk']));
  await consumer.close();
});

test.each(['transact', 'transform'] as const)('a replay of %s leaves only the refused letters', async (how) => {
  const [log, to] = [`again-${how}`, `again-${how}-out`];
  await create(log);
  await client.logs.create(to, { compact: true, partitions: 2 });
  await client.log(log).appendBatch(['tea', 'a', 'never', 'b', 'c'].map((value) => ({ value })));
  const offsets: number[] = [];
  await using consumer = client.consumer({
    group: log,
    logs: log,
    maxAttempts: 1,
    on: { deadLetter: ({ offset }) => offsets.push(offset) },
  });
  const keyed = ['tea'];
  const resultsOf = (value: string) => [{ value, ...(keyed.includes(value) && { key: value }) }];
  const running =
    how === 'transact'
      ? consumer.transact(({ value }) => [{ log: to, records: resultsOf(value) }])
      : consumer.transform({ to, codec: text() }, ({ value }) => resultsOf(value));
  const until = (check: () => unknown) => Promise.race([running, vi.waitFor(check, patience)]);
  await until(() => expect(offsets).toEqual([1, 2, 3, 4]));
  keyed.push('a', 'b', 'c');
  for await (const _ of client.groups.replay(log));
  await until(async () => expect((await valuesOf(to)).sort()).toEqual(['a', 'b', 'c', 'tea']));
  expect(offsets).toEqual([1, 2, 3, 4, 2]);
});

test('without dead letters, transact stops at a refused result, and keeps the cursor', async () => {
  await fill('stop', 'tea');
  const consumer = client.consumer({ group: 'stop', logs: 'stop-in', maxAttempts: 1, deadLetterLog: false });
  const running = consumer.transact(({ value }) => [part('stop-a', value), part('missing', value)]);
  await expect(running).rejects.toMatchObject({ code: 'LOG_NOT_FOUND', offset: 0 });
  expect((await client.groups.describe('stop')).logs).toMatchObject([{ cursor: 0 }]);
  expect(await valuesOf('stop-a')).toEqual([]);
});

test.each<[unknown, string, RegExp]>([
  [[], 'INVALID_ARGUMENT', /at least one \{ log, records \}/],
  [[null], 'INVALID_ARGUMENT', /part 0/],
  [[{ log: 'default', records: [], expectedOffset: 0 }], 'INVALID_ARGUMENT', /expectedOffset: .* no records/],
  [[{ ...part('default', 'no'), expectedOfset: 1 }], 'INVALID_ARGUMENT', /got "expectedOfset"/],
  [[part('default', 'no'), part('default', 'no', 1)], 'INVALID_ARGUMENT', /only in the first part/],
  [[part('default', 'no'), part('defaul', 'no')], 'LOG_NOT_FOUND', /did you mean "default"/],
  [[part('default', 'no'.repeat(2_500_000)), part('audit', 'no'.repeat(2_500_000))], 'TOO_LARGE', /2 records take/],
])('refuses bad input %#, and commits nothing', async (parts, code, message) => {
  const refused = client.transaction(parts as never);
  await expect(refused).rejects.toMatchObject({
    code,
    outcome: 'not-applied',
    message: expect.stringMatching(message),
  });
  expect((await valuesOf('default')).filter((value) => value.startsWith('no'))).toEqual([]);
});
