import type { SystemStore } from '@commitlog/cluster';
import type { RangeOptions } from '@commitlog/kv';
import { nodeClock } from '@commitlog/runtime/node';
import { expect, it, vi } from 'vitest';
import { KeyCount } from '../../src/rounds/key-count.js';

it('reads all keys again only after the store has changed', async () => {
  let revision = 7;
  const entries = [{ key: 'a', value: new Uint8Array(1) }];
  const range = vi.fn<(options: RangeOptions) => Promise<object>>(async ({ after }) => ({
    entries,
    hasMore: after === undefined,
    revision,
  }));
  const store = { range } as unknown as SystemStore;
  const count = new KeyCount({ prefix: '', valueBytes: 1, everyMs: 0 }, { store, clock: nodeClock });
  const pagesRead = async (): Promise<number> => {
    range.mockClear();
    expect(await count.hasRoom([1], 2)).toBe(false);
    return range.mock.calls.length;
  };
  expect([await pagesRead(), await pagesRead()]).toEqual([2, 1]);
  revision += 1;
  expect(await pagesRead()).toBe(2);
});
