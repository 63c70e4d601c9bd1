import type { Session } from '@commitlog/broker';
import { deadLetterHeaders, encodeBatch, stampBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { LetterCounts } from '../../src/dead-letters/letter-counts.js';
import type { LetterRange } from '../../src/state/superseded-letters.js';

it('counts the letters of one group in any range, and reads only what it has not counted', async () => {
  let reads = 0;
  // Every third letter is one of `bill`.
  const read: Session['read'] = async function* (_, { from }) {
    reads += 1;
    const baseOffset = Math.floor((from as { offset: number }).offset / 300) * 300;
    const headersAt = (at: number) => [{ key: deadLetterHeaders.group, value: Buffer.from(at % 3 ? 'mail' : 'bill') }];
    const bytes = encodeBatch(
      Array.from({ length: 300 }, (_each, at) => ({ value: Buffer.alloc(0), headers: headersAt(at) })),
    );
    stampBatch(bytes, { index: 1, term: 1, baseOffset, appendTime: 1 });
    yield { bytes, nextOffset: baseOffset + 300, endOffset: 6000 };
  };
  const counts = new LetterCounts();
  const counted = async (
    first: number,
    end: number,
    recovery?: string,
    superseded: LetterRange[] = [],
  ): Promise<number[]> => {
    reads = 0;
    return [
      await counts.count('bill', { id: 'a', name: 'a.dead', recovery }, { first, end, superseded }, { read }),
      reads,
    ];
  };
  expect(await counted(0, 3000)).toEqual([1000, 10]);
  expect(await counted(0, 3000)).toEqual([1000, 0]);
  expect(await counted(0, 3001)).toEqual([1001, 1]);
  expect(await counted(601, 3001)).toEqual([800, 1]);
  expect(await counted(0, 3001)).toEqual([1001, 3]);
  expect(await counted(0, 3000, 'recovered')).toEqual([1000, 10]);
  expect(await counted(0, 3000, 'recovered', [[300, 600]])).toEqual([900, 2]);
  expect(await counted(0, 3000, 'recovered', [[300, 600]])).toEqual([900, 0]);
  expect(await counted(0, 3000, 'recovered')).toEqual([1000, 1]);
  const everyOther = Array.from({ length: 1500 }, (_, at): LetterRange => [2 * at, 2 * at + 1]);
  expect(await counted(0, 3000, 'recovered', everyOther)).toEqual([500, 10]);
});
