import { stampBatch } from '@commitlog/record';
import { expect, test } from 'vitest';
import { type RestoreSettings, restoreLog, savedRanges, storedExtent } from '../../src/index.js';
import { ArchivedLogs, batchBytes, valueAt } from '../archiving/archived-logs.js';
import { batchOf, valuesIn } from '../logs.js';

const dir = '/member';
const componentsOf = ({ disks, clock }: ArchivedLogs) => ({ files: disks[0]!.files, clock });

test('a stopped member names its archive, and is refused once it has lost that state', async () => {
  const logs = new ArchivedLogs('stored');
  await logs.write(4);
  await logs.archiveAll();
  await logs.settled((await logs.write(1)).trim(3));
  await logs.settle();
  await logs.cutPower(0);
  const components = componentsOf(logs);
  expect(await storedExtent({ dir }, components)).toMatchObject({
    firstOffset: 3,
    nextOffset: 10,
    archive: { firstOffset: 3, endOffset: 8, objects: [{ firstOffset: 0 }, { firstOffset: 4 }] },
  });
  expect(await savedRanges(dir, components)).toEqual({ archived: { firstOffset: 0, nextOffset: 8 } });

  await components.files.remove(`${dir}/SNAPSHOT`);
  await expect(storedExtent({ dir }, components)).rejects.toMatchObject({ code: 'damaged' });
  await expect(logs.start(0)).rejects.toThrow('locates the archived records');
});

/** Restores ten batches from offset 100 on, of which the first `old` ones go to the bucket. */
async function restore(logs: ArchivedLogs, old: number, { stepMs = 1, missing = -1 } = {}): Promise<void> {
  async function* batches(): AsyncGenerator<Buffer> {
    for (let at = 0; at < 10; at += 1) {
      const baseOffset = 100 + 2 * at;
      const batch = batchOf([valueAt(baseOffset), valueAt(baseOffset + 1)]);
      stampBatch(batch, { index: 9, term: 2, baseOffset, appendTime: at * stepMs });
      if (at !== missing) yield batch;
    }
  }
  const limits = { objectBytes: 2 * batchBytes, indexObjects: 3 };
  const archive = { objects: logs.newObjects(), beforeTime: old * stepMs, limits };
  const settings: RestoreSettings = { dir, node: 'a', batches: batches(), archive };
  await logs.settled(restoreLog(settings, componentsOf(logs)));
}

test.each([0, 5, 10])('a restore archives %i of ten batches, and the log archives the others', async (old) => {
  const logs = new ArchivedLogs('restored');
  await restore(logs, old);
  const log = await logs.start(0);
  await logs.leader();
  expect([log.firstOffset, log.firstLocalOffset]).toEqual([100, 100 + 2 * old]);
  logs.policy = { afterMs: 1 };
  await logs.until('all is archived', () => log.firstLocalOffset === 120);
  const expected = Array.from({ length: 20 }, (_, at) => `${100 + at} ${valueAt(100 + at)}`);
  expect(await logs.settled(valuesIn(log))).toEqual(expected);
});

test('an object spans at most a day', async () => {
  const logs = new ArchivedLogs('days');
  await restore(logs, 2, { stepMs: 25 * 3_600_000 });
  expect(logs.bucket.objects.size).toBe(2);
});

test.each([2, 5])('a restore refuses a gap between objects, or after them: batch %i', async (missing) => {
  await expect(restore(new ArchivedLogs('gap'), 5, { missing })).rejects.toMatchObject({ code: 'not-contiguous' });
});
