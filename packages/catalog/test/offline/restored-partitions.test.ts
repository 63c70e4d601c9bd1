import { expect, test } from 'vitest';
import { defaultSettings as settings } from '../../src/logs/log-settings.js';
import { RestoredPartitions } from '../../src/offline/restored-partitions.js';

test.each([
  [100, []],
  [50, [expect.stringContaining('"orders/0" lacks the offsets 50 to 99')]],
])('warns only if a copy up to offset %i ends before its keys moved', (nextOffset, warnings) => {
  const partitions = new RestoredPartitions();
  const common = { id: 'a', settings, createdMs: 0 };
  const log = { ...common, name: 'orders', count: 2, earlierCounts: [1], hash: 'crc32' } as const;
  partitions.add(log, { name: 'orders/0', generationEnds: [100], nextOffset });
  const entries = ['orders/0', 'orders/1'].map((name) =>
    partitions.placed({ log: { ...common, name, group: name, state: 'active' }, replicas: [] }),
  );
  expect(partitions.warnings(entries)).toEqual(warnings);
  expect(entries[0]!.log.partition?.generationEnds).toEqual([nextOffset]);
});
