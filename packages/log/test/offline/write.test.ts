import { type LogPosition, origin, positionAfter, verifyLog, writeLog } from '@commitlog/log';
import type { Files } from '@commitlog/runtime';
import { SeededRandom } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { batchOf, behind, dir, stampedAfter, valuesOf, World } from '../world.js';

const storageId = 'ab'.repeat(16);

function batchesAfter(start: LogPosition, ...values: string[]): Buffer[] {
  let end = start;
  return values.map((value) => {
    const batch = stampedAfter(end, batchOf(value));
    end = positionAfter(batch);
    return batch;
  });
}

it.each([
  { start: origin, values: ['a', 'b'] },
  { start: behind(7), values: ['a', 'b'] },
  { start: origin, values: [] },
  { start: behind(7), values: [] },
])('writes a log that survives a power cut and continues: %j', async ({ start, values }) => {
  const { disk } = new World();
  await disk.files.makeDirectory(dir);
  await writeLog({ dir, storageId, start, batches: batchesAfter(start, ...values) }, disk);

  for (const state of disk.crashStates({ random: new SeededRandom('written'), variantsMax: 4 })) {
    expect((await verifyLog({ dir }, state.disk)).findings).toEqual([]);
    const log = await new World(state.disk).open();
    expect([log.start, log.hardState.storageId]).toEqual([start, storageId]);
    await log.appendStamped(batchesAfter(log.tail, 'next'));
    expect(await valuesOf(log)).toEqual([...values, 'next']);
  }
});

it('marks the batches as synced, so that their damage does not pass for a torn write', async () => {
  const world = new World();
  await writeLog({ dir, batches: batchesAfter(origin, 'a') }, world.disk);
  world.flip(world.names[0]!, 64 + 70);
  expect((await world.open()).damage).toMatchObject([{ firstIndex: 1, lastIndex: 1 }]);
});

it('refuses batches with a gap before it writes a file', async () => {
  const world = new World();
  const writing = writeLog({ dir, batches: batchesAfter(behind(1), 'a') }, world.disk);
  await expect(writing).rejects.toMatchObject({ code: 'not-contiguous' });
  expect(world.names).toEqual([]);
});

it('fails if the disk returns other bytes', async () => {
  const { disk } = new World();
  const files: Files = Object.create(disk.files);
  files.absolute = (path) => path;
  files.makeDirectory = (path) => disk.files.makeDirectory(path);
  files.open = async (path, mode) => {
    const file = await disk.files.open(path, mode);
    file.read = async (into) => into.fill(0).length;
    return file;
  };
  const writing = writeLog({ dir, batches: batchesAfter(origin, 'a') }, { files });
  await expect(writing).rejects.toThrow('does not return what was written');
});
