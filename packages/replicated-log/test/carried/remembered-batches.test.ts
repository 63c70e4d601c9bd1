import { expect, test } from 'vitest';
import { carriedBatch, RememberedBatches } from '../../src/carried/carried-part.js';
import { EntryOwners } from '../../src/carried/entry-owners.js';
import { PartList } from '../../src/carried/part-list.js';

test('forgets the batches of a part that is removed', () => {
  const remembered = new RememberedBatches(100);
  const list = new PartList({ rangeBytes: 1, remembered, owners: new EntryOwners() });
  const after = (index: number) => ({ index, term: 1, nextOffset: index, appendTime: 0 });
  for (const index of [1, 2, 3, 4]) {
    list.append(carriedBatch(after(index), 10 * index, 1), {
      before: after(index - 1),
      isCopied: false,
      written: index,
    });
  }
  const parts = [...list];
  expect(parts.map((part) => remembered.of(part)?.length)).toEqual([2, 2]);
  list.dropThrough(2);
  expect(parts.map((part) => remembered.of(part)?.length)).toEqual([undefined, 2]);
});
