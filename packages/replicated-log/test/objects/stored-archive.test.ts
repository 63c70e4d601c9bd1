import { SimulatedBucket } from '@commitlog/bucket/simulated';
import { baseOffsetOf, stampBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { archivedBatches, NodeArchive } from '../../src/index.js';
import { ObjectKeys } from '../../src/objects/object-format.js';
import { batchOf, Logs } from '../logs.js';

it('reads through indexes, reports each gap, and ignores trimmed objects', async () => {
  const { clock, random } = new Logs('stored-archive');
  const bucket = new SimulatedBucket({}, { clock, random });
  const log = new NodeArchive({}, { clock, random, bucket: async () => bucket }).objectsOf('cluster', 'log');
  const { signal } = new AbortController();
  const data = await Promise.all(
    Array.from({ length: 7 }, (_, baseOffset) => {
      const batch = batchOf(['tea']);
      stampBatch(batch, { baseOffset, index: baseOffset + 1, term: 1, appendTime: 1 });
      return log.store(async (add) => void add(batch), signal);
    }),
  );
  const indexes = await Promise.all([0, 2, 4].map((at) => log.storeIndex(data.slice(at, at + 2), signal)));
  const objects = [await log.storeIndex(indexes.slice(0, 2), signal), indexes[2]!, data[6]!];
  const deleted = [data[0]!, indexes[1]!, data[4]!].map((object) => new ObjectKeys('cluster', 'log').keyOf(object));
  for (const key of deleted) bucket.objects.delete(key);

  const found: (number | string)[] = [];
  const archive = { clusterId: 'cluster', logId: 'log', firstOffset: 1, objects };
  for await (const batch of archivedBatches(bucket, archive, { signal, onDamage: ({ url }) => found.push(url) })) {
    found.push(baseOffsetOf(batch));
  }
  expect(found).toEqual([1, `${bucket.url}/${deleted[1]}`, `${bucket.url}/${deleted[2]}`, 5, 6]);
});
