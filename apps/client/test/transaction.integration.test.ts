import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { ApiError } from '@commitlog/api';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { type Commitlog, connect, json, text } from '../src/index.js';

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

const part = (log: string, value: string, expectedOffset?: number) => ({ log, records: [{ value }], expectedOffset });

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

test('commits nothing if a condition fails, and lets one of two rivals win', async () => {
  await create('left', 'right');
  for (const [left, right] of [
    [0, 5],
    [5, 0],
  ]) {
    const failed = client.transaction([part('left', 'no', left), part('right', 'no', right)]);
    await expect(failed).rejects.toMatchObject({ code: 'OFFSET_MISMATCH', outcome: 'not-applied', expected: 5 });
  }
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

test('runs more transactions at once than it has ids, and ends them before it closes', async () => {
  await create('busy');
  const other = await connect({ servers: cluster.addresses, insecure: true, codec: text(), compression: 'lz4' });
  const values = Array.from({ length: 70 }, (_, at) => `${at}`.padEnd(200, '.'));
  const all = Promise.all(values.map((value) => other.transaction([part('busy', value)])));
  await other.close();
  await all;
  expect((await valuesOf('busy')).sort()).toEqual(values.sort());
});

test.each<[unknown, string, RegExp]>([
  [[], 'INVALID_ARGUMENT', /at least one \{ log, records \}/],
  [[null], 'INVALID_ARGUMENT', /part 0/],
  [[{ log: 'default', records: [] }], 'INVALID_ARGUMENT', /at least one \{ value \}/],
  [[{ ...part('default', 'no'), expectedOfset: 1 }], 'INVALID_ARGUMENT', /got "expectedOfset"/],
  [[part('default', 'no'), part('default', 'no', 1)], 'INVALID_ARGUMENT', /only in the first part/],
  [[part('default', 'no'), part('defaul', 'no')], 'LOG_NOT_FOUND', /did you mean "default"/],
  [[part('default', 'no'.repeat(1_500_000))], 'TOO_LARGE', /transaction has 3000\d+ bytes/],
])('refuses bad input %#, and commits nothing', async (parts, code, message) => {
  const refused = client.transaction(parts as never);
  await expect(refused).rejects.toMatchObject({
    code,
    outcome: 'not-applied',
    message: expect.stringMatching(message),
  });
  expect((await valuesOf('default')).filter((value) => value.startsWith('no'))).toEqual([]);
});
