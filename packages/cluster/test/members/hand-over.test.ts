import { setImmediate as nextTurn } from 'node:timers/promises';
import { Wakeup } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { abortedAfter, type Group, handOver, successorOf } from '../../src/members/hand-over.js';

/** A leader with two followers, whose transfers succeed after some failures. */
function leading(failures: number) {
  const clock = new SimulatedClock();
  const asked: string[] = [];
  const voters = ['n1@d', 'n2@d', 'n3@d'];
  const members = voters.map((member, match) => ({ member, match, isCaughtUp: true, steadyMs: 0 }));
  const member = {
    isLeader: true,
    leader: 'n1@d' as string | null,
    status: { self: 'n1@d', members, configuration: { configuration: { voters, outgoing: [], learners: [] } } },
    transfer: async (to: string) => {
      asked.push(to);
      if (asked.length <= failures) return false;
      Object.assign(member, { isLeader: false, leader: null });
      clock.after(50, () => Object.assign(member, { leader: to }));
      return true;
    },
  };
  return { asked, members, group: { member } as never, clock, wakeup: new Wakeup({ clock }) };
}

/** Runs the timers of a clock until none is left, and returns the outcome of `work`. */
async function outcomeOf<T>(work: Promise<T>, clock: SimulatedClock): Promise<T> {
  const runTimers = async (): Promise<void> => {
    do await nextTurn();
    while (clock.runNext());
  };
  return (await Promise.all([work, runTimers()]))[0];
}

it('tries the voters in turn if attempts fail, and waits for the new leader', async () => {
  const { asked, ...components } = leading(2);
  const ended = handOver({ ...components, signal: new AbortController().signal });
  expect(await outcomeOf(ended, components.clock)).toBe('n3@d');
  expect(asked).toEqual(['n3@d', 'n2@d', 'n3@d']);
});

it('tries the same voter again if the other one is down', async () => {
  const { asked, members, ...components } = leading(1);
  members[1]!.isCaughtUp = false;
  await outcomeOf(handOver({ ...components, signal: new AbortController().signal }), components.clock);
  expect(asked).toEqual(['n3@d', 'n3@d']);
});

it('tries a lagging voter again rather than a lost one', () => {
  const { group, members } = leading(0);
  Object.assign(members[1]!, { isCaughtUp: false });
  Object.assign(members[2]!, { isLost: true });
  expect(successorOf(group, '', { tried: ['n2@d'] })).toBe('n2@d');
});

it('does not wait for a running attempt after the deadline', async () => {
  const { group, wakeup, clock } = leading(0);
  const abort = new AbortController();
  vi.spyOn((group as Group).member, 'transfer').mockReturnValue(new Promise(() => {}));
  const ended = handOver({ group, wakeup, clock, signal: abort.signal });
  abort.abort(new Error('too late'));
  await expect(ended).rejects.toThrow('too late');
});

it('gives up at once if all other voters have stopped', async () => {
  const { members, ...components } = leading(0);
  for (const member of members.slice(1)) Object.assign(member, { isLost: true });
  await expect(handOver({ ...components, signal: new AbortController().signal })).rejects.toThrow('have stopped');
});

it('gives up if the election has no result', async () => {
  const clock = new SimulatedClock();
  const group = { member: { isLeader: false, leader: null } } as never;
  const ended = handOver({ group, clock, wakeup: new Wakeup({ clock }), signal: new AbortController().signal });
  clock.advance(2000);
  await expect(ended).rejects.toMatchObject({ code: 'NO_LEADER' });
});

it('gives up at the deadline', async () => {
  const { asked, ...components } = leading(Number.POSITIVE_INFINITY);
  const ended = handOver({ ...components, signal: abortedAfter(components.clock, 100) });
  await expect(outcomeOf(ended, components.clock)).rejects.toThrow('not within 100 ms');
  expect(asked.length).toBeGreaterThan(1);
});

it.each([
  ['n2@d', { steadyMs: 5000 }, { steadyMs: 100 }],
  ['n3@d', { steadyMs: 100 }, { steadyMs: 5000 }],
  ['n3@d', { steadyMs: 100, match: 8 }, { steadyMs: 5000 }],
  ['n2@d', { steadyMs: 100 }, { steadyMs: 5000, isCaughtUp: false }],
  ['n3@d', { steadyMs: 200, isPredecessor: true }, { steadyMs: 100 }],
  ['n2@d', { steadyMs: 5000, isPredecessor: true }, { steadyMs: 100 }],
  ['n2@d', { steadyMs: 200, isPredecessor: true }, { steadyMs: 0 }],
  ['n2@d', { steadyMs: 6000, match: 8 }, { steadyMs: 60_000 }],
])('chooses %s if n2 has %o and n3 %o', (successor, n2, n3) => {
  const { group, members } = leading(0);
  Object.assign(members[1]!, { match: 7 }, n2);
  Object.assign(members[2]!, { match: 7 }, n3);
  expect(successorOf(group, '')).toBe(successor);
});

it.each([
  ['n2@d', {}],
  ['n3@d', { steadyMs: 100 }],
  ['n3@d', { isCaughtUp: false }],
  ['n3@d', { isLost: true }],
  ['n3@d', { isFull: true }],
])('chooses %s if n2 is preferred and has %o', (successor, n2) => {
  const { group, members } = leading(0);
  Object.assign(members[1]!, { steadyMs: 5000 }, n2);
  Object.assign(members[2]!, { steadyMs: 60_000 });
  expect(successorOf(group, '', { preferredNode: 'n2' })).toBe(successor);
});
