import { setImmediate } from 'node:timers/promises';
import { sleep } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { beforeEach, expect, test } from 'vitest';
import { BackgroundBudget, type BackgroundRequest } from '../src/index.js';

let clock: SimulatedClock;
beforeEach(() => {
  clock = new SimulatedClock();
});

/** Runs a step, and returns when it began. */
async function beginningOf(budget: BackgroundBudget, request: BackgroundRequest, ms = 100) {
  let beganMs = Number.NaN;
  await budget.run(request, async () => {
    beganMs = clock.monotonicMs();
    await sleep(ms, clock);
    return 7;
  });
  return beganMs;
}

async function all<T>(steps: Promise<T>[]) {
  do await setImmediate();
  while (clock.runNext());
  return await Promise.all(steps);
}

test('gives all kinds of work a tenth of the time together, and counts their costs', async () => {
  const budget = new BackgroundBudget({ clock });
  const kinds = ['moving', 'gathering', 'moving'] as const;
  expect(await all(kinds.map((kind) => beginningOf(budget, { kind })))).toEqual([0, 1000, 2000]);
  expect(budget.costs).toMatchObject({ moving: { ms: 200, bytes: 14 }, gathering: { ms: 100, bytes: 7 } });
});

test('lets urgent work go first, with less rest', async () => {
  const budget = new BackgroundBudget({ clock });
  const steps = [0, 0, 0.5, 1].map((urgency) => beginningOf(budget, { kind: 'cleaning', urgency }));
  expect(await all(steps)).toEqual([0, 1650, 650, 100]);
});

test('does not starve a step behind urgent ones', async () => {
  const budget = new BackgroundBudget({ clock });
  const urgencies = [1, 0, ...new Array<number>(50).fill(1)];
  const began = await all(urgencies.map((urgency) => beginningOf(budget, { kind: 'cleaning', urgency }, 1000)));
  expect(began[1]).toBe(30_000);
});

test('goes on after a step that hangs, fails or is aborted', async () => {
  const budget = new BackgroundBudget({ clock });
  const request = { kind: 'moving', urgency: 1 } as const;
  const waiting = new AbortController();
  const steps = [
    beginningOf(budget, request, 60_000),
    budget.run(request, () => Promise.reject(new Error('failed'))).catch(String),
    beginningOf(budget, { ...request, signal: waiting.signal }).catch(String),
    beginningOf(budget, request),
  ];
  waiting.abort('aborted');
  expect(await all<unknown>(steps)).toEqual([0, 'Error: failed', 'aborted', 5000]);
});
