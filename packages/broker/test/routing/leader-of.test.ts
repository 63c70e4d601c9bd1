import { Wakeup } from '@commitlog/runtime';
import { nodeClock } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { leaderOf } from '../../src/routing/leader-of.js';

it('waits for a leader of the wanted term, and no longer than a second', async () => {
  const wakeup = new Wakeup({ clock: nodeClock });
  const member = { leader: 'n1@disk' as string | null, status: { term: 4 } };
  const components = { log: { member } as never, wakeup, clock: nodeClock, signal: new AbortController().signal };
  await leaderOf(4, components);
  let isFound = false;
  const next = leaderOf(5, components).then(() => {
    isFound = true;
  });
  Object.assign(member, { leader: null, status: { term: 5 } });
  wakeup.ring();
  await Promise.resolve();
  expect(isFound).toBe(false);
  member.leader = 'n2@disk';
  wakeup.ring();
  await next;
  await leaderOf(6, components);
  expect(member.status.term).toBe(5);
});
