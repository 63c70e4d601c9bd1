import { partitionOf } from '@commitlog/api';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { brokerWith, caller } from '../test-broker.js';

const partition = { count: 2, hash: 'crc32', index: 0 } as const;
const [own, stray] = [0, 1].map((index) => ['a', 'd'].find((key) => partitionOf(key, partition) === index)!);

/** The leader of a partition with a record for each of these keys. */
function leaderOf(stored: string[]) {
  const log = { id: 'id', name: 'state/0', group: 'g', state: 'active', partition, settings: { compaction: {} } };
  const starts: number[] = [];
  const replica = {
    ...{ member: { isLeader: true, leader: null }, firstOffset: 0, endOffset: 0, metadata: '' },
    blockerOf: () => undefined,
    async *read({ from }: { from: { offset: number } }) {
      starts.push(from.offset);
      for (let offset = from.offset; offset < stored.length; offset += 1) {
        const bytes = encodeBatch([{ key: Buffer.from(stored[offset]!), value: Buffer.from('1') }]);
        stampBatch(bytes, { index: offset + 1, term: 1, baseOffset: offset, appendTime: 0 });
        yield { bytes, nextOffset: offset + 1 };
      }
    },
  };
  const logs = { catalog: { find: async () => ({ log, replicas: [] }) }, replicas: { replicaOf: async () => replica } };
  const broker = brokerWith({ logs });
  const keys = [Buffer.from(own!), Buffer.from(stray!)];
  const find = async (fromOffset = 0, allowed = ['produce', 'consume']): Promise<number[]> => {
    const session = broker.session({
      ...caller,
      mayUse: (_, actions) => allowed.some((action) => actions?.includes(action)),
    });
    return (await session.findStrayKeys(log.name, { keys, fromOffset })).found;
  };
  return { find, starts };
}

it('reads the records before the first stray key only once', async () => {
  const stored = [own!, own!];
  const { find, starts } = leaderOf(stored);
  expect(await find()).toEqual([]);
  stored.push(own!, stray!, own!);
  expect([await find(), await find()]).toEqual([[1], [1]]);
  expect(starts).toEqual([0, 2, 3]);
});

it('still finds a key that an earlier search has skipped', async () => {
  const { find } = leaderOf([stray!, own!]);
  expect([await find(1), await find()]).toEqual([[], [1]]);
});

it('needs produce, consume if there are stray keys, and all nodes to know the call', async () => {
  expect(await leaderOf([own!]).find(0, ['produce'])).toEqual([]);
  for (const only of ['produce', 'consume']) {
    await expect(leaderOf([stray!]).find(0, [only])).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  }
});
