import { partitionOf } from '@commitlog/api';
import { encodeBatch, type RecordInput } from '@commitlog/record';
import { expect, it, vi } from 'vitest';
import { Admission } from '../../src/requests/admission.js';

const partition = { of: 'orders', index: 0, count: 4, earlierCounts: [2], hash: 'murmur2' } as const;
const keys = Array.from({ length: 50 }, (_, at) => Buffer.from(`${at}`));
const value = Buffer.alloc(0);
const recordFor = (home: number) => ({ key: keys.find((key) => partitionOf(key, partition) === home)!, value });

/** The leader of `orders/0`, which gets batches from Kafka's clients. */
function leader() {
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs };
  const warn = vi.fn<() => void>();
  const admission = new Admission({ clock, logger: { warn }, uses: { use() {} } } as never);
  const log = { id: 'p0', name: 'orders/0', settings: {}, partition };
  const admit = (batch: Buffer) => admission.admit({ log } as never, batch, { allowsMovedKeys: true });
  const append = (producerId: number, ...records: RecordInput[]) => admit(encodeBatch(records, { producerId }));
  return { clock, warn, admit, append };
}

it('names the setting for a key in a wrong partition, once an hour, next to a busy producer', () => {
  const { clock, warn, append } = leader();
  for (let at = 0; at < 300; at += 1) append(1, recordFor(0));
  for (const producer of [2, 3]) append(producer, recordFor(0), recordFor(1));
  expect(warn.mock.calls).toEqual([
    [{ log: 'orders', partition: 0, hash: 'murmur2' }, expect.stringContaining('partitioner=murmur2_random')],
  ]);
  clock.nowMs = 3_600_000;
  append(2, recordFor(1));
  expect(warn).toHaveBeenCalledTimes(2);
});

it('ignores moved keys, tombstones, records without a key, and damaged batches', () => {
  const { warn, admit, append } = leader();
  append(1, recordFor(2), { ...recordFor(1), headers: [{ key: 'commitlog-null' }] }, { value });
  for (const length of [0, 3, 200]) admit(Buffer.alloc(length));
  expect(warn).not.toHaveBeenCalled();
});

it('samples at most 200 batches in 10 seconds', () => {
  const { clock, warn, append } = leader();
  for (let producer = 1; producer <= 200; producer += 1) append(producer, recordFor(0));
  append(201, recordFor(1));
  expect(warn).not.toHaveBeenCalled();
  clock.nowMs = 10_000;
  append(201, recordFor(1));
  expect(warn).toHaveBeenCalledOnce();
});
