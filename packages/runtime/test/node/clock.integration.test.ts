import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { nodeClock } from '../../src/node/index.js';

test('the monotonic clock never goes back', () => {
  const readings = Array.from({ length: 100_000 }, () => nodeClock.monotonicMs());
  expect(readings.every((reading, at) => at === 0 || reading >= readings[at - 1]!)).toBe(true);
});

test('the wall clock returns whole milliseconds since 1970', () => {
  expect(Number.isInteger(nodeClock.wallMs())).toBe(true);
  expect(nodeClock.wallMs()).toBeGreaterThan(Date.UTC(2025, 0, 1));
});

test('a timer without delay runs after the current turn', async () => {
  let hasReturned = false;
  await new Promise<void>((done, fail) => {
    nodeClock.after(0, () => (hasReturned ? done() : fail(new Error('called back before `after` returned'))));
    hasReturned = true;
  });
});

test("a timer is never early, despite Node's rounding", async () => {
  const lateness = Array.from({ length: 40 }, async (_, at) => {
    const delayMs = 5 + at * 0.7;
    const startMs = nodeClock.monotonicMs();
    await new Promise<void>((done) => nodeClock.after(delayMs, done));
    return nodeClock.monotonicMs() - startMs - delayMs;
  });
  expect(Math.min(...(await Promise.all(lateness)))).toBeGreaterThanOrEqual(0);
});

test('a cancelled timer does not run', async () => {
  const called: string[] = [];
  const cancelled = nodeClock.after(1, () => called.push('cancelled'));
  cancelled.cancel();
  cancelled.cancel();
  await new Promise<void>((done) => nodeClock.after(20, done));
  expect(called).toEqual([]);
});

test('refuses delays that `setTimeout` would change to 1 ms', () => {
  for (const delayMs of [-1, 2 ** 31, Number.POSITIVE_INFINITY, Number.NaN]) {
    expect(() => nodeClock.after(delayMs, () => {})).toThrow(RangeError);
  }
  let hasRun = false;
  nodeClock
    .after(2 ** 31 - 1, () => {
      hasRun = true;
    })
    .cancel();
  expect(hasRun).toBe(false);
});

test.each([
  { delayMs: 0, waits: true },
  { delayMs: 1, waits: true },
  { delayMs: 60_000, waits: false },
])('a process with nothing else to do waits for a timer of $delayMs ms: $waits', ({ delayMs, waits }) => {
  const program = `
    import { nodeClock } from '@commitlog/runtime/node';
    nodeClock.after(${delayMs}, () => console.log('called'));
  `;
  const { stdout } = spawnSync(
    process.execPath,
    ['--conditions=@commitlog/source', '--import', 'tsx', '--input-type=module', '--eval', program],
    { cwd: fileURLToPath(new URL('../..', import.meta.url)), encoding: 'utf8' },
  );
  expect(stdout).toBe(waits ? 'called\n' : '');
});
