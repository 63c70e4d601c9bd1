import { setImmediate } from 'node:timers/promises';
import { type MemberSet, NoSpaceError, type StorageOperation } from '@commitlog/raft';
import { removeIfThere } from '@commitlog/runtime';
import { SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { expect, test, vi } from 'vitest';
import { decodeState, LogStorage, Reserve, storedCopy } from '../../src/index.js';
import { SideFile, writeNew } from '../../src/storage/side-file.js';
import { dataEntry } from '../entries.js';
import { batchOf, Logs } from '../logs.js';

/* Trims on a full disk, with a snapshot that is larger than the usual reserve of 256 KiB. */

const founders: MemberSet = { voters: ['a@1'], learners: [] };
const producers = 2000;
const nameOf = (id: number): string => `${id}`.padEnd(250, '.');

function open({ files }: SimulatedDisk, reserve?: Reserve, dir = '/member'): Promise<LogStorage> {
  return LogStorage.open({ dir, founders, segmentBytes: 2 ** 20 }, { files, clock: new SimulatedClock(), reserve });
}

/** Entries 2 to 4 have a segment each. Only that of entry 3 is larger than the snapshot. */
async function withProducers(disk: SimulatedDisk, reserve?: Reserve, dir?: string): Promise<LogStorage> {
  const storage = await open(disk, reserve, dir);
  for (const entry of [2, 3, 4].map((index) => dataEntry(index, 1, 'x'.repeat(index === 3 ? 700_000 : 1), index - 2))) {
    await storage.write([{ kind: 'persist', entries: [entry], repairs: [] }]);
    storage.state.apply(Buffer.from(entry.data));
    await storage.log.seal();
  }
  for (let id = 1; id <= producers; id += 1) {
    storage.state.producers.opened({ id, epoch: 0, subject: '', name: nameOf(id) }, 1);
  }
  return storage;
}

async function trimOf(
  { state, log }: LogStorage,
  index: number,
): Promise<Extract<StorageOperation, { kind: 'save-snapshot' }>> {
  state.trimmed(await log.positionAt(index));
  const configuration = { ...founders, outgoing: [] };
  const snapshot = { id: `s${index}`, index, term: 1, configuration, configurationIndex: 1 };
  return { kind: 'save-snapshot', snapshot, data: state.encode(), logStart: index };
}

/** Trims through entry 3. Returns what a start finds after a power cut at each point of that. */
async function outcomesOf(disk: SimulatedDisk, storage: LogStorage): Promise<string[]> {
  const crashed: SimulatedDisk[] = [];
  const trim = await trimOf(storage, 3);
  disk.onOperation = () => void crashed.push(disk.crash('lost', new SeededRandom('trim')));
  await storage.write([trim]);
  const found = new Set<string>();
  for (const each of [...crashed, disk.clone()]) {
    each.capacityBytes = Number.POSITIVE_INFINITY;
    const { log, state } = await open(each);
    found.add(log.start.index === 0 ? 'all entries' : `${state.producers.size} producers`);
  }
  return [...found];
}

test('a power cut at any point of a trim leaves the entries, or their producers', async () => {
  const disk = new SimulatedDisk();
  const storage = await withProducers(disk);
  await storage.hasSpace();
  disk.capacityBytes = disk.usedBytes;
  expect(await outcomesOf(disk, storage)).toEqual(['all entries', `${producers} producers`]);
});

test('keeps the entries and the reserve until the snapshot fits', async () => {
  const disk = new SimulatedDisk();
  const storage = await withProducers(disk);
  disk.capacityBytes = disk.usedBytes;
  const trim = await trimOf(storage, 3);
  await expect(storage.write([trim])).rejects.toThrow(NoSpaceError);
  expect([storage.log.start.index, disk.bytesOf('/member/RESERVE').length]).toEqual([0, 256 * 1024]);
  disk.capacityBytes += 2 ** 20;
  await storage.write([trim]);
  expect(storage.log.start.index).toBe(3);
});

test.each([
  ['all of the reserve', false, 256],
  ['enough of the reserve for a start, under a quota', true, 64],
])('a snapshot that cannot fit always leaves %s', async (_name, isQuota, leftKiB) => {
  const disk = new SimulatedDisk();
  const storage = await withProducers(disk);
  disk.capacityBytes = disk.usedBytes;
  if (isQuota) vi.spyOn(disk.files, 'freeBytes').mockResolvedValue(2 ** 40);
  const sizes: number[] = [];
  disk.onOperation = () => void sizes.push(disk.bytesOf('/member/RESERVE').length);
  await expect(storage.write([await trimOf(storage, 3)])).rejects.toThrow(NoSpaceError);
  expect(Math.min(...sizes)).toBe(leftKiB * 1024);
});

test('trims first if the snapshot does not fit, and the previous one has the producers', async () => {
  const disk = new SimulatedDisk();
  const storage = await withProducers(disk);
  await storage.write([await trimOf(storage, 2)]);
  disk.capacityBytes = disk.usedBytes;
  expect(await outcomesOf(disk, storage)).toEqual([`${producers} producers`]);
  expect((await open(disk.clone())).snapshot?.meta.id).toBe('s3');
});

function addArchive({ state }: LogStorage): void {
  state.resume({ ...decodeState(state.encode()), archive: { firstOffset: state.firstOffset, objects: [] } });
}

test('never trims an archived log first, because only the new snapshot names its objects', async () => {
  const disk = new SimulatedDisk();
  const storage = await withProducers(disk);
  await storage.write([await trimOf(storage, 2)]);
  addArchive(storage);
  disk.capacityBytes = disk.usedBytes;
  await expect(storage.write([await trimOf(storage, 3)])).rejects.toThrow(NoSpaceError);
  expect(storage.log.start.index).toBe(2);
});

test('an archived log starts after a power cut at any point of its first trim', async () => {
  const disk = new SimulatedDisk();
  const storage = await withProducers(disk);
  addArchive(storage);
  await storage.hasSpace();
  disk.capacityBytes = disk.usedBytes;
  expect(await outcomesOf(disk, storage)).toEqual(['all entries', `${producers} producers`]);
  expect(disk.paths()).toContain('/member/ARCHIVED');
});

/** There is a checkpoint after entry 5, and the disk is full. */
async function withCheckpoint(disk: SimulatedDisk, { isCommitted }: { isCommitted: boolean }): Promise<LogStorage> {
  const storage = await withProducers(disk);
  const entries = [5, 6].map((index) => dataEntry(index, 1, 'x'.repeat(700_000), index - 2));
  await storage.write([{ kind: 'persist', entries, repairs: [] }]);
  if (isCommitted) for (const { data } of entries) storage.state.apply(Buffer.from(data));
  disk.capacityBytes = disk.usedBytes;
  return storage;
}

test('trims first if the snapshot does not fit, and a checkpoint has the producers', async () => {
  const disk = new SimulatedDisk();
  const storage = await withCheckpoint(disk, { isCommitted: true });
  expect(await outcomesOf(disk, storage)).toEqual(['all entries', `${producers} producers`]);
});

test('does not rely on a checkpoint that a truncation may remove', async () => {
  const disk = new SimulatedDisk();
  const storage = await withCheckpoint(disk, { isCommitted: false });
  await expect(outcomesOf(disk, storage)).rejects.toThrow(NoSpaceError);
});

test('a restore finds the state in the previous snapshot, although a checkpoint lacks it', async () => {
  const disk = new SimulatedDisk();
  const storage = await withCheckpoint(disk, { isCommitted: false });
  disk.capacityBytes = Number.POSITIVE_INFINITY;
  storage.state.apply(Buffer.from(dataEntry(5, 1, 'x'.repeat(700_000), 3).data));
  await storage.write([await trimOf(storage, 2)]);
  await storage.log.trimBefore(6);
  await storage.close();
  const copy = await storedCopy({ dir: '/member' }, { files: disk.files, clock: new SimulatedClock() });
  expect(copy).not.toHaveProperty('isStateLost');
});

test('trims that free too little leave a shared reserve to those that free more', async () => {
  const disk = new SimulatedDisk();
  const reserve = new Reserve('/', disk.files);
  const storages: LogStorage[] = [];
  for (const dir of ['/a', '/b', '/c', '/d']) storages.push(await withProducers(disk, reserve, dir));
  await storages[0]!.hasSpace();
  disk.capacityBytes = disk.usedBytes;
  for (const storage of storages) await expect(storage.write([await trimOf(storage, 2)])).rejects.toThrow(NoSpaceError);
  for (const storage of storages) {
    await storage.write([await trimOf(storage, 3)]);
    // Another program takes what is free.
    disk.capacityBytes = disk.usedBytes;
  }
  expect([storages.map(({ log }) => log.start.index), reserve.isWhole]).toEqual([[3, 3, 3, 3], true]);
});

test('a trim that frees too little does not take what the reserve has released for another', async () => {
  const disk = new SimulatedDisk();
  const reserve = new Reserve('/', disk.files);
  const storage = await withProducers(disk, reserve);
  await storage.hasSpace();
  disk.capacityBytes = disk.usedBytes;
  const trim = await trimOf(storage, 2);
  let trimming: Promise<unknown> | undefined;
  await reserve.spendOnFile(trim.data.length, async () => {
    if (!reserve.isWhole) {
      trimming ??= storage.write([trim]).catch((error: unknown) => error);
      // A simulated disk finishes all that it can within one turn of the event loop.
      await setImmediate();
    }
    await new SideFile('/', 'OTHER', disk.files).save(Buffer.from(trim.data));
  });
  expect(await trimming).toBeInstanceOf(NoSpaceError);
});

test('a start on a full disk keeps the shared reserve for a log that opens later', async () => {
  const disk = new SimulatedDisk();
  await (await open(disk, new Reserve('/', disk.files), '/other')).close();
  const storage = await withProducers(disk, new Reserve('/', disk.files));
  await storage.hasSpace();
  await storage.close();
  const grownBytes = disk.bytesOf('/RESERVE').length;
  expect(grownBytes).toBeGreaterThan(storage.state.encode().length);
  disk.capacityBytes = disk.usedBytes + 100_000;
  await (await open(disk, new Reserve('/', disk.files), '/other')).close();
  expect(disk.bytesOf('/RESERVE').length).toBe(grownBytes);
  disk.capacityBytes = Number.POSITIVE_INFINITY;
  await open(disk, new Reserve('/', disk.files), '/other');
  expect(disk.bytesOf('/RESERVE').length).toBe(256 * 1024);
});

test('a group keeps its producers through trims that free nothing, and restarts', async () => {
  const logs = await new Logs('large snapshot', { segmentBytes: 2 ** 24 }).startAll();
  const first = await logs.leading();
  const opening = Array.from({ length: producers }, (_, id) => first.openProducer({ name: nameOf(id) }));
  const [producer] = await logs.settled(Promise.all(opening));
  const batchAt = (sequence: number): Buffer => batchOf(['.'.repeat(200_000)], producer, sequence);
  for (let at = 0; at < 10; at += 1) await logs.settled(first.append(batchAt(at)));
  await logs.pass(1500);
  for (const disk of logs.disks) disk.capacityBytes = disk.usedBytes;
  for (const before of [1, 2, 3, 10]) {
    await logs.pass(3000);
    await logs.settled((await logs.leading()).trim(before));
    await logs.pass(1000);
    for (const at of [0, 1, 2]) {
      const { capacityBytes } = logs.disks[at]!;
      await logs.cutPower(at);
      logs.disks[at]!.capacityBytes = capacityBytes;
    }
    await logs.startAll();
  }
  await logs.pass(3000);
  for (const at of [9, 10]) {
    expect(await logs.settled((await logs.leading()).append(batchAt(at)))).toMatchObject({ baseOffset: at });
  }
  for (const failure of logs.failures) expect(failure).toMatchObject({ kind: 'snapshot-failed' });
  await logs.stop();
});

test('repeats a snapshot that did not fit with the next check, not with each append', async () => {
  const logs = await new Logs('repeated snapshot', {
    segmentBytes: 2 ** 24,
    retention: { checkMs: 20_000 },
  }).startAll();
  const leader = await logs.leading();
  const opening = Array.from({ length: 2 * producers }, (_, id) => leader.openProducer({ name: nameOf(id) }));
  await logs.settled(Promise.all(opening));
  const append = () => logs.settled(leader.append(batchOf(['tea'])));
  for (let at = 0; at < 2; at += 1) await append();
  await logs.pass(1500);
  for (const disk of logs.disks) disk.capacityBytes = disk.usedBytes + 800_000;
  await logs.settled(leader.trim(1));
  for (let at = 0; at < 10; at += 1) await append();
  expect(logs.failures).toMatchObject(logs.logs.map(() => ({ kind: 'snapshot-failed' })));
  for (const disk of logs.disks) disk.capacityBytes = Number.POSITIVE_INFINITY;
  await logs.until('the snapshot is stored', () => logs.disks[0]!.paths().includes('/member/SNAPSHOT'));
  await logs.stop();
});

test('an installation whose space is taken gives up after few attempts, and keeps the reserve', async () => {
  const { snapshot, data } = await trimOf(await withProducers(new SimulatedDisk()), 3);
  const disk = new SimulatedDisk();
  const storage = await open(disk);
  const { usedBytes } = disk;
  await storage.write([{ kind: 'stage-chunk', snapshot, offset: 0, data }]);
  disk.capacityBytes = usedBytes;
  let attempts = 0;
  disk.onOperation = ({ method, path }) => {
    if (method === 'write' && path === '/member/SNAPSHOT.new') attempts += 1;
  };
  const installing = storage.write([{ kind: 'persist', install: snapshot, entries: [], repairs: [] }]);
  await expect(installing).rejects.toThrow(NoSpaceError);
  expect(disk.bytesOf('/member/RESERVE').length).toBe(256 * 1024);
  expect(attempts).toBeLessThan(6);
});

test.each([false, true])('a start frees the space of an interrupted snapshot; no other space: %s', async (isFull) => {
  const disk = new SimulatedDisk();
  await (await open(disk)).close();
  await writeNew(disk.files, '/member/SNAPSHOT.new', [Buffer.alloc(200_000)]);
  if (isFull) {
    await removeIfThere(disk.files, '/member/RESERVE');
    await writeNew(disk.files, '/member/RESERVE', []);
    disk.capacityBytes = disk.usedBytes;
  }
  await open(disk);
  expect(disk.paths()).not.toContain('/member/SNAPSHOT.new');
});
