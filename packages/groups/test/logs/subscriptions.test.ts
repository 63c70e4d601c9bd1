import { groupsV1, type Security } from '@commitlog/api';
import { expect, it } from 'vitest';
import { remember, subscribersOf, subscriptionLimits } from '../../src/logs/subscriptions.js';
import { groupKeys } from '../../src/state/group-records.js';
import { TestGroups } from '../groups.js';

const security: Security = {
  authenticator: { authenticate: () => ({ refused: 'unused' }) },
  authorizer: { isAllowed: (_, __, name) => !name.includes('secret'), onChange: () => () => {} },
};

async function lagsOf(groups: TestGroups): Promise<string[]> {
  const { logs } = await groups.result((of, who) => of.describe({ group: 'billing', after: '', limit: 0 }, who));
  return logs.map(({ log, lag }) => `${log} ${lag}`);
}

it('describes and resets the permitted logs that appear while no member runs', async () => {
  const groups = await TestGroups.open(['orders/a'], security);
  const member = groups.member({ from: { $case: 'end', value: true } });
  await member.sync();
  await member.leave();
  for (const log of ['orders/b', 'orders/secret', 'other']) await groups.createLog(log, 3);
  groups.coordinator = groups.newCoordinator('b', undefined, security);
  expect(await lagsOf(groups)).toEqual(['orders/a 0', 'orders/b 3']);

  const request = groupsV1.ResetGroupRequest.fromPartial({ group: 'billing', to: { $case: 'end', value: true } });
  await groups.result((of, who) => of.reset(request, who));
  expect(await lagsOf(groups)).toEqual(['orders/a 0', 'orders/b 0']);
});

it.each([
  [['join billing'], []],
  [['join billing', 'consume orders/a'], ['orders/a 3']],
  [['admin billing'], ['orders/a 3']],
])('with the permissions %j, describes the waiting logs %j of another subject', async (granted, expected) => {
  const guest = { kind: 'client', subject: 'guest' } as const;
  const groups = await TestGroups.open([], {
    authenticator: { authenticate: () => ({ refused: 'unused' }) },
    authorizer: {
      isAllowed: (who, action, name) => who !== guest || granted.includes(`${action} ${name}`),
      onChange: () => () => {},
    },
  });
  const member = groups.member();
  await member.sync();
  await member.leave();
  await groups.createLog('orders/a', 3);
  const { logs } = await groups.result((of) => of.describe({ group: 'billing', after: '', limit: 0 }, guest));
  expect(logs.map(({ log, lag }) => `${log} ${lag}`)).toEqual(expected);
});

it('writes nothing for a member with known patterns', async () => {
  const groups = await TestGroups.open([]);
  const stored = () => groups.system.result(groups.system.store.get(groupKeys.group('billing')));
  await groups.member({ logs: ['a/*', 'b/*'] }).sync();
  const before = await stored();
  await groups.member({ logs: ['b/*', 'a/*'] }).sync();
  expect(await stored()).toEqual(before);
});

it('answers alike whether no log matches, or only a forbidden one', async () => {
  const groups = await TestGroups.open(['orders/secret'], security);
  for (const logs of [['orders/*'], ['missing/*']]) {
    expect(await groups.member({ logs }).sync()).toMatchObject({ error: undefined, logs: [], matchesNoLog: true });
  }
  await groups.createLog('orders/a');
  for (const member of [groups.member(), groups.member()]) expect((await member.sync()).matchesNoLog).toBeUndefined();
});

it('leaves out the dead letters of a denied source', () => {
  const subscription = { subject: 'worker', patterns: ['*'], matchesDeadLetters: true, isFromStart: true };
  const find = subscribersOf([subscription], {
    index: { get: (name) => ({ name }) },
    access: { has: () => true, isDenied: (_, source) => source === 'secret' },
  });
  const found = ['open', 'secret'].map((deadLettersOf) =>
    find({ name: 'x.dead', isForDeadLetters: true, deadLettersOf }),
  );
  expect(found).toEqual([[subscription], []]);
});

it.each([
  ['number', subscriptionLimits.count, 1],
  ['size', 2, 60],
])('forgets the oldest unused subscription at the limit on their %s', (_, count, length) => {
  const [added, ...full] = Array.from({ length: count + 1 }, (_, at) => ({
    ...{ subject: `worker-${at}`, matchesDeadLetters: false, isFromStart: true },
    patterns: Array.from({ length }, () => 'x'.repeat(500)),
  }));
  expect(remember(full, [full[0]!, added!])).toEqual({ kept: [full[0], ...full.slice(2), added], isComplete: true });
  expect(remember(full, [...full, added!])).toEqual({ kept: full, isComplete: false });
});
