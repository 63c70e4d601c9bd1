import { encodeBatch, stampBatch } from '@commitlog/record';
import { type ReadOptions, ReplicatedLogError, type ServedLog } from '@commitlog/replicated-log';
import { expect, it } from 'vitest';
import { TurningClock } from '../../test-broker.js';
import { IndexedNode } from './indexed-node.js';

const batchRecords = 100;

/** A compacted log with the keys `k0`, `k1` and so on, each at its offset. */
function replicaOf(count: number, value = Buffer.from('v')) {
  const state = {
    purgedOffset: 0,
    batchesRead: 0,
    beforeIndexing: async (): Promise<void> => {},
    beforeScan: async (): Promise<void> => {},
  };
  const stored = Array.from({ length: count / batchRecords }, (_, at) => {
    const baseOffset = at * batchRecords;
    const all = Array.from({ length: batchRecords }, (_, each) => ({
      key: Buffer.from(`k${baseOffset + each}`),
      value,
    }));
    const bytes = encodeBatch(all);
    stampBatch(bytes, { index: at + 1, term: 1, baseOffset, appendTime: 0 });
    return { bytes, nextOffset: baseOffset + batchRecords };
  });
  async function* read({ from, tellsBeginning }: ReadOptions): AsyncGenerator<object, void, void> {
    const compaction = { historyEnd: 0, purgedOffset: state.purgedOffset };
    if (from === 'end') return yield { bytes: Buffer.alloc(0), nextOffset: count, compaction };
    await (tellsBeginning ? state.beforeScan() : state.beforeIndexing());
    const first = from === 'start' ? 0 : (from as { offset: number }).offset;
    for (const slice of stored.slice(Math.floor(first / batchRecords))) {
      state.batchesRead += 1;
      yield { ...slice, compaction };
    }
  }
  const log = { read, firstOffset: 0, endOffset: count, stableEndOffset: count };
  return Object.assign(state, log, { blockerOf() {}, watchAppends: () => () => {} }) as unknown as typeof state &
    ServedLog;
}

type Replica = ReturnType<typeof replicaOf>;

function nodeWith(bytesMax?: number) {
  const clock = new TurningClock();
  const node = new IndexedNode(clock, bytesMax);
  /** Resolves to the end of the index. */
  const index = async (replica: Replica): Promise<number | undefined> => {
    const used = node.indexes.use('state', replica, replica.purgedOffset);
    await used?.update();
    return used?.endOffset;
  };
  /** The answer to a lookup, and the number of batches that were read for it. */
  const cost = async (replica: Replica, key: string): Promise<[string | undefined, number]> => {
    replica.batchesRead = 0;
    return [await node.find(replica, key), replica.batchesRead];
  };
  return { clock, node, index, cost };
}

it('reads one batch for a key, and none for a missing one', async () => {
  const { index, cost } = nodeWith();
  const replica = replicaOf(20_000);
  await index(replica);
  for (let at = 0; at < 20_000; at += 997) expect(await cost(replica, `k${at}`)).toEqual([`${at}:k${at}=v`, 1]);
  expect(await cost(replica, 'k')).toEqual([undefined, 0]);
});

it('answers while the index is being built', async () => {
  const { node } = nodeWith();
  const replica = replicaOf(1000);
  replica.beforeIndexing = () => new Promise(() => {});
  expect([await node.find(replica, 'k3'), await node.find(replica, 'k')]).toEqual(['3:k3=v', undefined]);
});

