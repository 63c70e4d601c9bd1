import { encodeBatch, stampBatch } from '@commitlog/record';
import { SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { defaultSettings } from '../../src/logs/log-settings.js';
import { RestoredReplicas } from '../../src/offline/restored-replicas.js';

async function* batches() {
  for (const baseOffset of [0, 1, 2]) {
    const batch = encodeBatch([{ value: Buffer.alloc(100) }]);
    stampBatch(batch, { index: baseOffset + 1, term: 1, baseOffset, appendTime: 0 });
    yield batch;
  }
}

it('gives only a limited number of large logs their own groups', async () => {
  const identity = { clusterId: '0'.repeat(32), storageId: '1'.repeat(32), nodeId: 'a' };
  const directory = { logPath: (id: string) => `/${id}` } as never;
  const components = {
    directory,
    files: new SimulatedDisk().files,
    clock: new SimulatedClock(),
    random: new SeededRandom('groups'),
  };
  const restored = new RestoredReplicas(identity as never, components, { largeBytes: 100, groupsMax: 2 });
  const ids = ['a', 'b', 'c'];
  for (const id of ids) {
    const log = { id, name: id, group: id, settings: defaultSettings, state: 'created', createdMs: 0 } as const;
    expect(await restored.add(log, { batches: batches() })).toMatchObject({ nextOffset: 3 });
  }
  const content = new Map((await restored.finish()).content);
  expect(ids.map((id) => String(content.get(`logs/${id}`)).includes('"carrier"'))).toEqual([false, false, true]);
  await restored.close();
});
