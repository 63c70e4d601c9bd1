import { type Damage, type Log, LogError } from '@commitlog/log';
import type { Entry } from '@commitlog/raft';
import { encodeBatch } from '@commitlog/record';
import { SimulatedDisk } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { Repairs } from '../../src/storage/repairs.js';

test('keeps a batch outside the buffer pool while it waits for the others', async () => {
  const { files } = new SimulatedDisk();
  await files.makeDirectory('/member');
  const damage = { segmentId: 1, firstIndex: 1, lastIndex: 2 } as Damage;
  const read = (): Promise<never> => Promise.reject(new LogError('damaged', 'wrong checksum', { damage }));
  const log = { damage: [damage], start: { index: 0 }, read } as unknown as Log;
  const repairs = await Repairs.open('/member', files, log, []);
  const data = encodeBatch([{ value: Buffer.from('tea') }]);
  await repairs.add([{ index: 1, term: 1, data } as unknown as Entry]);
  expect(repairs.get(1)).toEqual(data);
  expect(repairs.get(1)!.buffer.byteLength).toBe(data.length);
  await repairs.close();
});
