import { groupsV1 } from '@commitlog/api';
import { expect, it } from 'vitest';
import { type ScannedGroup, waitingLogs } from '../../src/administration/waiting-logs.js';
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

async function createLetters({ system, logs }: TestGroups, source: string): Promise<void> {
  logs.set(`${source}.dead`, { start: 0, end: 1 });
  const { log } = (await system.result(system.catalog.find(source)))!;
  await system.result(system.catalog.openDeadLetters(log.id));
}

it('gives a member the dead letters of all partitions, also those that appear later', async () => {
  const groups = await allowing(/^orders\/.*\.dead$/);
  const member = groups.member({ logs: ['orders.dead'] });
  expect((await member.sync()).error).toBeUndefined();
  await createOrders(groups);
  for (const source of ['orders/1', 'orders/archive']) await createLetters(groups, source);
  await member.sync();
  expect(member.logs).toEqual(['orders/1.dead']);
  await createLetters(groups, 'orders/0');
  await member.sync();
  expect(member.logs.toSorted()).toEqual(['orders/0.dead', 'orders/1.dead']);
});

it('gives a member the dead letters of partitions only while no log has their name', async () => {
  const groups = await TestGroups.open(['orders/0']);
  const { system } = groups;
  await createLetters(groups, 'orders/0');
  const member = groups.member({ logs: ['orders.dead'] });
  const logsNow = async () => {
    // The member first gives up the logs that it no longer gets.
    await member.sync();
    await member.sync();
    return member.logs;
  };
  expect(await logsNow()).toEqual([]);
  await system.result(system.catalog.partitioned.adopt('orders', { count: 1 }));
  expect(await logsNow()).toEqual(['orders/0.dead']);
  await groups.createLog('orders.dead');
  expect(await logsNow()).toEqual(['orders.dead']);
  await system.result(system.catalog.delete('orders.dead'));
  expect(await logsNow()).toEqual(['orders/0.dead']);
});

it.each([
  [/^orders\/0\.dead$/, 'may not consume on log "orders/1.dead"'],
  [/^orders\/\d$/, 'may not consume on log "orders.dead"'],
])('refuses the dead letters of all partitions to a member that may consume only %s', async (names, message) => {
  const groups = await allowing(names);
  await createOrders(groups);
  expect((await groups.member({ logs: ['orders.dead'] }).sync()).error?.message).toContain(message);
});

it('lets a member with a rule for only the name of the dead letters wait for such a log', async () => {
  const groups = await allowing(/^orders\.dead$/);
  await createOrders(groups);
  await createLetters(groups, 'orders/0');
  expect(await groups.member({ logs: ['orders.dead'] }).sync()).toMatchObject({ error: undefined, logs: [] });
});

it('counts the dead letters of partitions as lag before a member gets them', async () => {
  const groups = await TestGroups.open([]);
  const { system } = groups;
  await createOrders(groups);
  await createLetters(groups, 'orders/1');
  const { log } = (await system.result(system.catalog.find('orders/1.dead')))!;
  const subscriptions = [
    { subject: 'worker', patterns: ['orders.dead'], matchesDeadLetters: false, isFromStart: true },
  ];
  const record: ScannedGroup['record'] = { createdMs: 0, subscriptions };
  const group = { name: 'audit', createRevision: 0, record, begun: new Set<string>() };
  const components = { store: system.store, clock: system.clock, access: { has: () => true, isDenied: () => false } };
  const waiting = async () =>
    (await system.result(waitingLogs([group], [{ ...log, isForDeadLetters: true }], components).next())).value;
  expect(await waiting()).toEqual({ group: 'audit', log: log.id });
  await groups.createLog('orders.dead');
  expect(await waiting()).toBeUndefined();
});
