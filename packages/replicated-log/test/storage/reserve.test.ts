import { removeIfThere } from '@commitlog/runtime';
import { SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { expect, test, vi } from 'vitest';
import { LogStorage } from '../../src/storage/log-storage.js';
import { Reserve } from '../../src/storage/reserve.js';
import { writeNew } from '../../src/storage/side-file.js';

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

/** A disk, and a way to open and close a log on it. */
function withLogs() {
  const disk = new SimulatedDisk();
  const open = async (name: string, reserve?: Reserve): Promise<void> => {
    const components = { files: disk.files, clock: new SimulatedClock(), reserve };
    await (await LogStorage.open({ dir: `/data/${name}`, create: true }, components)).close();
  };
  const reserves = (): string[] =>
    disk
      .paths()
      .filter((path) => path.endsWith('RESERVE'))
      .map((path) => `${path} ${disk.bytesOf(path).length / 1024}`);
  return { disk, open, reserves, shared: () => new Reserve('/data', disk.files, { bytes: 2 ** 21 }) };
}

test("takes the place of a log's own reserve, but only when the disk has space for it", async () => {
  const { disk, open, reserves, shared } = withLogs();
  await open('one');
  disk.capacityBytes = disk.usedBytes + 100_000;
  await open('one', shared());
  expect(reserves()).toContain('/data/one/RESERVE 256');
  disk.capacityBytes += 2 ** 20;
  await open('one', shared());
  expect(reserves()).toEqual(['/data/RESERVE 256']);
  disk.capacityBytes += 2 ** 24;
  await open('one', shared());
  expect(reserves()).toEqual(['/data/RESERVE 2048']);
});

test('gives space on a full disk to logs that exist, and none to new ones', async () => {
  const { disk, open, reserves, shared } = withLogs();
  const reserve = shared();
  await open('one', reserve);
  disk.capacityBytes = disk.usedBytes;
  await expect(open('two', reserve)).rejects.toMatchObject({ code: 'no-space' });
  expect(reserves()).toEqual(['/data/RESERVE 2048']);
  await open('one', reserve);
});

test('is not whole until it has back what it has released', async () => {
  const { disk, open, shared } = withLogs();
  const reserve = shared();
  await open('one', reserve);
  disk.capacityBytes = disk.usedBytes;
  await reserve.spend(() => writeNew(disk.files, '/data/vote', [Buffer.alloc(100)]));
  expect(await reserve.fill()).toBe(false);
  disk.capacityBytes += 100_000;
  expect(await reserve.fill()).toBe(true);
});

test('grows to its whole size when the disk has space again', async () => {
  const { disk, open, reserves, shared } = withLogs();
  const reserve = shared();
  disk.capacityBytes = 2 ** 20;
  await open('one', reserve);
  expect(reserves()).toEqual(['/data/RESERVE 256']);
  disk.capacityBytes = 2 ** 24;
  await reserve.freeBytes(0);
  await reserve.fill();
  expect(reserves()).toEqual(['/data/RESERVE 2048']);
});

test('writes one probe for the logs that ask for space at about the same time', async () => {
  const disk = new SimulatedDisk();
  await disk.files.makeDirectory('/data');
  const reserve = new Reserve('/data', disk.files, { answerMs: 250 });
  let probes = 0;
  disk.onOperation = ({ method, path }) => {
    if (method === 'write' && path.endsWith('.probe')) probes += 1;
  };
  for (const nowMs of [0, 100, 249, 250]) expect(await reserve.hasRoom(1000, nowMs)).toBe(true);
  expect(probes).toBe(2);
});

test('reports a full disk that has no space for the directory of a new log', async () => {
  const { disk, open } = withLogs();
  const full = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  vi.spyOn(disk.files, 'makeDirectory').mockRejectedValue(full);
  await expect(open('new')).rejects.toMatchObject({ code: 'no-space' });
});

test('takes back as much as fits, with few syncs, and then still has space for small entries', async () => {
  const disk = new SimulatedDisk();
  const reserve = new Reserve('/', disk.files);
  const write = (name: string, bytes: number) => () => writeNew(disk.files, name, [Buffer.alloc(bytes)]);
  await reserve.growFor(0, 2 ** 22);
  await reserve.fill();
  disk.capacityBytes = disk.usedBytes;
  const largeBytes = disk.usedBytes - 3_000_000;
  await reserve.spendOnFile(largeBytes + 2_000_000, write('/large', largeBytes));
  let syncs = 0;
  disk.onOperation = ({ method }) => {
    if (method === 'sync') syncs += 1;
  };
  expect(await reserve.fill()).toBe(false);
  expect(disk.bytesOf('/RESERVE').length).toBeGreaterThan(2_900_000);
  expect(syncs).toBeLessThan(12);
  disk.capacityBytes = disk.usedBytes;
  await reserve.spend(write('/entry', 100), reserve.urgentBytes);
});

test('keeps released space from a protected write, even if it cannot become whole', async () => {
  const disk = new SimulatedDisk();
  const reserve = new Reserve('/', disk.files);
  await reserve.fill();
  disk.capacityBytes = disk.usedBytes;
  const write = async (path: string, bytes: number): Promise<void> => {
    await removeIfThere(disk.files, path);
    await writeNew(disk.files, path, [Buffer.alloc(bytes)]);
  };
  await reserve.spend(() => write('/a', 150_000));
  await reserve.spend(() => write('/b', 10_000));
  await disk.files.remove('/a');

  await expect(reserve.protectFrom(() => write('/c', 100_000))).rejects.toMatchObject({ code: 'ENOSPC' });
});
