import { expect, it } from 'vitest';
import { ArchiveBucket } from '../../src/objects/archive-bucket.js';
import { Downloads } from '../../src/objects/downloads.js';
import { ObjectKeys } from '../../src/objects/object-format.js';
import { batchAt, blockBytes, TestArchive } from './test-archive.js';

it.each([
  ['a small block', [10], false],
  ['a large block', [blockBytes], false],
  ['blocks that share a request', [blockBytes, blockBytes, 10], true],
])('caches %s without any other memory', async (_, sizes, isPrefetched) => {
  const archive = new TestArchive();
  const stored = await archive.store(sizes.map((valueBytes, offset) => batchAt(offset, { valueBytes })));
  const object = new ObjectKeys('cluster', 'log').locate(stored);
  const { clock, random } = archive;
  const downloads = new Downloads(
    2 ** 24,
    new ArchiveBucket({}, { clock, random, bucket: async () => archive.bucket }),
  );
  const open = await archive.settled(downloads.open(object, undefined));
  expect(isPrefetched && downloads.prefetch(object, { at: 0, bytes: object.bytes })).toBe(isPrefetched);

  const { blocks } = open.reader;
  expect(blocks).toHaveLength(sizes.length);
  for (const [offset, block] of blocks.entries()) {
    const cached = await archive.settled(downloads.batchesOf(open, block, undefined));
    expect(cached.equals(batchAt(offset, { valueBytes: sizes[offset]! }))).toBe(true);
    expect(cached.buffer.byteLength).toBe(block.bytes);
  }
});
