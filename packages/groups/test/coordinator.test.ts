import { describe, expect, it } from 'vitest';
import { CursorScan, decodeCursor, groupKeys } from '../src/state/group-records.js';
import { TestGroups } from './groups.js';

const four = ['orders/0', 'orders/1', 'orders/2', 'orders/3'];

describe('the coordinator of consumer groups', () => {
  it('shares the logs among members, which go on where the others have stopped', async () => {
    const groups = await TestGroups.open([...four, 'payments']);
    const [one, two] = [groups.member(), groups.member()];
    await one.sync();
    expect(one.logs).toEqual(four);
    for (const log of four) one.process(log, 10);
    const { epoch } = one.held.get('orders/0')!;
    // The first one gives up two logs, and the second one gets them.
    await two.sync();
    await one.sync();
    await two.sync();
    expect(one.logs).toHaveLength(2);
    expect([...one.logs, ...two.logs].sort()).toEqual(four);
    for (const log of two.logs) expect(two.held.get(log)).toMatchObject({ cursor: 10, epoch: epoch + 1 });
    await two.leave();
    await one.sync();
    expect(one.logs).toEqual(four);
  });

  it('returns the name of the log from `requireOwner`, and the log from `requireOwnedLog`', async () => {
    const groups = await TestGroups.open(['orders/0']);
    const member = groups.member();
    await member.sync();
    const { id: logId, epoch } = member.held.get('orders/0')!;
    const request = { ...member.request, logId, epoch };
    const name: string = await groups.result((_, principal) => groups.coordinator.requireOwner(request, principal));
    const log = await groups.result((_, principal) => groups.coordinator.requireOwnedLog(request, principal));
    expect(name).toBe('orders/0');
    expect(log).toMatchObject({ id: logId, name });
  });

  it('gives the logs of a dead member to others when its lease has ended, and refuses its cursors', async () => {
    const groups = await TestGroups.open(four);
    const [dead, other] = [groups.member(), groups.member()];
    await dead.sync();
    dead.process('orders/0', 5);
    const { epoch } = dead.held.get('orders/0')!;
    await dead.sync();
    await groups.system.pass(1000);
    await other.sync();
    expect(other.logs).toEqual([]);
    await groups.system.pass(2000);
    await other.sync();
    expect(other.logs).toEqual(four);
    expect(other.held.get('orders/0')).toMatchObject({ cursor: 5, epoch: epoch + 1 });
    dead.process('orders/0', 100);
    await dead.sync();
    const { logs } = await groups.result((admin, principal) =>
      admin.describe({ group: 'billing', after: '', limit: 0 }, principal),
    );
    expect(logs.map(({ cursor }) => cursor)).toEqual([5n, 0n, 0n, 0n]);
  });

  it('takes a deleted log away from its member, also if it is kept for a fork', async () => {
    const groups = await TestGroups.open(['orders/0']);
    const { system } = groups;
    const { catalog } = system;
    const member = groups.member();
    await member.sync();
    const fork = { source: member.held.get('orders/0')!.id, offset: 0, asked: { offset: 0, subOffset: 0 } };
    await system.result(catalog.openStream('copy', { contentType: 'text/plain', fork }));
    await system.result(catalog.delete('orders/0'));
    await member.sync();
    expect(member.logs).toEqual([]);
  });

  it('tells the others to ask for the logs of a silent member when its lease ends', async () => {
    const groups = await TestGroups.open(four);
    const { system } = groups;
    const [silent, other] = [groups.member(), groups.member()];
    for (let second = 0; second < 8; second += 1) {
      await silent.sync();
      await other.sync();
      await system.pass(1000);
    }
    await system.pass(500);
    await silent.sync();
    expect(silent.logs).toHaveLength(2);
    const silentMs = system.clock.monotonicMs();
    for (let state = await other.sync(); other.logs.length < 4; state = await other.sync()) {
      await system.pass(state.syncEveryMs);
    }
    expect(system.clock.monotonicMs() - silentMs).toBeLessThan(3400);
  });

  it('moves a log whose owner has not learned that it has got it', async () => {
    const groups = await TestGroups.open(four);
    const [leaving, ...others] = [groups.member(), groups.member(), groups.member(), groups.member()];
    await leaving.sync();
    await groups.ask(others[0]!.request);
    await leaving.leave();
    // This request gives logs to the first of the others, and the next one takes some away again.
    await groups.ask(others[1]!.request);
    await groups.ask(others[2]!.request);
    for (let turn = 0; turn < 3; turn += 1) for (const member of others) await member.sync();
    expect(others.flatMap(({ logs }) => logs).sort()).toEqual(four);
  });

  it('fences the coordinator before, and lets owners keep their logs for one lease', async () => {
    const groups = await TestGroups.open(four);
    const [one, two] = [groups.member(), groups.member()];
    await one.sync();
    const next = groups.serverOf(groups.newCoordinator('b'));
    await two.sync(next);
    expect(two.logs).toEqual([]);
    one.process('orders/0', 7);
    await expect(one.sync()).rejects.toMatchObject({ code: 'not-leader' });
    await groups.system.pass(500);
    await one.sync(next);
    expect(one.logs.length + two.logs.length).toBeGreaterThanOrEqual(2);
    await two.sync(next);
    expect([...one.logs, ...two.logs].sort()).toEqual(four);
  });

  it('begins where the member says, and reads later logs from their start', async () => {
    const groups = await TestGroups.open([]);
    await groups.createLog('orders/old', 50);
    const member = groups.member({ from: { $case: 'end', value: true } });
    await member.sync();
    await groups.createLog('orders/new', 20);
    await groups.system.pass(100);
    await member.sync();
    expect([...member.held].map(([log, { cursor }]) => [log, cursor])).toEqual([
      ['orders/old', 50],
      ['orders/new', 0],
    ]);
  });

  it('begins at the end before an open transaction, so that it gets all records of that', async () => {
    const groups = await TestGroups.open(['orders/0']);
    groups.logs.set('orders/0', { start: 0, end: 50, stableEnd: 40 });
    const member = groups.member({ from: { $case: 'end', value: true } });
    await member.sync();
    expect(member.held.get('orders/0')?.cursor).toBe(40);
  });

  it('continues within the log after a restore or a long pause, and counts skipped records', async () => {
    const groups = await TestGroups.open(four.slice(0, 2));
    const one = groups.member();
    await one.sync();
    one.process('orders/0', 100);
    one.process('orders/1', 100);
    await one.sync();
    await one.leave();
    groups.logs.set('orders/0', { start: 0, end: 60 }).set('orders/1', { start: 130, end: 150 });
    groups.coordinator = groups.newCoordinator('b');
    const next = groups.member();
    const { logs } = await next.sync();
    expect(Object.fromEntries(logs.map(({ log, cursor, skipped }) => [log, { cursor, skipped }]))).toEqual({
      'orders/0': { cursor: 60n, skipped: 0n },
      'orders/1': { cursor: 130n, skipped: 30n },
    });
  });

  it('takes a deleted log away, and forgets its cursor when the data is gone', async () => {
    const groups = await TestGroups.open(four);
    const { system } = groups;
    const member = groups.member();
    await member.sync();
    member.process('orders/0', 9);
    await member.sync();
    const { id } = await system.result(system.catalog.delete('orders/0'));
    await system.pass(100);
    await member.sync();
    expect(member.logs).toEqual(four.slice(1));
    await system.result(system.catalog.undelete(id));
    await system.pass(100);
    await member.sync();
    expect(member.held.get('orders/0')).toMatchObject({ cursor: 9 });
  });

  it('resets cursors of a group with members, which start again from there', async () => {
    const groups = await TestGroups.open(four);
    const member = groups.member();
    await member.sync();
    member.process('orders/1', 9);
    const { epoch } = member.held.get('orders/1')!;
    await member.sync();
    const request = { group: 'billing', logs: ['orders/1'], to: { $case: 'start', value: true } as const };
    const reset = (isDryRun: boolean) =>
      groups.result((admin, principal) => admin.reset({ ...request, isDryRun }, principal));
    const changes = { logs: [{ log: 'orders/1', oldCursor: 9n, newCursor: 0n }] };
    expect(await reset(true)).toMatchObject(changes);
    await member.sync();
    expect(member.held.get('orders/1')).toMatchObject({ cursor: 9, epoch });
    expect(await reset(false)).toMatchObject(changes);
    await member.sync();
    expect(member.held.get('orders/1')).toMatchObject({ cursor: 0, epoch: epoch + 1 });
  });

  it('stores cursors together, and a new coordinator continues with them', async () => {
    const groups = await TestGroups.open(four);
    const member = groups.member();
    await member.sync();
    const process = async (cursors: readonly number[]): Promise<void> => {
      for (const [at, cursor] of cursors.entries()) member.process(four[at]!, cursor);
      await member.sync();
    };
    const stored = async () => {
      const { entries } = await groups.system.result(groups.system.store.range({ prefix: groupKeys.parts('billing') }));
      const scan = new CursorScan();
      const sorted = (cursors: readonly number[]): number[] => [...cursors].sort((one, other) => one - other);
      return {
        isTogether: entries.some(({ key }) => key === groupKeys.latest('billing')),
        single: sorted(entries.flatMap((entry) => (entry.key.includes('/logs/') ? [decodeCursor(entry).cursor] : []))),
        present: sorted(entries.flatMap((entry) => scan.next(entry)?.stored.cursor ?? [])),
      };
    };
    await process([5, 6, 7, 8]);
    expect(await stored()).toEqual({ isTogether: true, single: [0, 0, 0, 0], present: [5, 6, 7, 8] });

    // It stores the cursor that has moved, and must not lose the others.
    groups.coordinator = groups.newCoordinator('b');
    await process([9, 6, 7, 8]);
    expect(await stored()).toEqual({ isTogether: true, single: [0, 0, 0, 0], present: [6, 7, 8, 9] });
    await member.leave();
    expect(await stored()).toMatchObject({ single: [6, 7, 8, 9], present: [6, 7, 8, 9] });
    await groups.result((admin, principal) => admin.delete({ group: 'billing' }, principal));
    expect(await stored()).toEqual({ isTogether: false, single: [], present: [] });
  });

  it('lists groups by name, and deletes one that has no members', async () => {
    const groups = await TestGroups.open(four);
    const names = ['a', 'a-b', 'a.c', 'b'];
    const members = names.map((group) => groups.member({ group }));
    for (const member of members) await member.sync();
    const list = (after: string, limit: number) =>
      groups.result((admin, principal) => admin.list({ prefix: '', after, limit }, principal));
    const first = await list('', 3);
    expect(first.groups).toMatchObject(names.slice(0, 3).map((group) => ({ group, members: 1, logs: 4 })));
    expect((await list(first.next, 3)).groups).toMatchObject([{ group: 'b' }]);
    const remove = () => groups.result((admin, principal) => admin.delete({ group: 'a' }, principal));
    await expect(remove()).rejects.toMatchObject({ code: 'GROUP_IN_USE' });
    const { epoch } = members[0]!.held.get('orders/0')!;
    await members[0]!.leave();
    await remove();
    expect((await list('', 0)).groups.map(({ group }) => group)).toEqual(names.slice(1));
    await expect(remove()).rejects.toMatchObject({ code: 'GROUP_NOT_FOUND' });
    const again = groups.member({ group: 'a' });
    await again.sync();
    expect(again.held.get('orders/0')!.epoch).toBeGreaterThan(epoch);
  });

  it('does not show a member again that died long ago, and gives its logs away at once', async () => {
    const groups = await TestGroups.open(four);
    await groups.member().sync();
    await groups.system.pass(120_000);
    // The request of another group removes groups without members from the memory.
    await groups.member({ group: 'other' }).sync();
    const request = { group: 'billing', after: '', limit: 0 };
    expect((await groups.result((admin, principal) => admin.describe(request, principal))).members).toEqual([]);
    const next = groups.member();
    await next.sync();
    expect(next.logs).toEqual(four);
  });

  it('deletes a group whose member died under an earlier coordinator', async () => {
    const groups = await TestGroups.open(four);
    await groups.member().sync();
    await groups.system.pass(10_000);
    groups.coordinator = groups.newCoordinator('b');
    const remove = () => groups.result((admin, principal) => admin.delete({ group: 'billing' }, principal));
    await remove();
    await expect(remove()).rejects.toMatchObject({ code: 'GROUP_NOT_FOUND' });
  });

  it('gives members only the logs that they may consume', async () => {
    const grants = new Set(['join billing', 'consume orders/1', 'consume orders/2']);
    const isAllowed = (_: unknown, action: string, name: string) => grants.has(`${action} ${name}`);
    const authenticator = { authenticate: () => ({ refused: 'unused' }) };
    const groups = await TestGroups.open(four, { authenticator, authorizer: { isAllowed, onChange: () => () => {} } });
    const member = groups.member();
    await member.sync();
    expect(member.logs).toEqual(['orders/1', 'orders/2']);
    const denied = [groups.member({ group: 'other' }), groups.member({ logs: ['orders/0'] })];
    for (const each of denied) expect(await each.sync()).toMatchObject({ error: { code: 7 }, logs: [] });
  });
});

it('resets and deletes no cursor in a log that the caller has not checked', async () => {
  const groups = await TestGroups.open(four);
  const member = groups.member();
  await member.sync();
  const request = { group: 'billing', only: { ids: [member.held.get('orders/1')!.id] } };
  await member.leave();
  const { logs } = await groups.result((admin, principal) =>
    admin.reset({ ...request, logs: [], to: { $case: 'start', value: true }, isDryRun: false }, principal),
  );
  expect(logs.map(({ log }) => log)).toEqual(['orders/1']);
  const deleted = groups.result((admin, principal) => admin.delete(request, principal));
  await expect(deleted).rejects.toMatchObject({ code: 'ABORTED' });
});
