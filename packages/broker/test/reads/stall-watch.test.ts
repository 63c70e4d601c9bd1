import type { CoreStatus } from '@commitlog/raft';
import { untilAborted } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { ReadScope } from '../../src/calls/read-scope.js';
import { StallWatch } from '../../src/reads/stall-watch.js';

/** A read that waits on a follower, which has applied 5 entries. */
function reading(status: Partial<CoreStatus>) {
  const clock = new SimulatedClock();
  const replica = { appliedIndex: 5, isLeader: false, status: { leader: 'n1@d', lastIndex: 5, ...status } };
  const caller = new AbortController();
  const { signal } = new ReadScope(
    caller.signal,
    new StallWatch({ clock }).watch(() => replica as never, 2000),
  );
  const ended = untilAborted(new Promise(() => {}), signal).catch((error: unknown) => error);
  const cancel = (): Promise<unknown> => {
    caller.abort('cancelled');
    return ended;
  };
  return { clock, replica, cancel };
}

test.each([
  ['it has no leader', { leader: null }],
  ['its disk is full', { isStorageRefusing: true }],
  ['its replication makes no progress', { lastIndex: 6 }],
])('ends a read on a follower if %s', async (problem, status) => {
  const { clock, cancel } = reading(status);
  clock.advance(3000);
  const message = expect.stringContaining(problem);
  expect(await cancel()).toMatchObject({ code: 'UNAVAILABLE', message, metadata: { replica: 'stalled' } });
});

test('keeps a read of an idle log, also during short elections', async () => {
  const { clock, replica, cancel } = reading({});
  for (const leader of [null, 'n2@d', 'n2@d', 'n2@d', null, 'n3@d'] as const) {
    replica.status.leader = leader;
    clock.advance(2000);
  }
  expect(await cancel()).toBe('cancelled');
});

test('keeps a read on a follower that is catching up', async () => {
  const { clock, replica, cancel } = reading({ lastIndex: 100 });
  for (; replica.appliedIndex < 15; replica.appliedIndex += 1) clock.advance(1000);
  expect(await cancel()).toBe('cancelled');
});
