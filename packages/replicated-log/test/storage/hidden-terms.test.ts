import { type SnapshotMeta, type StorageOperation, UnreadableError } from '@commitlog/raft';
import { SimulatedDisk } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import type { LogStorage } from '../../src/index.js';
import { encodeState, stateFrom } from '../../src/state/derived-state.js';
import { big, indexesOf, meta, open, persist, rot } from './member-storage.js';

/** Entries 1 to 9. Term 2 begins with entry 5, in the middle of the second segment. */
const entries = Array.from({ length: 9 }, (_, at) => big(at + 1, at + 1 < 5 ? 1 : 2));

/** Damages the headers of entries 4 and 5, so that the log does not show which one began term 2. */
function hideTerms(disk: SimulatedDisk): void {
  for (const entry of entries.slice(3, 5)) rot(disk, entry, 20);
}

function snapshotAt(index: number, term: number): { readonly snapshot: SnapshotMeta; readonly data: Buffer } {
  const data = encodeState(stateFrom({ index, term, nextOffset: index, appendTime: 0 }));
  return { snapshot: meta(index, term), data };
}

function installed(index: number, term: number, truncateFrom?: number): StorageOperation[] {
  const { snapshot, data } = snapshotAt(index, term);
  const cut = truncateFrom === undefined ? {} : { truncateFrom };
  return [{ kind: 'stage-chunk', snapshot, offset: 0, data }, persist({ install: snapshot, ...cut })];
}

/** A running member whose disk has just lost the terms of entries 4 and 5. */
async function damaged(): Promise<{ readonly disk: SimulatedDisk; readonly storage: LogStorage }> {
  const disk = new SimulatedDisk();
  const storage = await open(disk);
  await storage.write([persist({ entries })]);
  hideTerms(disk);
  return { disk, storage };
}

test('installs a snapshot over damage that hides the terms, and keeps later entries', async () => {
  const { disk, storage } = await damaged();
  await storage.write(installed(5, 2));
  expect(await indexesOf(storage)).toEqual([6, 7, 8, 9]);
  await storage.close();
  expect(await (await open(disk)).load()).toMatchObject({ start: { index: 5, term: 2 }, lastIndex: 9, unreadable: [] });
});

test('installs a snapshot that ends within such damage, and fetches the rest', async () => {
  const { disk, storage } = await damaged();
  await storage.write(installed(4, 1));
  await expect(storage.read(5, 5, 1)).rejects.toThrow(UnreadableError);
  await storage.write([persist({ repairs: [entries[4]!] })]);
  await storage.close();
  expect(await indexesOf(await open(disk))).toEqual([5, 6, 7, 8, 9]);
});

test('replaces a log that conflicts with a snapshot although damage hides the terms', async () => {
  const { disk, storage } = await damaged();
  await storage.write(installed(5, 3, 6));
  expect(await storage.load()).toMatchObject({ start: { index: 5, term: 3 }, lastIndex: 5, unreadable: [] });
  await storage.write([persist({ entries: [big(6, 3)] })]);
  await storage.close();
  expect(await indexesOf(await open(disk))).toEqual([6]);
});

test('starts after its snapshot if damage hides the terms before it', async () => {
  const { disk, storage } = await damaged();
  const { snapshot, data } = snapshotAt(5, 2);
  await storage.write([{ kind: 'save-snapshot', snapshot, data, logStart: 0 }]);
  await storage.close();
  const again = await open(disk);
  expect(await again.load()).toMatchObject({ snapshot, start: { index: 5, term: 2 }, lastIndex: 9, unreadable: [] });
  expect(await indexesOf(again)).toEqual([6, 7, 8, 9]);
});

test('truncates everything after a snapshot whose last entry is damaged', async () => {
  const { disk, storage } = await damaged();
  await storage.write(installed(5, 2));
  await storage.write([persist({ truncateFrom: 6, entries: [big(6, 3)] })]);
  await storage.close();
  const again = await open(disk);
  expect(await again.load()).toMatchObject({ start: { index: 5, term: 2 }, terms: [{ first: 6, term: 3 }] });
  expect(await indexesOf(again)).toEqual([6]);
});

test('truncates after a damaged entry that the same operation repairs', async () => {
  const { disk, storage } = await damaged();
  await storage.write([persist({ truncateFrom: 6, repairs: entries.slice(3, 5), entries: [big(6, 3)] })]);
  await storage.close();
  expect(await indexesOf(await open(disk))).toEqual([1, 2, 3, 4, 5, 6]);
});
