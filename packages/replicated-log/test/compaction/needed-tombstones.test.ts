import { expect, test } from 'vitest';
import { KeyedLogs } from './keyed-logs.js';

/** A log whose tombstones of `a`, `b` and `c` have their marks. That of `b` hides a value. */
async function withTombstones(tombstoneMs: number, compaction: object) {
  const logs = new KeyedLogs('needed', { compaction });
  const searches: string[] = [];
  logs.policy = { minAgeMs: 0, tombstoneMs };
  logs.tombstoneSearch = async (tombstones) => {
    searches.push([...tombstones.keys()].join(' '));
    return tombstones.has('b') ? [tombstones.get('b')!.offset] : [];
  };
  await logs.startAll();
  await logs.write('a', 'b', 'c', 'd=1');
  await logs.compact();
  return { logs, searches };
}

test.each([
  [1_000_000, ['a b c']],
  [200, ['a b', 'c']],
])('keeps only the tombstones that a search names, with %i bytes for keys', async (keyBytesMax, expected) => {
  const { logs, searches } = await withTombstones(0, { keyBytesMax });
  await logs.write('d=2');
  await logs.compact();
  expect([await logs.served(), searches]).toEqual(['1:b 4:d=2', expected]);
  await logs.finish();
});

test('automatic runs search once within the tombstone age, and otherwise keep tombstones', async () => {
  const { logs, searches } = await withTombstones(600_000, { newBytesMin: 1 });
  await logs.pass(600_000);
  for (const value of ['2', '3', '4']) {
    await logs.write(`d=${value.repeat(1000)}`, `d=${value.repeat(1000)}`, `d=${value}`);
    await logs.pass(60_000);
  }
  expect([await logs.served(), searches]).toEqual(['1:b 12:d=4', ['a b c']]);
  await logs.finish();
});