it.each([
  { turns: 1, appended: 0, problem: 'indexing' },
  { turns: 0, appended: 0, problem: undefined },
  { turns: 1, appended: 200_000, problem: undefined },
])('says before the deadline whether a build has gained on the log: %o', async ({ turns, appended, problem }) => {
  const { clock, node } = nodeWith();
  const replica = replicaOf(200_000, Buffer.alloc(100));
  const stalled = Promise.withResolvers<void>();
  replica.beforeIndexing = () => (turns-- > 0 ? Promise.resolve() : new Promise(() => stalled.resolve()));
  // A scan that waits for its turn does not notice its signal.
  replica.beforeScan = () => new Promise(() => {});
  node.deadlineMs = clock.wallMs() + 3000;
  const lookup = node.find(replica, 'k3').catch(({ code, metadata }) => [code, metadata.problem]);
  await stalled.promise;
  Object.assign(replica, { stableEndOffset: 200_000 + appended });
  clock.advance(2900);
  expect(await lookup).toEqual(['DEADLINE_EXCEEDED', problem]);
});

it('lets other work run while it builds an index', async () => {
  const { clock, node, index } = nodeWith();
  const replica = replicaOf(2000, Buffer.alloc(1000));
  const building = index(replica);
  const midway = new Promise((resolve) => clock.after(0, () => resolve(replica.batchesRead)));
  expect([await building, node.warnings]).toEqual([2000, []]);
  expect(await midway).toBeLessThan(5);
});

it('tries again after a read has failed, but not for each lookup', async () => {
  const { clock, index } = nodeWith();
  const replica = replicaOf(1000);
  replica.beforeIndexing = () => Promise.reject(new ReplicatedLogError('unconfirmed', 'no history'));
  expect(await index(replica)).toBe(0);
  replica.beforeIndexing = async () => {};
  expect(await index(replica)).toBe(0);
  clock.advance(1000);
  expect(await index(replica)).toBe(1000);
});

it('rebuilds an index with a flipped bit', async () => {
  const { node, index, cost } = nodeWith();
  const replica = replicaOf(1000);
  await index(replica);
  for (const words of node.memory) for (let at = 0; at < words.length; at += 16) words[at]! ^= 4;
  expect(await node.find(replica, 'k3')).toBe('3:k3=v');
  expect(node.warnings).toEqual(['the index of keys is damaged, and will be rebuilt']);
  await index(replica);
  expect(await cost(replica, 'k3')).toEqual(['3:k3=v', 1]);
});

it('rebuilds an index after tombstones have expired', async () => {
  const { index } = nodeWith();
  const replica = replicaOf(1000);
  await index(replica);
  await index(replica);
  expect(replica.batchesRead).toBe(10);
  replica.purgedOffset = 5;
  await index(replica);
  expect(replica.batchesRead).toBe(20);
});

it('indexes the part of a log that fits into the memory, and scans the rest', async () => {
  const { node, index, cost } = nodeWith(64 * 1024);
  const replica = replicaOf(5000);
  const end = (await index(replica))!;
  expect(end).toBeGreaterThan(2000);
  expect(end).toBeLessThan((48 * 1024) / 12);
  for (const at of [0, end - 1, end, 4999]) expect((await cost(replica, `k${at}`))[0]).toBe(`${at}:k${at}=v`);
  expect(node.warnings).toEqual([expect.stringContaining('raise lookup.index-memory')]);
});

it('evicts the index of another log only after a minute without a lookup', async () => {
  const { clock, index } = nodeWith(64 * 1024);
  const [first, second] = [replicaOf(2000), replicaOf(2000)];
  expect([await index(first), await index(second)]).toEqual([2000, undefined]);
  clock.advance(59_000);
  expect(await index(second)).toBeUndefined();
  clock.advance(1000);
  expect([await index(second), await index(first)]).toEqual([2000, undefined]);
});

it('forgets an index after an hour without a lookup', async () => {
  const { clock, index } = nodeWith();
  const replica = replicaOf(1000);
  for (const [minutes, batchesRead] of [
    [0, 10],
    [59, 10],
    [59, 10],
    [61, 20],
  ] as const) {
    for (let minute = 0; minute < minutes; minute += 1) clock.advance(60_000);
    await index(replica);
    expect(replica.batchesRead).toBe(batchesRead);
  }
});
