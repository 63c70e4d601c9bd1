import { expect, it } from 'vitest';
import { homesOf, laterPlacesOf, type PartitionLayout, partitioningOf } from '../src/index.js';

/** Each partition has got 10 records in each generation since it exists. */
function layoutOf(counts: readonly number[]): PartitionLayout {
  const endsOf = (index: number): number[] =>
    counts.slice(1).map((_, at) => 10 * counts.slice(0, at + 1).filter((count) => index < count).length);
  const generationEnds = Array.from({ length: counts.at(-1)! }, (_, index) => endsOf(index));
  return { partitioning: partitioningOf(counts, 'crc32'), generationEnds };
}

it.each([
  { counts: [1, 2, 4], homes: '0,0,0', partition: 0, offset: 5, later: '' },
  { counts: [1, 2, 4], homes: '0,1,3', partition: 0, offset: 5, later: '1:0,3:0' },
  { counts: [1, 2, 4], homes: '0,1,3', partition: 3, offset: 0, later: '' },
  { counts: [1, 2], homes: '0,1', partition: 0, offset: 15, later: '' },
  { counts: [1, 2, 3], homes: '0,1,0', partition: 1, offset: 5, later: '0:20' },
  { counts: [1, 2, 3], homes: '0,1,0', partition: 0, offset: 20, later: '' },
])('a key in $homes continues after $partition:$offset at $later', ({ counts, homes, later, ...record }) => {
  const layout = layoutOf(counts);
  const keys = Array.from({ length: 100 }, (_, at) => Buffer.from(`${at}`));
  const key = keys.find((each) => homesOf(each, layout.partitioning).join() === homes)!;
  const places = laterPlacesOf(key, record, layout).map(({ partition, offset }) => `${partition}:${offset}`);
  expect(places.join()).toBe(later);
});

it('a key does not continue in a partition whose earlier records may not have ended', () => {
  const layout = { ...layoutOf([2, 3]), generationEnds: [[], [], [0]] };
  const keys = Array.from({ length: 100 }, (_, at) => Buffer.from(`${at}`));
  const key = keys.find((each) => homesOf(each, layout.partitioning).join() === '1,0')!;
  expect(laterPlacesOf(key, { partition: 1, offset: 5 }, layout)).toEqual([]);
});
