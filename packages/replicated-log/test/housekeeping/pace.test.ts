import { setImmediate } from 'node:timers/promises';
import { sleep } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { beforeEach, expect, test } from 'vitest';
import { Housekeeper, type StepRequest } from '../../src/index.js';

let clock: SimulatedClock;
beforeEach(() => {
  clock = new SimulatedClock();
});

/** Runs a step, and returns when it began. */
async function beginningOf(
  housekeeper: Housekeeper,
  request: StepRequest,
  ms = 100,
  { signal } = new AbortController(),
) {
  let beganMs = Number.NaN;
  await housekeeper.inTurn(request, signal, async ({ count }) => {
    beganMs = clock.monotonicMs();
    await sleep(ms, clock);
    count(7);
  });
  return beganMs;
}

async function all<T>(steps: Promise<T>[]) {
  do await setImmediate();
  while (clock.runNext());
  return await Promise.all(steps);
}

test('gives all kinds of work a tenth of the time together, and counts their costs', async () => {
  const housekeeper = new Housekeeper({ clock });
  const kinds = ['moving', 'gathering', 'moving'] as const;
  expect(await all(kinds.map((kind) => beginningOf(housekeeper, { kind })))).toEqual([0, 1000, 2000]);
  expect(Object.fromEntries(housekeeper.costs)).toMatchObject({
    moving: { ms: 200, bytes: 14 },
    gathering: { ms: 100, bytes: 7 },
  });
});

test('lets urgent work go first, with less rest', async () => {
  const housekeeper = new Housekeeper({ clock });
  const steps = [0, 0, 0.5, 1].map((urgency) => beginningOf(housekeeper, { kind: 'cleaning', urgency }));
  expect(await all(steps)).toEqual([0, 1650, 650, 100]);
});

test('does not starve a step behind urgent ones', async () => {
  const housekeeper = new Housekeeper({ clock });
  const urgencies = [1, 0, ...new Array<number>(50).fill(1)];
  const began = await all(urgencies.map((urgency) => beginningOf(housekeeper, { kind: 'cleaning', urgency }, 1000)));
  expect(began[1]).toBe(30_000);
});

test('does not let many overdue steps hold up an urgent one', async () => {
  const housekeeper = new Housekeeper({ clock });
  const backlog = Array.from({ length: 50 }, () => beginningOf(housekeeper, { kind: 'shortening' }, 1000));
  const urgent = sleep(45_000, clock).then(() => beginningOf(housekeeper, { kind: 'cleaning', urgency: 1 }));
  const [beganMs] = await all([urgent, ...backlog]);
  expect(beganMs).toBe(46_000);
});

test('goes on after a step that hangs, fails or is aborted', async () => {
  const housekeeper = new Housekeeper({ clock });
  const request = { kind: 'moving', urgency: 1 } as const;
  const waiting = new AbortController();
  const steps = [
    beginningOf(housekeeper, request, 60_000),
    housekeeper.inTurn(request, new AbortController().signal, () => Promise.reject(new Error('failed'))).catch(String),
    beginningOf(housekeeper, request, 100, waiting).catch(String),
    beginningOf(housekeeper, request),
  ];
  waiting.abort('aborted');
  expect(await all<unknown>(steps)).toEqual([0, 'Error: failed', 'aborted', 5000]);
});

test('keeps the rate of one kind without delaying the others', async () => {
  const housekeeper = new Housekeeper({ clock });
  const scrub = { kind: 'scrub', bytesPerSecond: 1 } as const;
  const steps = [scrub, scrub, { kind: 'moving' } as const].map((request) => beginningOf(housekeeper, request, 0));
  expect(await all(steps)).toEqual([0, 7000, 0]);
});

test('runs one compaction at a time, and neither it nor an upload holds the turn of the disk', async () => {
  const housekeeper = new Housekeeper({ clock });
  const kinds = ['compaction', 'compaction', 'upload', 'upload', 'cleaning'] as const;
  const steps = kinds.map((kind) => beginningOf(housekeeper, { kind, urgency: 1 }, 60_000));
  expect(await all(steps)).toEqual([0, 60_000, 0, 0, 0]);
});
