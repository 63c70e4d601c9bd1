import type { groupsV1 } from '@commitlog/api/client';
import { encodeBatch, letterChecksumOf, records as recordsOf } from '@commitlog/record';
import { sleep } from '@commitlog/runtime';
import { expect, test } from 'vitest';
import { ModelWorld } from './model.js';

const pageLetters = 15_000;
const fail = () => Promise.reject(new Error('no money'));

class LetterWorld extends ModelWorld {
  /** For each letter of `jobs`, the offset of its record. */
  letters: readonly number[] = [];

  async findDeadLetters({
    repeatedFrom = 0n,
    firstLetterOffset = 0n,
  }: groupsV1.FindDeadLettersRequest): Promise<groupsV1.FindDeadLettersResponse> {
    const views = [...recordsOf(encodeBatch(this.logs.get('jobs')!))];
    const next = Number(firstLetterOffset) + pageLetters;
    const page = this.letters.slice(Number(firstLetterOffset), next).map((offset, at) => ({
      offset: BigInt(offset),
      checksum: letterChecksumOf(views[offset]!),
      letterOffset: firstLetterOffset + BigInt(at),
      othersBefore: 0n,
    }));
    const records = page.filter(({ offset }) => offset >= repeatedFrom);
    const isPartial = next < this.letters.length;
    const nextLetterOffset = isPartial ? BigInt(next) : undefined;
    return { records: [], repeated: { lettersId: 'jobs.dead', recovery: '', records, isPartial, nextLetterOffset } };
  }

  get supersededCount(): number {
    const ranges = this.requests.flatMap(({ held }) => held[0]?.superseded?.ranges ?? []);
    return new Set(ranges.map(({ firstOffset }) => firstOffset)).size;
  }
}

test('a reset supersedes more letters than one search keeps, in any order', async () => {
  const world = new LetterWorld();
  world.letters = Array.from({ length: 20_010 }, (_, at) => at).reverse();
  world.put('jobs', ...world.letters.map(String));
  world.assign('jobs');
  world.assigned[0]!.isRepeating = true;
  void world.consumer().run(() => {});
  await world.pass(3000);
  expect(world.supersededCount).toBe(20_010);
});

test('a seek to the cursor supersedes a letter that is ahead of the cursor', async () => {
  const world = new LetterWorld();
  world.put('jobs', 'slow', 'bad');
  world.assign('jobs');
  const consumer = world.consumer({ concurrency: 2, maxAttempts: 1 });
  void consumer.run(({ value }) => {
    if (world.letters.length > 0) return undefined;
    return value === 'slow' ? sleep(1500, world.clock).then(fail) : fail();
  });
  await world.pass(1000);
  world.letters = [1];
  consumer.seek('jobs', 0);
  await world.pass(3000);
  expect([world.valuesOf('jobs.dead'), world.supersededCount]).toEqual([['bad'], 1]);
});

test('a letter stays pending if a trim removes its record between two attempts', async () => {
  const world = new LetterWorld();
  world.progress = new Map();
  world.letters = [0];
  world.put('jobs', 'bad', 'good');
  world.assign('jobs');
  world.assigned[0]!.isRepeating = true;
  const on = { retry() {}, skipped() {} };
  const consumer = world.consumer({ concurrency: 2, prefetchBytes: 1, retry: { first: '5s', max: '5s' }, on });
  void consumer.run(({ value }) => value === 'bad' && fail());
  await world.pass(2000);
  world.starts.set('jobs', 1);
  await world.pass(6000);
  expect([world.cursors.get('jobs'), world.supersededCount]).toEqual([2, 0]);
});
