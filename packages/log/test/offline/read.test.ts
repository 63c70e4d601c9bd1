import { type ReadOnlyLog, readLog } from '@commitlog/log';
import type { Files } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import { appendBig, appendEach, dir, refused, valuesIn, valuesOf, World, words } from '../world.js';

/** A closed log with `b1` to `b8` in three segments. */
async function written() {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 8);
  await log.close();
  return { world, log, fileOf: (index: number) => world.placeOf(log, index).name };
}

/** Reads the log through a file system that refuses every change. */
async function read({ disk: { files } }: World): Promise<ReadOnlyLog> {
  const refuse = () => Promise.reject(Object.assign(new Error('read-only file system'), { code: 'EROFS' }));
  const readOnly: Files = {
    ...{ makeDirectory: refuse, rename: refuse, remove: refuse, syncDirectory: refuse, lock: refuse },
    absolute: (path) => files.absolute(path),
    list: (directory) => files.list(directory),
    open: (path, mode) => (mode === 'read' ? files.open(path, mode) : refuse()),
  };
  return await readLog({ dir }, { files: readOnly });
}

async function valuesRead(log: ReadOnlyLog): Promise<string[]> {
  const values: string[] = [];
  for await (const bytes of log.slices()) {
    expect(bytes.length).toBeGreaterThan(0);
    values.push(...valuesIn(bytes));
  }
  return values;
}

it('reads all segments on a read-only file system', async () => {
  const { world, log } = await written();
  const found = await read(world);
  expect(found.end).toEqual(log.tail);
  expect(await valuesRead(found)).toEqual(words(1, 8));
});

it('begins at the start of a trimmed log, and does not write a missing index file', async () => {
  const { world } = await written();
  const log = await world.open();
  await log.trimBefore(5);
  const expected = await valuesOf(log);
  await log.close();
  for (const name of world.names.filter((name) => name.endsWith('.index'))) await world.remove(name);
  const before = world.snapshot;
  expect(await valuesRead(await readLog({ dir }, world.disk))).toEqual(expected);
  expect(world.snapshot).toEqual(before);
});

it('keeps whole batches after the synced part and ignores a torn one, as openLog does', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 1);
  const synced = world.bytesOf('SYNCED');
  await appendBig(log, 2, 3);
  await log.close();
  const { name, at } = world.placeOf(log, 3);
  world.place('SYNCED', synced);
  world.place(name, world.bytesOf(name).subarray(0, at + 100));
  expect(await valuesRead(await read(world))).toEqual(words(1, 2));
  expect(await valuesOf(await world.open())).toEqual(words(1, 2));
});

it.each([2, 8])('refuses a log whose batch %i is damaged', async (index) => {
  const { world, log } = await written();
  world.damage(log, index, 'body');
  await refused(read(world).then(valuesRead), 'damaged');
});

it.each([2, 8])('refuses a log whose segment is truncated before batch %i', async (index) => {
  const { world, log } = await written();
  const { name, at } = world.placeOf(log, index);
  world.place(name, world.bytesOf(name).subarray(0, at));
  await refused(read(world).then(valuesRead), 'damaged');
});

it.each([2, 8])('refuses a log without the segment of batch %i', async (index) => {
  const { world, fileOf } = await written();
  await world.remove(fileOf(index));
  await refused(read(world).then(valuesRead), 'damaged');
});

it.each(['SYNCED', 'HARDSTATE'])('refuses a log without %s', async (name) => {
  const { world } = await written();
  await world.remove(name);
  await refused(read(world), 'corrupt');
});

it('refuses the log of another cluster', async () => {
  const { world } = await written();
  await refused(readLog({ dir, cluster: 'a'.repeat(32) }, world.disk), 'wrong-directory');
});

/** Returns the first segment of another log. Logs in a backup all have the same segment header. */
async function otherSegment(count: number, valueBytes: number): Promise<Buffer> {
  const world = new World();
  const log = await world.open({ segmentBytes: 1 << 20 });
  await appendEach(log, ...words(1, count).map((word) => word.padEnd(valueBytes)));
  await log.close();
  return world.bytesOf(world.placeOf(log, 1).name);
}

it('refuses an active segment that does not match SYNCED, as openLog does', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 1);
  await log.close();
  world.place(world.placeOf(log, 1).name, await otherSegment(3, 700));
  await refused(read(world), 'io');
  await refused(world.open(), 'io');
});

it('refuses a sealed segment with more batches than the manifest lists', async () => {
  const { world, fileOf } = await written();
  world.place(fileOf(1), await otherSegment(40, 100));
  await refused(read(world).then(valuesRead), 'damaged');
});

it('refuses batches that were replaced after the log was examined', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 1);
  const found = await read(world);
  // After a failed write, the file is cut back, and the next batch gets the same index.
  world.place(world.placeOf(log, 1).name, await otherSegment(20, 100));
  await refused(valuesRead(found), 'damaged');
});

it('does not return batches that are appended later', async () => {
  const { world } = await written();
  const found = await read(world);
  await appendBig(await world.open(), 9, 12);
  expect(await valuesRead(found)).toEqual(words(1, 8));
});
