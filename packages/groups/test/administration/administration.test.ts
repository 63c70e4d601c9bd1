import { ApiError } from '@commitlog/api';
import { sleep } from '@commitlog/runtime';
import { expect, it, vi } from 'vitest';
import { TestGroups } from '../groups.js';

it.each([3000, 10_000])('describes a group with many stopped logs within a deadline of %i ms', async (waitMs) => {
  const names = Array.from({ length: 200 }, (_, at) => `orders/${at}`);
  const groups = await TestGroups.open(names);
  const { clock } = groups.system;
  await groups.member().sync();
  const find = vi.spyOn(groups.positions, 'find').mockImplementation(async (log) => {
    if (log === 'orders/0') return { offset: 0, endOffset: 7 };
    await sleep(5000, clock);
    throw new ApiError('NO_LEADER', 'the log has no leader');
  });
  const deadlineMs = clock.wallMs() + waitMs;
  const request = { group: 'billing', after: '', limit: 1000 };
  const { logs } = await groups.result((of, principal) => of.describe(request, principal, deadlineMs));
  expect(clock.wallMs()).toBeLessThan(deadlineMs);
  expect(logs.map(({ cursor }) => cursor)).toEqual(names.map(() => 0n));
  expect(logs.flatMap(({ lag }) => lag ?? [])).toEqual([7n]);
  // Otherwise the remaining questions would delay later calls.
  find.mockClear();
  await groups.system.pass(10_000);
  expect(find).not.toHaveBeenCalled();
});
