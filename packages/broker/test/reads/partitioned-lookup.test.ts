import { partitionOf } from '@commitlog/api';
import {
  encodeBatch,
  isTombstone,
  localNullHeader,
  nullHeader,
  type RecordInput,
  records,
  stampBatch,
} from '@commitlog/record';
import { expect, it } from 'vitest';
import { PartitionedLookup, type PartitionedLookupComponents } from '../../src/reads/partitioned-lookup.js';
import type { NamedLogs } from '../../src/routing/name-resolver.js';

const key = Buffer.from('ada');
const partitioned = { count: 2, hash: 'crc32' } as const;
const logs = ['people/0', 'people/1'];
const home = logs[partitionOf(key, partitioned)]!;
const other = logs.find((log) => log !== home)!;
const tombstone = { value: Buffer.alloc(0), headers: [{ key: nullHeader }] };

it.each([
  ['replaced', { value: Buffer.from('third') }, 'third'],
  ['deleted', tombstone, undefined],
])('returns no older value of a key that is %s during the lookup', async (_, change, expected) => {
  const lastBatches = new Map<string, Buffer>();
  let appendTime = 0;
  const append = (log: string, record: RecordInput): void => {
    const batch = encodeBatch([{ ...record, key }]);
    appendTime += 1;
    stampBatch(batch, { index: appendTime, term: 1, baseOffset: appendTime, appendTime });
    lastBatches.set(log, batch);
  };
  append(home, { value: Buffer.from('first') });
  append(other, { value: Buffer.from('second') });
  const find = async ([log]: readonly string[]) => {
    // As `table.set` and `delete` do, after the lookup has searched the key's own partition.
    if (log === other) {
      append(home, change);
      append(other, { ...tombstone, headers: [localNullHeader] });
    }
    return { log: log!, batch: lastBatches.get(log!)! };
  };
  const components = { keys: { find }, permissions: { requireAll() {} }, names: { entryOf() {} } };
  const lookup = new PartitionedLookup(
    { logs, partitioned } as unknown as NamedLogs,
    { key },
    components as unknown as PartitionedLookupComponents,
  );
  const [record] = records((await lookup.run())!.batch);
  expect(isTombstone(record!) ? undefined : `${record!.value}`).toBe(expected);
});
