import type { Files } from '@commitlog/runtime';
import { nodeClock, nodeFiles } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { entriesIn, entriesUpTo, entryAt, extend, withWriter } from '../sim/model.js';
import { DirectoryChange } from '../src/directory/directory-change.js';
import { DirectoryPlace } from '../src/directory/directory-place.js';
import { scratch } from './scratch.js';

/** Five of these begin a write. */
const large = Buffer.alloc(1_000_000);

/** A backup whose syncs and renames are listed, and whose writes fail while `isFull` is set. */
async function watchedBackup() {
  const { dir } = await scratch();
  const disk = { calls: [] as string[], isFull: false };
  const note = (call: string, path: string): void => void disk.calls.push(`${call} ${path.slice(dir.length + 1)}`);
  const files: Files = {
    ...nodeFiles,
    open: async (path, mode) => {
      const file = await nodeFiles.open(path, mode);
      const [sync, write] = [file.sync.bind(file), file.write.bind(file)];
      file.sync = () => sync().then(() => note('sync', path));
      file.writeDirect = async () => false;
      file.write = (buffers, position) => {
        if (disk.isFull && path.endsWith('.log')) throw Object.assign(new Error('full'), { code: 'ENOSPC' });
        write(buffers, position);
      };
      return file;
    },
    syncDirectory: (path) => nodeFiles.syncDirectory(path).then(() => note('sync', path)),
    rename: (from, to) => nodeFiles.rename(from, to).then(() => note('rename', to)),
  };
  const world = { files, clock: nodeClock };
  return { disk, place: new DirectoryPlace(dir, world), change: new DirectoryChange(dir, world) };
}

it('syncs each file of a small copy once, before the copy gets its name', async () => {
  const { disk, place, change } = await watchedBackup();
  await withWriter(change, 'logs/a', async (writer) => {
    await writer.saveSourceId('ab'.repeat(16));
    await extend(writer, 3);
    await writer.verify!(0);
  });

  expect(disk.calls.slice(0, -2).sort()).toEqual(
    ['00000000000000000001-1.log', 'HARDSTATE', 'MANIFEST', 'SYNCED'].map((name) => `sync drafts/a/${name}`),
  );
  expect(disk.calls.slice(-2)).toEqual(['sync drafts/a', 'rename logs/a']);
  await withWriter(change, 'logs/a', async (writer) => {
    expect([writer.isNew, writer.sourceId]).toEqual([false, 'ab'.repeat(16)]);
    await extend(writer, 5);
  });
  expect(await entriesIn(place, 'logs/a')).toEqual(entriesUpTo(5));
});

it('leaves no copy that was never synced', async () => {
  const { place, change } = await watchedBackup();
  await withWriter(change, 'logs/a', (writer) => writer.add(entryAt(0)));
  expect(await place.copies()).toEqual([]);
});

it('truncates the entries of a new copy before they are written', async () => {
  const { place, change } = await watchedBackup();
  await withWriter(change, 'logs/a', async (writer) => {
    for (const entry of entriesUpTo(3)) await writer.add(entry);
    await writer.truncateAfter(1);
    await extend(writer, 2);
  });
  expect(await entriesIn(place, 'logs/a')).toEqual(entriesUpTo(2));
});

it('reports a write that has failed in the background, and keeps the earlier ones', async () => {
  const { disk, place, change } = await watchedBackup();
  const writing = withWriter(change, 'logs/a', async (writer) => {
    const addGroup = async (): Promise<void> => {
      for (let at = 0; at < 5; at += 1) await writer.add(entryAt(writer.tail.nextOffset, large));
    };
    await addGroup();
    expect(await place.copies()).toEqual(['logs/a']);
    await addGroup();
    await writer.sync();
    disk.isFull = true;
    await addGroup();
    await writer.sync();
  });

  await expect(writing).rejects.toMatchObject({ code: 'no-space' });
  expect(await entriesIn(place, 'logs/a')).toHaveLength(10);
});
