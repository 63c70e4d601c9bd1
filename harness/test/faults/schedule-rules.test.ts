import { expect, it } from 'vitest';
import type { ScheduleChange } from '../../faults/everything/model.js';
import { brokenPromisesOf, changesAt } from '../../faults/everything/schedule-rules.js';

const set: ScheduleChange = { value: { key: 'a', number: 0 }, dueMs: 100, sentMs: 10, acknowledgedMs: 20 };
const cancel = (acknowledgedMs?: number) => ({ value: { key: 'a', number: 1 }, sentMs: 30, acknowledgedMs });
const delivery = { value: set.value, appendedMs: 100, dueMs: 100 };
const tick = (dueMs: number, appendedMs = dueMs) => ({ value: { key: 'tick', number: 0 }, appendedMs, dueMs });

it.each<[string, ...Parameters<typeof brokenPromisesOf>, string[]]>([
  ['a delivery and two ticks', [set], [delivery, tick(1000), tick(2000)], []],
  ['a delivery despite a late cancellation', [set, cancel(100)], [delivery], []],
  ['no delivery after a cancellation without an answer', [set, cancel()], [], []],
  ['a second delivery', [set], [delivery, delivery], ['duplicated']],
  ['a repeated tick', [], [tick(1000), tick(1000, 1001)], ['duplicated']],
  ['the delivery of a refused entry', [{ ...set, isRefused: true }], [delivery], ['duplicated']],
  ['a missing delivery', [set, { ...cancel(), isRefused: true }], [], ['lost']],
  ['an early delivery', [set], [{ ...delivery, appendedMs: 99, dueMs: 99 }], ['early']],
  ['an early tick', [], [tick(1000, 999)], ['early']],
  ['a delivery despite a cancellation in time', [set, cancel(99)], [delivery], ['withoutEffect']],
  ['a point that may lack the cancellation', changesAt([set, cancel(40)], 25, 35), [delivery], []],
  ['a point before the cancellation', changesAt([set, cancel(40)], 21, 29), [], ['lost']],
  ['a point before the entry', changesAt([set], 0, 9), [delivery], ['duplicated']],
])('judges %s', (_, changes, deliveries, faults) => {
  expect(brokenPromisesOf(changes, deliveries).map(({ fault }) => fault)).toEqual(faults);
});
