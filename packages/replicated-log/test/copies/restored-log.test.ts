import { appendTimeOf, stampBatch, termOf } from '@commitlog/record';
import { expect, test } from 'vitest';
import { RestoredCarrier, StoredCarrier } from '../../src/index.js';
import { batchOf, Logs, valuesIn } from '../logs.js';

async function* stamped(term: number, appendTime: number, ...offsets: number[]) {
  for (const baseOffset of offsets) {
    const batch = batchOf(['x']);
    stampBatch(batch, { index: 1, term, baseOffset, appendTime });
    yield batch;
  }
}

test('restored logs share a group, and keep their offsets, terms and times through compaction', async () => {
  const logs = new Logs('restored', { carriesLogs: true, retention: { bytesMax: 10_000, checkMs: 1000 } });
  const components = { files: logs.disks[0]!.files, clock: logs.clock };
  const restore = async (): Promise<void> => {
    const carrier = new RestoredCarrier({ dir: '/member', node: 'a' }, components);
    await carrier.add('late', { batches: stamped(5000, 7, 3, 4) });
    await carrier.add('early', { batches: stamped(2, 9, 0), isClosed: true });
    await carrier.add('empty', { batches: stamped(1, 0), emptyAt: { nextOffset: 6, term: 3 } });
    await expect(carrier.add('gap', { batches: stamped(1, 0, 0, 2) })).rejects.toMatchObject({
      code: 'not-contiguous',
    });
    await carrier.finish();
    await carrier.close();
  };
  await logs.settled(restore());
  const group = await logs.start(0);
  await logs.until('the member leads', () => group.member.isLeader);
  for (let at = 0; at < 100; at += 1) await logs.settled(group.carried('busy').append(batchOf(['.'.repeat(300)])));
  await logs.settled(group.carried('busy').trim(100));
  await logs.until('segments are removed', () => group.describe().bytes < 25_000);
  await logs.settled(group.carried('empty').append(batchOf(['next'])));
  const values = await Promise.all(['late', 'early', 'empty'].map((id) => valuesIn(group.carried(id))));
  expect(values).toEqual([['3 x', '4 x'], ['0 x'], ['6 next']]);
  await logs.stop();

  const stored = await logs.settled(StoredCarrier.read({ dir: '/member' }, components));
  const { value: batch } = await logs.settled(stored.batchesOf('early').next());
  expect([termOf(batch!), appendTimeOf(batch!), stored.logs.get('early')?.isClosed]).toEqual([2, 9, true]);
});

test('the restored batches of a small log share one sync', async () => {
  const syncsFor = async (length: number): Promise<number> => {
    const logs = new Logs('syncs', { carriesLogs: true });
    const disk = logs.disks[0]!;
    let syncs = 0;
    disk.onOperation = ({ method }) => {
      if (method === 'sync') syncs += 1;
    };
    const carrier = new RestoredCarrier({ dir: '/member', node: 'a' }, { files: disk.files, clock: logs.clock });
    await logs.settled(carrier.add('log', { batches: stamped(1, 7, ...Array.from({ length }, (_, at) => at)) }));
    await logs.settled(carrier.finish().then(() => carrier.close()));
    return syncs;
  };

  expect(await syncsFor(100)).toBe(await syncsFor(1));
});

test('a read right after the start begins at the first offset of a restored log', async () => {
  const logs = new Logs('early read', { carriesLogs: true });
  const carrier = new RestoredCarrier(
    { dir: '/member', node: 'a' },
    { files: logs.disks[0]!.files, clock: logs.clock },
  );
  await logs.settled(carrier.add('late', { batches: stamped(1, 7, 3, 4) }));
  await logs.settled(carrier.finish().then(() => carrier.close()));

  const group = await logs.start(0);

  expect(await logs.settled(valuesIn(group.carried('late')))).toEqual(['3 x', '4 x']);
  await logs.stop();
});

test('a read of an empty small log ends, although the last entry is that of an election', async () => {
  const logs = await new Logs('empty read', { carriesLogs: true }).startAll();
  const group = await logs.leading();
  const { member } = group;
  await logs.until('all entries are applied', () => member.appliedIndex === member.status.lastIndex);

  expect(await logs.settled(valuesIn(group.carried('empty')))).toEqual([]);
  await logs.stop();
});
