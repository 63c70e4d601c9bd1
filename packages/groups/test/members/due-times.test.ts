import { expect, test } from 'vitest';
import { DueTimes } from '../../src/members/due-times.js';

/** When the requests of each process arrive in the third second. */
function arrivalsOf(processes: number): number[] {
  const times = new DueTimes();
  // They have started within the first second, and their timers are up to 5 ms late.
  let arrivals = Array.from({ length: processes }, (_, at) => (at * 1000) / processes);
  for (let second = 1; second < 4; second += 1) {
    arrivals = arrivals.map((ms, at) => times.next(ms) + (at % 5));
    arrivals.sort((one, other) => one - other);
  }
  return arrivals;
}

test('a few processes send their requests together, once a second', () => {
  const arrivals = arrivalsOf(50);
  expect(arrivals.at(-1)! - arrivals[0]!).toBeLessThan(5);
  expect(arrivals[0]).toBe(3050);
});

test('the requests of many processes are spread', () => {
  const arrivals = arrivalsOf(500);
  for (let from = 3000; from < 4000; from += 100) {
    expect(arrivals.filter((ms) => ms >= from && ms < from + 100).length).toBeLessThanOrEqual(64);
  }
});
