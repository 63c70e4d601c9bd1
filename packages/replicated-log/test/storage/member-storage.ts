import type { Entry, MemberSet, SnapshotMeta, StorageOperation } from '@commitlog/raft';
import { batches, indexOf } from '@commitlog/record';
import { SimulatedClock, type SimulatedDisk } from '@commitlog/simulation';
import { LogStorage, type LogStorageSettings } from '../../src/index.js';
import { dataEntry } from '../entries.js';

export const founders: MemberSet = { voters: ['a@1', 'b@1', 'c@1'], learners: [] };

export function open(disk: SimulatedDisk, settings: Partial<LogStorageSettings> = {}): Promise<LogStorage> {
  const { files } = disk;
  return LogStorage.open({ dir: '/member', segmentBytes: 4096, ...settings }, { files, clock: new SimulatedClock() });
}

export function persist(given: Partial<Extract<StorageOperation, { kind: 'persist' }>>): StorageOperation {
  return { kind: 'persist', entries: [], repairs: [], ...given };
}

/** Of about 1 KiB: three fill a segment. */
export function big(index: number, term = 1): Entry {
  return dataEntry(index, term, `${index} `.padEnd(1000, '.'));
}

export function meta(index: number, term: number): SnapshotMeta {
  const configuration = { ...founders, outgoing: [] };
  return { id: `s${index}`, index, term, configuration, configurationIndex: 0 };
}

/** Inverts a bit of a batch in its segment. */
export function rot(disk: SimulatedDisk, { data }: Entry, at: number): void {
  for (const path of disk.paths().filter((each) => each.endsWith('.log'))) {
    const found = Buffer.from(disk.bytesOf(path)).indexOf(data);
    if (found >= 0) disk.flipBit(path, (found + at) * 8);
  }
}

export async function indexesOf(storage: LogStorage): Promise<number[]> {
  const found: number[] = [];
  for await (const { bytes } of storage.log.slices({ from: 'start' })) {
    for (const batch of batches(bytes)) found.push(indexOf(batch));
  }
  return found;
}
