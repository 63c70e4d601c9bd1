import { expect, it } from 'vitest';
import type { Clock } from '../src/clock.js';
import { Pace } from '../src/pace.js';

/** Queues 100 items, ten for each turn. `turn` returns those that were worked on so far. */
function queued() {
  const timers: (() => void)[] = [];
  const clock = { after: (_: number, run: () => void) => timers.push(run) && { cancel() {} } } as unknown as Clock;
  const connection = new AbortController();
  const pace = new Pace({ clock, signal: connection.signal }, 10);
  const done: number[] = [];
  const all = Promise.allSettled(Array.from({ length: 100 }, (_, at) => pace.run(async () => done.push(at))));
  const turn = async () => {
    for (const run of timers.splice(0)) run();
    await new Promise(setImmediate);
    return [...done];
  };
  return { connection, all, turn };
}

it('works on a few items in each turn of the event loop, in order', async () => {
  const { turn } = queued();
  let done: number[] = [];
  for (let turns = 0; turns < 11; turns += 1) {
    const before = done.length;
    done = await turn();
    expect(done.length - before).toBeLessThanOrEqual(20);
  }
  expect(done).toEqual(Array.from({ length: 100 }, (_, at) => at));
});

it('skips the other items when the connection has closed', async () => {
  const { connection, all, turn } = queued();
  const done = await turn();
  connection.abort('closed');
  for (let turns = 0; turns < 11; turns += 1) expect(await turn()).toEqual(done);
  expect((await all).at(-1)).toEqual({ status: 'rejected', reason: 'closed' });
});

it('lets callers that arrive together continue a few at a time, in order', async () => {
  const timers: (() => void)[] = [];
  const clock = { after: (_: number, run: () => void) => timers.push(run) && { cancel() {} } } as unknown as Clock;
  const pace = new Pace({ clock }, 3);
  const continued: number[] = [];
  for (let at = 0; at < 8; at += 1) void pace.next().then(() => continued.push(at));
  const turns: number[][] = [];
  for (let turn = 0; turn < 3; turn += 1) {
    await new Promise(setImmediate);
    turns.push(continued.splice(0));
    for (const run of timers.splice(0)) run();
  }
  expect(turns).toEqual([
    [0, 1],
    [2, 3, 4],
    [5, 6, 7],
  ]);
});
