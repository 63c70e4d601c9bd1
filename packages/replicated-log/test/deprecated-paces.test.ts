// oxlint-disable typescript/no-deprecated -- released programs use them
import { SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { BackgroundBudget, CompactionPace, CompactionSpace, ScrubPace } from '../src/index.js';
import { compactionSettingsOf, ownersOf } from '../src/owners.js';

const clock = new SimulatedClock();

test.each([
  { budget: new BackgroundBudget({ clock }) },
  { scrubPace: new ScrubPace() },
  { compaction: { pace: new CompactionPace() } },
])('logs that are given the same pace share a housekeeper: %o', (pace) => {
  const { housekeeper } = ownersOf({ clock, ...pace });
  expect(ownersOf({ clock, ...pace }).housekeeper).toBe(housekeeper);
  expect(ownersOf({ clock }).housekeeper).not.toBe(housekeeper);
});

test('logs with the same pace of compaction take turns, also if only one has a budget', () => {
  const compaction = { pace: new CompactionPace() };
  const { housekeeper } = ownersOf({ clock, compaction });
  expect(ownersOf({ clock, compaction, budget: new BackgroundBudget({ clock }) }).housekeeper).toBe(housekeeper);
});

test('a budget runs steps, and counts their costs', async () => {
  const budget = new BackgroundBudget({ clock });
  await budget.run({ kind: 'moving' }, async () => 7);
  expect(budget.costs).toMatchObject({ moving: { bytes: 7 }, erasing: { bytes: 0 } });
});

test('a pace sets the rate of compaction, and a space is the budget of the disk', async () => {
  const pace = new CompactionPace({ bytesPerSecond: 5 });
  expect(compactionSettingsOf({ compaction: {} }, { pace })).toEqual({ bytesPerSecond: 5 });
  const space = new CompactionSpace({ clock, ask: async () => undefined });
  await space.answer('a', 0, 'orders');
  expect(ownersOf({ clock, compaction: { space } }).diskBudget.isLeftOutBy('a', 'orders')).toBe(true);
});
