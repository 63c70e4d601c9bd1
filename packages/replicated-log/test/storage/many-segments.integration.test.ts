import { type Entry, NoSpaceError } from '@commitlog/raft';
import { stampBatch } from '@commitlog/record';
import { SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { beforeAll, expect, test } from 'vitest';
import { encodeMetadata } from '../../src/entries/control-batches.js';
import { entryOf } from '../../src/entries/entries.js';
import { LogStorage } from '../../src/index.js';
import { encodeState, stateFrom } from '../../src/state/derived-state.js';
import { controlBatchAt, dataEntry } from '../entries.js';

/* A start and a trim write a whole manifest, which must fit into the reserve of a full disk. */

const segmentCount = 1800;
/** A log with 1,000 segments and the smallest reserve, as older releases leave it. */
let older: SimulatedDisk;
/** A log whose manifest is larger than the smallest reserve. */
let large: SimulatedDisk;

function open({ files }: SimulatedDisk, segmentBytes = 2 ** 30): Promise<LogStorage> {
  return LogStorage.open({ dir: '/member', segmentBytes }, { files, clock: new SimulatedClock() });
}

function append(storage: LogStorage, entry: Entry): Promise<void> {
  return storage.write([{ kind: 'persist', entries: [entry], repairs: [] }]);
}

function filled(disk: SimulatedDisk): SimulatedDisk {
  disk.capacityBytes = disk.usedBytes;
  return disk;
}

/** @returns the index at which the log starts afterwards */
async function trim(storage: LogStorage, index: number): Promise<number> {
  const configuration = { voters: ['a@1' as const], learners: [], outgoing: [] };
  const snapshot = { id: 'trim', index, term: 1, configuration, configurationIndex: 0 };
  const data = encodeState(stateFrom(await storage.log.positionAt(index)));
  await storage.write([{ kind: 'save-snapshot', snapshot, data, logStart: index }]);
  return storage.log.start.index;
}

beforeAll(async () => {
  large = new SimulatedDisk();
  const storage = await open(large, 4096);
  for (let index = 1; index <= segmentCount; index += 1) {
    // The reserve grows when Raft asks for space.
    if (index > 1000 && index % 100 === 0) await storage.hasSpace();
    await append(storage, dataEntry(index, 1, '.'.repeat(2100)));
    if (index === 1000) older = large.clone();
  }
}, 300_000);

test('starts and trims on a full disk with a manifest of more than 256 KiB', async () => {
  expect(large.bytesOf('/member/log/MANIFEST').length).toBeGreaterThan(256 * 1024);
  const disk = filled(large.clone());
  const storage = await open(disk);
  filled(disk);
  expect(await trim(storage, 10)).toBe(10);
});

test("stores a new leader's first entry and trims, although the reserve has no space to grow", async () => {
  const disk = filled(older.clone());
  const storage = await open(disk);
  filled(disk);
  await append(storage, entryOf(controlBatchAt('noop', 1001, 1, 1000)));
  expect(await trim(storage, 10)).toBe(10);
});

test('can trim after essential entries have used their part of the reserve', async () => {
  const disk = large.clone();
  const storage = await open(disk);
  filled(disk);
  const changeMetadata = async (): Promise<void> => {
    for (let index = segmentCount + 1; index < segmentCount + 100; index += 1) {
      const batch = encodeMetadata('.'.repeat(30_000));
      stampBatch(batch, { index, term: 1, baseOffset: segmentCount, appendTime: 0 });
      await append(storage, entryOf(batch));
    }
  };
  await expect(changeMetadata()).rejects.toThrow(NoSpaceError);
  expect(await trim(storage, 10)).toBe(10);
});

test('gets back the space that a start has used, if a part of the reserve was missing before', async () => {
  const disk = large.clone();
  const file = await disk.files.open('/member/RESERVE', 'write');
  await file.resize(512 * 1024);
  await file.close();
  await open(filled(disk));
  expect(disk.bytesOf('/member/RESERVE').length).toBe(512 * 1024);
});
