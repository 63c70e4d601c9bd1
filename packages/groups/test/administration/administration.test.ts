import { ApiError, groupsV1, type Principal } from '@commitlog/api';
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

it('describes a lag without its age if the oldest record cannot be read', async () => {
  const groups = await TestGroups.open(['orders/0']);
  await groups.member().sync();
  groups.logs.set('orders/0', { start: 0, end: 7 });
  vi.spyOn(groups.positions, 'appendTimeAt').mockRejectedValue(new ApiError('UNAVAILABLE', 'the bucket is down'));
  const { logs } = await groups.result((of, who) => of.describe({ group: 'billing', after: '', limit: 0 }, who));
  expect(logs.map(({ lag, lagMs }) => [lag, lagMs])).toEqual([[7n, undefined]]);
});

it('describes the lag of a delayed group if its due records cannot be searched', async () => {
  const groups = await TestGroups.open(['orders/0']);
  const member = groups.member({ delayMs: 60_000n });
  await member.sync();
  await member.sync();
  const find = vi.spyOn(groups.positions, 'find').mockImplementation(async (_log, from) => {
    if (typeof from !== 'object' || !('time' in from)) return { offset: 0, endOffset: 7 };
    throw new ApiError('UNAVAILABLE', 'the bucket is down');
  });
  const { logs } = await groups.result((of, who) => of.describe({ group: 'billing', after: '', limit: 0 }, who));
  expect(find.mock.lastCall?.[1]).toHaveProperty('time');
  expect(logs.map(({ lag, unfinished }) => [lag, unfinished])).toEqual([[7n, undefined]]);
});

it('describes all lags while the reads for their ages hang', async () => {
  const names = Array.from({ length: 70 }, (_, at) => `orders/${at}`);
  const groups = await TestGroups.open(names);
  await groups.member().sync();
  for (const name of names) groups.logs.set(name, { start: 0, end: 7 });
  vi.spyOn(groups.positions, 'appendTimeAt').mockReturnValue(new Promise(() => {}));
  const request = { group: 'billing', after: '', limit: 1000 };
  const { logs } = await groups.result((of, who) => of.describe(request, who, groups.system.clock.wallMs() + 1000));
  expect(logs.map(({ lag }) => lag)).toEqual(names.map(() => 7n));
});

it('describes lags while a reset to a time waits, and stops that reset after a failure', async () => {
  const names = Array.from({ length: 140 }, (_, at) => `orders/${at}`);
  const groups = await TestGroups.open(names);
  const { clock } = groups.system;
  await groups.member().sync();
  let searches = 0;
  vi.spyOn(groups.positions, 'find').mockImplementation(async (_log, from) => {
    if (typeof from !== 'object' || !('time' in from)) return { offset: 0, endOffset: 0 };
    searches += 1;
    await sleep(5000, clock);
    throw new ApiError('UNAVAILABLE', 'the bucket is down');
  });
  const [, { logs }] = await groups.result((of, who) => {
    const reset = of.reset({ group: 'billing', logs: [], to: { $case: 'timeMs', value: 1n }, isDryRun: false }, who);
    const describe = () => of.describe({ group: 'billing', after: '', limit: 1000 }, who, clock.wallMs() + 2000);
    return Promise.all([expect(reset).rejects.toThrow('the bucket is down'), sleep(1000, clock).then(describe)]);
  });
  expect(logs.map(({ lag }) => lag)).toEqual(names.map(() => 0n));
  await groups.system.pass(10_000);
  expect(searches).toBeLessThan(names.length);
});

it('cuts error texts, and shows them only to callers that may consume the log', async () => {
  const isAllowed = ({ subject }: Principal & { subject?: string }, action: string) =>
    subject === 'worker' || action === (subject === 'monitor' ? 'describe' : 'admin');
  const authenticator = { authenticate: () => ({ refused: 'unused' }) };
  const groups = await TestGroups.open(['orders/0'], {
    authenticator,
    authorizer: { isAllowed, onChange: () => () => {} },
  });
  const member = groups.member();
  const { logId, epoch } = (await member.sync()).logs[0]!;
  const long = 'x'.repeat(9000);
  const status = { lastFailure: { attempts: 3, error: long }, wait: { reason: 'dead-letter', error: long } };
  await groups.ask({ ...member.request, held: [groupsV1.HeldLog.fromPartial({ logId, epoch, ...status })] });
  for (const [subject, error] of Object.entries({
    worker: `${'x'.repeat(499)}…`,
    operator: undefined,
    monitor: undefined,
  })) {
    const { logs } = await groups.result((of) =>
      of.describe({ group: 'billing', after: '', limit: 0 }, { kind: 'client', subject }),
    );
    expect(logs).toMatchObject([{ lastFailure: { attempts: 3, error }, wait: { reason: 'dead-letter', error } }]);
  }
});

it('names all members that share a log, and merges their reports', async () => {
  const groups = await TestGroups.open(['orders/0']);
  const members = [1, 2].map(() => groups.member({ progressFormat: 'key/1', takesNotes: true, sharesKeys: true }));
  for (const member of [...members, ...members, ...members]) await member.sync();
  const statuses = [
    { lastFailure: { timeMs: 9n }, slowHandler: { runningMs: 1n }, wait: { reason: 'unfinished' } },
    { lastFailure: { timeMs: 1n }, slowHandler: { runningMs: 9n }, wait: { reason: 'retry', untilMs: 5n } },
  ];
  for (const [at, { request, held }] of members.entries()) {
    const { id: logId, epoch } = held.get('orders/0')!;
    await groups.ask({ ...request, held: [groupsV1.HeldLog.fromPartial({ logId, epoch, ...statuses[at] })] });
  }
  const { logs } = await groups.result((of, who) => of.describe({ group: 'billing', after: '', limit: 0 }, who));
  const ids = members.map(({ id }) => id);
  expect(logs).toMatchObject([{ ...statuses[0], slowHandler: { runningMs: 9n }, memberId: ids[0], sharedBy: { ids } }]);
});
