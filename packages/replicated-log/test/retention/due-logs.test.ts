import { origin } from '@commitlog/log';
import { expect, test } from 'vitest';
import { CarriedLogs } from '../../src/carried/carried-logs.js';
import { carriedBatch } from '../../src/carried/carried-part.js';
import { DueLogs } from '../../src/retention/due-logs.js';
import { batchOf } from '../logs.js';

/** Each entry of the group has its index as its time. */
const positionOf = (index: number) => ({ ...origin, index, appendTime: index });

test.each([
  { entry: 50, isCopied: false, bound: 10 },
  { entry: 150, isCopied: false, bound: 100 },
  { entry: 150, isCopied: true, bound: 0 },
])('bounds the age of a part without a time of its own: %j', async ({ entry, isCopied, bound }) => {
  const log = new CarriedLogs().of('tea');
  const after = { index: 1, term: 1, nextOffset: 1, appendTime: entry };
  log.partList.append(carriedBatch(after, entry, 100), { before: origin, isCopied, written: 0 });
  log.state.apply(batchOf(['a']), after);
  const segments = [0, 100, 200].map((index) => ({ base: positionOf(index) })) as never;
  const groupLog = { segments, positionAt: async (index: number) => positionOf(index) };
  const due = new DueLogs({ groupLog, carried: { firstNeeded: 10 } });
  await due.refresh();

  expect([1000, 1001].map((ageMs) => due.mayBeDue(log, { ageMsMax: 1000 }, bound + ageMs))).toEqual([false, true]);
});
