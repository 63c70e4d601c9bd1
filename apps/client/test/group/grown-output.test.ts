import { partitionOf } from '@commitlog/api/client';
import { expect, test } from 'vitest';
import { keylessPartitionOf } from '../../src/group/results/written-results.js';
import type { OutputLogs } from '../../src/group/world.js';
import { text } from '../../src/index.js';
import { ModelWorld } from './model.js';

/** Key number `n` belongs to the partition `n % count`. */
const keys = [0, 1, 2, 3, 4, 5].map((at) =>
  Array.from({ length: 99 }, (_, each) => `${each}`).find(
    (key) => partitionOf(key, { count: 12, hash: 'crc32' }) === at,
  ),
);

class World extends ModelWorld {
  #earlierCounts: number[] | undefined;
  #epoch = 0;

  override async findOutput(log: string): Promise<OutputLogs> {
    return { ...(await super.findOutput(log)), earlierCounts: this.#earlierCounts };
  }

  /**
   * A new owner writes the record `a03` as `a0` and `a3`, with these keys. `-` is no key. An
   * earlier SDK knows only the last count.
   *
   * @returns the results in each partition
   */
  async own(counts: number[], stalled: number[] = [], assigned: object = { losses: 1 }): Promise<string[]> {
    this.#earlierCounts = counts.length > 1 ? counts.slice(0, -1) : undefined;
    this.partitioned.set('out', counts.at(-1)!);
    this.stalled.clear();
    for (const at of stalled) this.stalled.add(`out/${at}`);
    this.#epoch += 1;
    this.assign('in', { epoch: this.#epoch });
    Object.assign(this.assigned[0]!, assigned);
    const consumer = this.consumer({ logs: 'in', on: { error() {} } });
    const ended = consumer.transform({ to: 'out', codec: text() }, ({ value }) =>
      Array.from(value.slice(1), (at) => ({ value: value[0] + at, key: keys[Number(at)] })),
    );
    await this.pass(1000);
    await Promise.all([consumer.close(), this.pass(5000), ended]);
    return Array.from({ length: counts.at(-1)! }, (_, at) => this.valuesOf(`out/${at}`).join(' '));
  }
}

test('a partition remembers its results at the former count after another write', async () => {
  const world = new World();
  world.put('in', 'a1234');
  expect(await world.own([2], [1])).toEqual(['a2 a4', '']);
  expect(await world.own([2, 3], [1])).toEqual(['a2 a4 a3', '', '']);
  expect(await world.own([2, 3])).toEqual(['a2 a4 a3', 'a1', '']);
});

test.each([
  ['before the growth', 2, [1], ['a0 b0 b2 c0 c2', '', '', 'c3']],
  ['after the growth', 4, [2], ['a0 b0 c0', '', 'b2 c2', 'c3']],
  ['after the growth, and reached no new partition', 4, [2, 3], ['a0 b0 c0', '', 'b2 c2', 'c3']],
])('completes the step of an earlier SDK that started %s', async (_, count, stalled, results) => {
  const world = new World();
  world.put('in', 'a0', 'b02', 'c023');
  expect((await world.own([count], stalled, {}))[0]).toBe(results[0]);
  expect(await world.own([2, 4])).toEqual(results);
});

test('leaves out the restored results of each count', async () => {
  const world = new World();
  world.put('in', 'a02', 'b02', 'c02');
  const shares = [
    { partition: 0, nextOffset: 1n },
    { partition: 0, count: 4, nextOffset: 2n },
  ];
  const restoredResults = { nextOffsets: [2n], grown: { shares } };
  expect(await world.own([2, 4], [], { restoredResults })).toEqual(['c0', '', 'b2 c2', '']);
});

test.each([0, 1])('writes results without a key once if partition %i stalls before a growth', async (stalled) => {
  const world = new World();
  world.put('in', 'a-01');
  await world.own([2], [stalled]);
  world.put('in', 'b-');
  const results = await world.own([2, 6]);
  expect(results.join(' ').match(/\S+/g)!.sort()).toEqual(['a-', 'a0', 'a1', 'b-']);
  expect(results[partitionOf('in', { count: 2, hash: 'crc32' })]).toMatch(/a-.*b-/);
});

test('gives the partitions of an input different ones for results without a key', () => {
  const output = { count: 8, earlierCounts: [4], hash: 'crc32' } as const;
  expect(new Set([0, 1, 2, 3].map((at) => keylessPartitionOf(`in/${at}`, output)))).toEqual(new Set([0, 1, 2, 3]));
});
