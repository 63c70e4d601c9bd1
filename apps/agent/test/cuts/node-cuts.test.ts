import type { CatalogLog } from '@commitlog/catalog';
import type { LogEnd } from '@commitlog/replicated-log';
import type { Clock } from '@commitlog/runtime';
import { expect, it, vi } from 'vitest';
import { CutEnds } from '../../src/cuts/cut-ends.js';
import type { OwnedGroup } from '../../src/cuts/hold.js';
import { NodeCuts } from '../../src/cuts/node-cuts.js';

const endAt = (endOffset: number, more: Partial<LogEnd> = {}): LogEnd => {
  return { startOffset: 0, endOffset, isClosed: false, open: [], version: `${endOffset}`, ...more };
};
const pay = { id: 'pay', producerId: 7, number: 1, firstOffset: 2 };
const request = { cutId: 'cut', attempt: 1, holdMs: 1000 };

/** A node that leads one carrier with the log `orders`. */
function node() {
  const timers = new Set<{ dueMs: number; run: () => void }>();
  let nowMs = 0;
  const clock = {
    monotonicMs: () => nowMs,
    after(delayMs: number, run: () => void) {
      const timer = { dueMs: nowMs + delayMs, run };
      timers.add(timer);
      return { cancel: () => timers.delete(timer) };
    },
  } as unknown as Clock;
  const advance = (ms: number) => {
    nowMs += ms;
    for (const timer of timers) if (timer.dueMs <= nowMs && timers.delete(timer)) timer.run();
  };
  const ends = new Map([['orders', endAt(5)]]);
  const member = { isLeader: true, appliedIndex: 9, status: { term: 1, lastIndex: 9 } };
  const group = {
    member,
    ends: () => new Map(ends),
    confirm: vi.fn<() => Promise<void>>(async () => {}),
    watchAppends: () => () => {},
  };
  const holds = new Set<(log: string) => boolean>();
  const cuts = new NodeCuts({
    clock,
    groups: () => [[{ id: 'carrier', name: '', isCarrier: true }, group as unknown as OwnedGroup[1]]],
    holdAppends(isHeld) {
      holds.add(isHeld);
      return () => void holds.delete(isHeld);
    },
  });
  cuts.begin({ cutId: 'cut', subject: 'ann', hasAll: false, logs: ['orders'] });
  const isHeld = (log: string) => [...holds].some((each) => each(log));
  const released = async (log: Partial<CatalogLog> = {}, isCommitted = false) => {
    const listed = { id: 'orders', state: 'active', carrier: 'carrier', ...log } as CatalogLog;
    return new CutEnds(await cuts.release(request)).of(listed, { isCommitted: () => isCommitted });
  };
  return { cuts, ends, member, group, isHeld, advance, released };
}

it('pauses only the logs of the cut, and only until its release or its time', async () => {
  const { cuts, isHeld, advance, released } = node();
  await cuts.hold(request);
  expect([isHeld('orders'), isHeld('others')]).toEqual([true, false]);
  expect(await released()).toMatchObject({ endOffset: 5n, stableEndOffset: 5n });
  expect(isHeld('orders')).toBe(false);

  await cuts.hold(request);
  advance(1000);
  expect(isHeld('orders')).toBe(false);
});

type Node = ReturnType<typeof node>;
it.each<[string, (node: Node) => unknown]>([
  ['gets a record', ({ ends }) => ends.set('orders', endAt(6, { open: [pay] }))],
  ['is closed', ({ ends }) => ends.set('orders', endAt(5, { open: [pay], isClosed: true }))],
  ['ends a transaction', ({ ends }) => ends.set('orders', endAt(5))],
  ['leaves its carrier', ({ ends }) => ends.delete('orders')],
  ['loses its leader', ({ member }) => Object.assign(member, { isLeader: false })],
  ['has no quorum', ({ group }) => group.confirm.mockRejectedValue(new Error('unconfirmed'))],
  [
    'had another leader',
    ({ group, member }) => group.confirm.mockImplementation(async () => void Object.assign(member.status, { term: 2 })),
  ],
])('has no end for a log that %s during the pause', async (_, change) => {
  const held = node();
  held.ends.set('orders', endAt(5, { open: [pay] }));
  await held.cuts.hold(request);
  change(held);
  expect(await held.released()).toBeUndefined();
});

