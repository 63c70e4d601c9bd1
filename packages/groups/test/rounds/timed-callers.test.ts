import { groupsV1 } from '@commitlog/api';
import { sleep } from '@commitlog/runtime';
import { expect, it, vi } from 'vitest';
import { CoordinatorFence } from '../../src/rounds/coordinator-fence.js';
import { TestGroups } from '../groups.js';

/** `TestSystem` lets time pass in steps of this size. */
const roundMs = 10;

interface Consumers {
  readonly count: number;
  /** Between an answer and the next commit. Their first commits are spread over this time. */
  readonly pauseMs: number;
}

/** Lets each consumer commit for a group of its own. Counts within the last of three seconds. */
async function commitTogether(...kinds: readonly Consumers[]) {
  const { system, coordinator } = await TestGroups.open(['orders']);
  const log = (await system.catalog.find('orders'))!.log.id;
  const commit = (group: string, offset: number) =>
    coordinator.kafka.commit(group, { memberId: '', generation: -1 }, [{ log, offset, metadata: '' }]);
  const consumers = kinds.flatMap(({ count, pauseMs }, kind) =>
    Array.from({ length: count }, (_, at) => ({
      group: `g${kind}-${at}`,
      kind,
      pauseMs,
      firstMs: (at * pauseMs) / count,
    })),
  );
  await system.result(Promise.all(consumers.map(({ group }) => commit(group, 0))));
  await system.pass(1000);

  const commits = kinds.map(() => 0);
  let isRunning = true;
  const running = consumers.map(async ({ group, kind, pauseMs, firstMs }) => {
    await sleep(firstMs, system.clock);
    for (let offset = 1; isRunning; offset += 1) {
      await commit(group, offset);
      commits[kind]! += 1;
      await sleep(pauseMs, system.clock);
    }
  });
  await system.pass(2000);
  commits.fill(0);
  using writes = vi.spyOn(CoordinatorFence.prototype, 'write');
  await system.pass(1000);
  const result = { commits: [...commits], rounds: writes.mock.calls.length };
  isRunning = false;
  await system.result(Promise.all(running));
  return result;
}

it.each([1, 3])('does not delay %i consumers that wait for each commit', async (count) => {
  const { commits } = await commitTogether({ count, pauseMs: 10 });
  expect(commits[0]).toBe(100 * count);
});

it('does not delay such a consumer among others that commit by a timer', async () => {
  const { commits } = await commitTogether({ count: 1, pauseMs: 10 }, { count: 200, pauseMs: 1000 });
  expect(commits[0]).toBe(100);
});

it('does not delay a few consumers that commit by a timer', async () => {
  const { system, coordinator } = await TestGroups.open(['orders']);
  const log = (await system.catalog.find('orders'))!.log.id;
  for (const offset of [1, 2, 3]) {
    await system.pass(5000);
    const beganMs = system.clock.monotonicMs();
    const committed = coordinator.kafka.commit('billing', { memberId: '', generation: -1 }, [
      { log, offset, metadata: '' },
    ]);
    expect(await system.result(committed.then(() => system.clock.monotonicMs()))).toBe(beganMs + roundMs);
  }
});

it('answers a member that joins or leaves at once, also among many heartbeats', async () => {
  const { system, coordinator } = await TestGroups.open([]);
  const delayOf = async (id: number, isLeaving = false): Promise<number> => {
    const member = { group: `g${id}`, memberId: `${id}`.padEnd(16, '-'), logs: ['orders'], isLeaving };
    const beganMs = system.clock.monotonicMs();
    await coordinator.sync(groupsV1.SyncRequest.fromPartial({ members: [member] }), {
      kind: 'client',
      subject: 'worker',
    });
    return system.clock.monotonicMs() - beganMs;
  };
  const heartbeats = () => system.result(Promise.all(Array.from({ length: 50 }, (_, id) => delayOf(id))));
  for (let second = 0; second < 2; second += 1) {
    await heartbeats();
    await system.pass(1000);
  }
  expect(new Set(await heartbeats())).toEqual(new Set([30 + roundMs]));
  await system.pass(600);
  expect([await system.result(delayOf(50)), await system.result(delayOf(0, true))]).toEqual([roundMs, roundMs]);
  // A worker repeats its first call on a stream, before it starts its handlers.
  expect(await system.result(delayOf(50))).toBe(roundMs);
});

it.each([1000, 200])('gathers for 30 ms if 1,000 consumers commit every %i ms', async (pauseMs) => {
  const { commits, rounds } = await commitTogether({ count: 1000, pauseMs });
  expect(commits[0]).toBeGreaterThan(900);
  expect(rounds).toBeLessThanOrEqual(34);
});
