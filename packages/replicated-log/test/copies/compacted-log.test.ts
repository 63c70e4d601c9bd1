import { openLog } from '@commitlog/log';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { expect, test } from 'vitest';
import { continueAlone, restoreLog, storedExtent } from '../../src/index.js';
import { KeyedLogs, keyed } from '../compaction/keyed-logs.js';

const member = { dir: '/member', isCompacted: true };

function componentsOf({ disks, clock, random }: KeyedLogs) {
  return { files: disks[0]!.files, clock, random };
}

function restore(logs: KeyedLogs, offsets: readonly number[]): Promise<unknown> {
  const batches = async function* () {
    for (const baseOffset of offsets) {
      const batch = encodeBatch(keyed(`k${baseOffset}=1`));
      stampBatch(batch, { index: 1, term: 2, baseOffset, appendTime: 0 });
      yield batch;
    }
  };
  const compacted = { firstOffset: 1, end: { nextOffset: 8, term: 2, appendTime: 0 } };
  return logs.settled(restoreLog({ ...member, node: 'a', batches: batches(), compacted }, componentsOf(logs)));
}

/** Leaves a stopped member as if it had received only one entry after its snapshot. */
async function expectRefusalOfPart(logs: KeyedLogs): Promise<void> {
  const components = componentsOf(logs);
  const log = await logs.settled(openLog({ dir: '/member/log' }, components));
  await logs.settled(log.truncateAfter(log.start.index + 1));
  await logs.settled(log.close());
  const refusal = { code: 'damaged', message: expect.stringContaining('only a part') };
  await expect(logs.settled(storedExtent(member, components))).rejects.toMatchObject(refusal);
  await expect(logs.settled(continueAlone({ ...member, node: 'a' }, components))).rejects.toMatchObject(refusal);
}

test('a member with a part of a compaction is neither restored from nor continued', async () => {
  const logs = await new KeyedLogs('partial').startAll();
  await logs.write(...Array.from({ length: 20 }, (_, at) => `k${at % 10}=${at}`));
  await logs.compact();
  await logs.settle();
  await logs.stop();
  const whole = { firstOffset: 0, nextOffset: 20, history: { endOffset: 20 } };
  expect(await logs.settled(storedExtent(member, componentsOf(logs)))).toMatchObject(whole);
  await expectRefusalOfPart(logs);
});

test('a restored log keeps its gaps, and a part of it is refused too', async () => {
  const logs = new KeyedLogs('restored');
  await restore(logs, [3, 4, 7]);
  await logs.start(0);
  expect(await logs.served({ from: { offset: 1 } })).toBe('3:k3=1 4:k4=1 7:k7=1');
  await logs.stop();

  const other = new KeyedLogs('restored in part');
  await restore(other, [3, 4, 7]);
  await expectRefusalOfPart(other);
});

test.each([[[4, 3, 7]], [[3, 4]]])('refuses to restore the offsets %j of a log that ends at 8', async (offsets) => {
  await expect(restore(new KeyedLogs('wrong'), offsets)).rejects.toMatchObject({ code: 'not-contiguous' });
});