it('finds a record that was committed during the pause, but not yet applied', async () => {
  const { cuts, ends, member, group, released } = node();
  await cuts.hold(request);
  member.status.lastIndex += 1;
  group.confirm.mockImplementation(async () => void ends.set('orders', endAt(6)));
  expect(await released()).toBeUndefined();
});

it('takes the end only from the Raft group that the copy of the store names', async () => {
  const { cuts, released } = node();
  await cuts.hold(request);
  expect(await released({ carrier: undefined as never })).toBeUndefined();
  await cuts.hold(request);
  expect(await released({ id: 'new' })).toMatchObject({ endOffset: 0n });
});

it.each([true, false])('lists an open transaction unless the store has its commit (%s)', async (isCommitted) => {
  const { cuts, ends, released } = node();
  ends.set('orders', endAt(5, { open: [pay] }));
  await cuts.hold(request);
  const undecided = isCommitted ? [] : [{ producerId: 7n, firstOffset: 2n }];
  expect(await released({}, isCommitted)).toMatchObject({ stableEndOffset: 2n, undecided });
});

it('refuses a release after a late request of an earlier attempt', async () => {
  const { cuts } = node();
  await cuts.hold({ ...request, attempt: 2 });
  await cuts.hold(request);
  await expect(cuts.release({ ...request, attempt: 2 })).rejects.toMatchObject({ code: 'UNAVAILABLE' });
});

it('postpones compaction only for the uncopied logs of a cut, and for a minute', () => {
  const { cuts, advance } = node();
  const needed = () => ['orders', 'others'].filter((name) => cuts.needs({ id: name, name }));
  expect(needed()).toEqual(['orders']);
  advance(59_000);
  cuts.keep({ cutId: 'cut', logIds: ['orders', 'others'] });
  advance(59_000);
  expect(needed()).toEqual(['orders']);
  cuts.keep({ cutId: 'cut', logIds: ['others'] });
  expect(needed()).toEqual([]);
  cuts.keep({ cutId: 'cut', logIds: ['orders'] });
  expect(needed()).toEqual([]);
  cuts.begin({ cutId: 'killed', subject: 'ann', hasAll: true, logs: [] });
  advance(60_000);
  expect(needed()).toEqual([]);
});

it('postpones a compaction for at most an hour, however many cuts follow each other', () => {
  const { cuts, advance } = node();
  const answers = Array.from({ length: 130 }, (_, at) => {
    cuts.begin({ cutId: `${at}`, subject: 'ann', hasAll: true, logs: [] });
    const isNeeded = cuts.needs({ id: 'orders', name: 'orders' });
    advance(30_000);
    return isNeeded;
  });
  expect([answers.lastIndexOf(true), answers.indexOf(false)]).toEqual([119, 120]);
  cuts.noteRun({ id: 'orders' });
  expect(cuts.needs({ id: 'orders', name: 'orders' })).toBe(true);
});

it('forgets after a day that a compaction has waited, because its log may be gone', () => {
  const { cuts, advance } = node();
  const isNeededAfter = (hours: number) => {
    advance(hours * 3_600_000);
    cuts.begin({ cutId: 'cut', subject: 'ann', hasAll: true, logs: [] });
    return cuts.needs({ id: 'orders', name: 'orders' });
  };
  expect([0, 23, 2].map(isNeededAfter)).toEqual([true, false, true]);
});

it("keeps a cut while another subject's cuts displace each other", () => {
  const { cuts } = node();
  for (let at = 0; at < 100; at += 1)
    cuts.begin({ cutId: `${at}`, subject: 'bob', hasAll: false, logs: [`log-${at}`] });
  const needed = ['orders', 'log-0', 'log-99'].filter((name) => cuts.needs({ id: name, name }));
  expect(needed).toEqual(['orders', 'log-99']);
});
