import { groupsV1 } from '@commitlog/api';
import { expect, it } from 'vitest';
import { TestGroups } from '../groups.js';

async function createOrders({ system, logs }: TestGroups): Promise<void> {
  for (const name of ['orders/0', 'orders/1']) logs.set(name, { start: 0, end: 3 });
  await system.result(system.catalog.partitioned.open('orders', { count: 2 }));
}

function allowing(names: RegExp): Promise<TestGroups> {
  return TestGroups.open(['orders/archive'], {
    authenticator: { authenticate: () => ({ refused: 'unused' }) },
    authorizer: { isAllowed: (_, __, name) => name === 'billing' || names.test(name), onChange: () => () => {} },
  });
}

it('gives a member the partitions of a log that is created later, and no other logs', async () => {
  const groups = await allowing(/^orders\//);
  const member = groups.member({ logs: ['orders'] });
  expect((await member.sync()).error).toBeUndefined();
  await createOrders(groups);
  await member.sync();
  expect(member.logs).toEqual(['orders/0', 'orders/1']);
});

it.each([
  [/^orders$/, 'so a rule must name "orders/*"'],
  [/^orders\/0$/, 'may not consume on log "orders/1"'],
  [/^other$/, 'may not consume on log "orders"'],
])('refuses a member that may consume only %s', async (names, message) => {
  const groups = await allowing(names);
  await createOrders(groups);
  expect((await groups.member({ logs: ['orders'] }).sync()).error?.message).toContain(message);
});

it('resets all partitions by the name, or none if one is missing', async () => {
  const groups = await allowing(/^orders\//);
  await createOrders(groups);
  const request = groupsV1.ResetGroupRequest.fromPartial({
    group: 'billing',
    logs: ['orders', 'orders/0'],
    to: { $case: 'end', value: true },
  });
  const reset = () => groups.result((of, who) => of.reset(request, who));
  expect((await reset()).logs.map(({ log, newCursor }) => `${log} ${newCursor}`)).toEqual(['orders/0 3', 'orders/1 3']);
  await groups.system.result(groups.system.catalog.delete('orders/1'));
  await expect(reset()).rejects.toThrow('there is no log "orders/1"');
});

it('tells a member of a missing partition, and lets it read the others', async () => {
  const groups = await allowing(/^orders\//);
  await createOrders(groups);
  const member = groups.member({ logs: ['orders'] });
  expect((await member.sync()).missingPartition).toBeUndefined();
  await groups.system.result(groups.system.catalog.delete('orders/1'));
  expect(await member.sync()).toMatchObject({ missingPartition: 'orders/1', logs: [{ log: 'orders/0' }] });
});
