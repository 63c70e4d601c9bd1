import type { StorageOperation } from '@commitlog/raft';
import { stampBatch } from '@commitlog/record';
import { type DiskImage, SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { applyBatch, encodeCommand, encodeCommands } from '../src/command-batch.js';
import { KvStorage, readStoredKeys } from '../src/index.js';
import { KvState } from '../src/state/kv-state.js';
import { encodeSnapshot } from '../src/state/snapshot-codec.js';
import { fileWith } from './storage/plain-storage.js';

const clock = new SimulatedClock();
const persist = { kind: 'persist', entries: [], repairs: [] } as const;

/** An entry that puts a key. It has two records. */
function putting(key: string, index: number, term: number) {
  const command = encodeCommand({ kind: 'transact', transaction: { do: [{ kind: 'put', key, value: Buffer.of(1) }] } });
  const data = encodeCommands([command], { stateBytesMax: 2 ** 20, batchBytesMax: 2 ** 20 });
  stampBatch(data, { index, term, baseOffset: 2 * (index - 1), appendTime: 1 });
  return { type: 'data', index, term, data } as const;
}

/** Installs a snapshot of entry 2 of term 2, which replaces the entries from 2 on. */
async function installation(): Promise<readonly StorageOperation[]> {
  const state = new KvState({ historyMs: 1, historyBytesMax: 1 });
  for (const { data } of [putting('first', 1, 1), putting('new', 2, 2)]) applyBatch(state, data);
  const encoded = Buffer.concat(Array.from(encodeSnapshot(state.copy()), (block) => Buffer.from(block)));
  const data = await fileWith({ index: 2, term: 2, nextOffset: 4, appendTime: 1 }, encoded);
  const configuration = { voters: ['a@1', 'b@1', 'c@1'] as const, outgoing: [], learners: [] };
  const snapshot = { id: 'snapshot', index: 2, term: 2, configuration, configurationIndex: 0 };
  return [
    { kind: 'stage-chunk', snapshot, offset: 0, data },
    { ...persist, install: snapshot, truncateFrom: 2 },
  ];
}

test('never applies replaced entries to a snapshot whose installation was interrupted', async () => {
  const disk = new SimulatedDisk();
  const storage = await KvStorage.open({ dir: '/member', segmentBytes: 4096 }, { files: disk.files, clock });
  await storage.write([{ ...persist, entries: ['first', 'old 2', 'old 3'].map((key, at) => putting(key, at + 1, 1)) }]);
  const images: DiskImage[] = [];
  disk.onOperation = () => void images.push(disk.image());
  await storage.write(await installation());
  await storage.close();
  const found = new Set<string>();
  for (const image of images) {
    const { files } = new SimulatedDisk({}, image).crash('lost', new SeededRandom('crash'));
    const keys = await readStoredKeys({ dir: '/member', cluster: '0'.repeat(32) }, { files, clock });
    found.add(keys.map(({ key }) => key).join(', '));
  }
  expect([...found]).toEqual(['first, old 2, old 3', 'first, new']);
});
