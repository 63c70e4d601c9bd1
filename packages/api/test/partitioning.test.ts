import { expect, test } from 'vitest';
import { partitionOf } from '../src/partitioning.js';

test('selects a partition by the CRC-32 of zlib', () => {
  expect(partitionOf('123456789', { count: 1000, hash: 'crc32' })).toBe(0xcbf4_3926 % 1000);
});

test.each(['', 'k', '\0\x7f', 'k\x80', 'thé', '茶', '🍵', '\ud83c', 'k'.repeat(48), 'k'.repeat(49)])(
  'selects the same partition for the text %j as for its bytes',
  (key) => {
    const partitioning = { count: 2 ** 32, hash: 'crc32' } as const;
    expect(partitionOf(key, partitioning)).toBe(partitionOf(Buffer.from(key), partitioning));
  },
);

test.each([
  ['21', -973_932_308],
  ['foobar', -790_332_482],
  ['a-little-bit-long-string', -985_981_536],
  ['a-little-bit-longer-string', -1_486_304_829],
  ['lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8', -58_897_971],
  ['abc', 479_470_107],
])('hashes "%s" as the Java client of Kafka does', (key, hash) => {
  const partitioning = { count: 1000, hash: 'murmur2' } as const;
  expect(partitionOf(key, partitioning)).toBe((hash & 0x7fff_ffff) % 1000);
  expect(partitionOf(Buffer.from(key), partitioning)).toBe(partitionOf(key, partitioning));
});
