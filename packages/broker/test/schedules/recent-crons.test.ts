import { encodeBatch, scheduleHeaders, stampBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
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
  const crons = new RecentCrons({ endOffset: 7, read }, schedule);
  await crons.load(caller.signal);
  expect([crons.has('cron'), crons.has('single')]).toEqual([true, false]);
  schedule.nextOffset = 7;
  expect(crons.has('cron')).toBe(false);
});
