import { encodeBatch, scheduleHeaders, stampBatch } from '@commitlog/record';
import { expect, it, vi } from 'vitest';
import { RecentCrons } from '../../src/schedules/recent-crons.js';
import { caller } from '../test-broker.js';

it('reads the crons behind an open transaction, and forgets them once they are applied', async () => {
  const recordOf = (id: string, header: string) => {
    return { key: Buffer.from(id), value: Buffer.alloc(1), headers: [{ key: header, value: Buffer.from('@daily') }] };
  };
  const bytes = encodeBatch([recordOf('cron', scheduleHeaders.cron), recordOf('single', scheduleHeaders.at)]);
  stampBatch(bytes, { index: 1, term: 1, baseOffset: 5, appendTime: 1 });
  const read = async function* ({ uncommitted }: { uncommitted?: unknown }) {
    if (uncommitted === true) yield { bytes, firstOffset: 5, nextOffset: 7 };
  };
  const schedule = { nextOffset: 5 };
  const crons = new RecentCrons({
    replica: { endOffset: 7, read, member: { appliedIndex: 1, status: { lastIndex: 1 } } },
    schedule,
  });
  await crons.load(caller.signal);
  expect([crons.has('cron'), crons.has('single')]).toEqual([true, false]);
  schedule.nextOffset = 7;
  expect(crons.has('cron')).toBe(false);
});

it.each([
  ['is acknowledged', () => Promise.resolve()],
  ['is aborted', () => Promise.reject(new Error('aborted'))],
])('keeps a cron whose append %s before the leader has applied it, also across a reload', async (_, append) => {
  const member = { appliedIndex: 1, status: { lastIndex: 2 } };
  const replica = { endOffset: 5, member, read: vi.fn<() => never>() };
  const schedule = { nextOffset: 5 };
  const former = new RecentCrons({ replica, schedule });
  await former.during(new Set(['cron']), append).catch(() => {});
  expect(former.has('cron')).toBe(true);
  const crons = new RecentCrons({ replica, schedule }, former);
  expect(crons.has('cron')).toBe(true);
  [member.appliedIndex, replica.endOffset] = [2, 6];
  expect(crons.has('cron')).toBe(true);
  schedule.nextOffset = 6;
  expect(crons.has('cron')).toBe(false);
});
