import { expect, it, vi } from 'vitest';
import { logger, TestGroups } from './groups.js';

vi.mock('../src/state/assignment.js', async (original) => ({ ...(await original<object>()), memberLogsMax: 2 }));

it('warns once if a group has more logs than its members can take', async () => {
  const warn = vi.spyOn(logger, 'warn');
  const groups = await TestGroups.open(['orders/0', 'orders/1', 'orders/2']);
  const member = groups.member();
  await member.sync();
  await member.sync();
  expect(member.logs).toHaveLength(2);
  expect(warn.mock.calls).toEqual([
    [expect.objectContaining({ waiting: 1 }), expect.stringContaining('another member')],
  ]);
});
