import { expect, test } from 'vitest';
import { AnswerTime } from '../../src/cluster/answer-time.js';
import { VirtualClock } from '../append/network.js';

test('waits longer only while answers are slow, and for 5 s at most', async () => {
  const clock = new VirtualClock();
  const time = new AnswerTime(clock);
  const overdueAfter = (ms: number) => {
    for (let answer = 0; answer < 100; answer += 1) time.note(ms);
    return Math.round(time.overdueMs(1000));
  };
  expect([50, 800, 50, 60_000].map(overdueAfter)).toEqual([1000, 2400, 1000, 5000]);
  await clock.pass(16_000);
  time.note(4000);
  expect(time.overdueMs(1000)).toBe(1000);
});
