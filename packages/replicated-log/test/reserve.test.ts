import { SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { LogStorage } from '../src/log-storage.js';
import { Reserve } from '../src/reserve.js';
import { writeNew } from '../src/side-file.js';

test('has blocks of its own after a restart, because a copy may share the earlier ones', async () => {
  const disk = new SimulatedDisk();
  await disk.files.makeDirectory('/data');
  expect(await new Reserve('/data', disk.files).fill()).toBe(true);
  const { usedBytes } = disk;
  const written: number[] = [];
  disk.onOperation = ({ method, path, position = 0, bytes = 0 }) => {
    if (method === 'write' && path === '/data/RESERVE') written.push(position, bytes);
  };
  const again = new Reserve('/data', disk.files);
  for (let times = 0; times < 2; times += 1) expect(await again.fill()).toBe(true);
  expect(written).toEqual([0, usedBytes]);
});

test('lets the logs that share it work at the same time, and gives each space on a full disk', async () => {
  const disk = new SimulatedDisk();
  await disk.files.makeDirectory('/data');
  const reserve = new Reserve('/data', disk.files);
  await reserve.fill();
  void reserve.spend(() => new Promise(() => {}));
  disk.capacityBytes = disk.usedBytes;
  const write = (name: string) => reserve.spend(() => writeNew(disk.files, `/data/${name}`, [Buffer.alloc(40_000)]));
  await Promise.all(['a', 'b', 'c'].map(write));
  expect(await disk.files.list('/data')).toEqual(['RESERVE', 'a', 'b', 'c']);
  expect(reserve.isWhole).toBe(false);
});

test('takes the place of the reserve that a log had, also on a full disk', async () => {
  const disk = new SimulatedDisk();
  const components = { files: disk.files, clock: new SimulatedClock() };
  const settings = { dir: '/data/one', create: true };
  await (await LogStorage.open(settings, components)).close();
  disk.capacityBytes = disk.usedBytes;
  const reserve = new Reserve('/data', disk.files, { bytes: 100_000 });
  await (await LogStorage.open(settings, { ...components, reserve })).close();
  expect(disk.paths().filter((path) => path.endsWith('RESERVE'))).toEqual(['/data/RESERVE']);
  expect(reserve.isWhole).toBe(true);
});
