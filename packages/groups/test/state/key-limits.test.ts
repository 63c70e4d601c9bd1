import { budgets } from '@commitlog/cluster';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { keysMax } from '../../src/state/key-limits.js';
import { TestGroups } from '../groups.js';
import { joinRequest } from '../kafka-requests.js';

const tool = { memberId: '', generation: -1 };
const logs = ['orders/0', 'orders/1', 'orders/2', 'orders/3'];
const highest = Math.max(...Object.values(keysMax));
const refused = { code: 'RESOURCE_EXHAUSTED' };

beforeEach(() => {
  for (const need of ['newGroup', 'firstCursors', 'existingGroup'] as const) {
    const scaled = keysMax[need] / 5000;
    vi.spyOn(keysMax, need, 'get').mockReturnValue(scaled);
  }
});
afterEach(() => void vi.restoreAllMocks());

async function opened() {
  const groups = await TestGroups.open([...logs, 'payments']);
  const { system, coordinator } = groups;
  const idOf = async (name: string) => (await system.catalog.find(name))!.log.id;
  const commit = async (group: string, names = logs) => {
    const commits = await Promise.all(names.map(async (name) => ({ log: await idOf(name), offset: 1, metadata: '' })));
    await system.result(coordinator.kafka.commit(group, tool, commits));
  };
  const join = (group: string, request = joinRequest('a')) => system.result(coordinator.kafka.join(group, request));
  /** Leaves groups with these cursors behind, until one is refused. @returns the names of the others */
  const abandon = async (names = logs): Promise<readonly string[]> => {
    const created: string[] = [];
    const fill = async (): Promise<void> => {
      while (created.length < 100) {
        await commit(`random-${created.length}`, names);
        created.push(`random-${created.length}`);
      }
    };
    await expect(fill()).rejects.toMatchObject(refused);
    return created;
  };
  return { groups, system, commit, join, abandon };
}

it('allows no more cursors than fit the budget of groups', () => {
  expect(highest * 640).toBeLessThan(budgets.groups);
});

it('reports the use of the limit at once, and within a minute after deletions', async () => {
  const { groups, system, abandon } = await opened();
  const { rounds } = groups.coordinator.parts;
  const names = await abandon();
  expect(rounds.limitUse).toMatchObject({ used: 40, max: 40 });
  for (const group of names)
    await groups.result((administration, principal) => administration.delete({ group }, principal));
  await system.pass(60_000);
  // The first read starts a new count.
  expect(rounds.limitUse.max).toBe(40);
  await system.pass(1000);
  expect(rounds.limitUse.used).toBeLessThan(5);
});

it('refuses a new group of either kind, and says what to do', async () => {
  const { groups, system, join, abandon } = await opened();
  const [first] = await abandon();
  const message = expect.stringMatching(
    /^group "billing" cannot be created.* 40 groups.*`commitlog group delete GROUP`/,
  );
  await expect(join('billing')).rejects.toMatchObject({ ...refused, message });
  const member = groups.member({ group: 'billing' });
  expect(await member.sync()).toMatchObject({ error: { message } });

  await groups.result((administration, principal) => administration.delete({ group: first! }, principal));
  await system.pass(10_000);
  expect(await join('billing')).toMatchObject({ generation: 1 });
});

it("lets an existing group of Kafka's clients accept members, shares and cursors", async () => {
  const { groups, system, commit, join, abandon } = await opened();
  await commit('billing');
  await abandon();
  await commit('billing', ['payments']);
  const { memberId, generation } = await join('billing');
  const shares = new Map([[memberId, { assignment: 'AAAA', partitions: [] }]]);
  const synced = groups.coordinator.kafka.sync('billing', { memberId, generation, shares });
  expect(await system.result(synced)).toMatchObject({ assignment: 'AAAA' });
});

it('gives a new member of an existing group of the SDK a log that the group has not begun', async () => {
  const { groups, commit, abandon } = await opened();
  await commit('billing');
  await abandon();
  const member = groups.member({ group: 'billing', logs: ['payments'] });
  await member.sync();
  expect([...member.held.keys()]).toEqual(['payments']);
});

it('keeps room for a group in use when many new ones commit at once', async () => {
  const { commit, join, abandon } = await opened();
  await commit('billing');
  const outcomes: unknown[] = [];
  for (const group of await abandon([])) outcomes.push(await commit(group, ['payments']).catch((error) => error.code));
  expect(outcomes).toContain(refused.code);
  await commit('billing', ['payments']);
  expect(await join('billing')).toMatchObject({ generation: 1 });
});

it('refuses an existing group at the highest limit', async () => {
  const { commit, abandon } = await opened();
  const created = await abandon(['payments']);
  const grow = async (): Promise<void> => {
    for (const group of created) await commit(group);
  };
  await expect(grow()).rejects.toMatchObject({ ...refused, message: expect.stringContaining('reached 50 groups') });
});

it('creates the group for the replays of an existing group', async () => {
  const { commit, abandon } = await opened();
  await commit('billing');
  await abandon();
  await commit('billing.replay', ['payments']);
  await expect(commit('absent.replay', ['payments'])).rejects.toMatchObject(refused);
});

it('does not count requests that it refuses', async () => {
  const { groups, commit, join, abandon } = await opened();
  await commit('billing');
  await abandon();
  const reset = { group: 'absent', logs, to: { $case: 'end', value: true } as const, isDryRun: false };
  for (let attempt = 0; attempt < 20; attempt += 1) {
    const invalid = join('billing', joinRequest('a', { sessionTimeoutMs: 1 }));
    await expect(invalid).rejects.toMatchObject({ code: 'INVALID_SESSION_TIMEOUT' });
    await expect(groups.result((of, principal) => of.reset(reset, principal))).rejects.toMatchObject(refused);
  }
  expect(await join('billing')).toMatchObject({ generation: 1 });
});
