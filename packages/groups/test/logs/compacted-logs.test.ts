import { fromStatus } from '@commitlog/api';
import { expect, it } from 'vitest';
import { TestGroups } from '../groups.js';

async function open(): Promise<TestGroups> {
  const groups = await TestGroups.open(['shop/orders']);
  const { system, logs } = groups;
  for (const name of ['shop/stock/0', 'shop/stock/1']) logs.set(name, { start: 0, end: 3 });
  await system.result(system.catalog.partitioned.open('shop/stock', { count: 2, settings: { compaction: {} } }));
  return groups;
}

it.each([[['shop/stock']], [['shop/stock/*']], [['shop/orders', 'shop/stock/1']]])(
  'refuses a member for %j unless it accepts gaps',
  async (logs) => {
    const groups = await open();
    const { error } = await groups.member({ logs }).sync();
    expect(fromStatus(error!)).toMatchObject({ code: 'FAILED_PRECONDITION', metadata: { problem: 'compacted' } });
    const upgraded = groups.member({ logs, acceptsGaps: true });
    await upgraded.sync();
    expect(upgraded.logs).toHaveLength(2);
  },
);

it('keeps an older member whose pattern also matches a log without gaps', async () => {
  const member = (await open()).member({ logs: ['shop/*'] });
  expect((await member.sync()).error).toBeUndefined();
  expect(member.logs).toContain('shop/orders');
});
