import type { SnapshotMeta } from '@commitlog/raft';
import { SimulatedDisk } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { SnapshotFile } from '../../src/storage/snapshot-file.js';

test.each(['save', 'hold'] as const)('%s keeps a small snapshot outside the buffer pool', async (method) => {
  const { files } = new SimulatedDisk();
  await files.makeDirectory('/member');
  const file = await SnapshotFile.open('/member', files);
  const snapshot = { meta: { index: 1, term: 1 } as SnapshotMeta, data: Buffer.from('state') };
  await file[method](snapshot);
  expect(file.newest).toEqual(snapshot);
  expect(file.newest!.data.buffer.byteLength).toBe(snapshot.data.length);
});
