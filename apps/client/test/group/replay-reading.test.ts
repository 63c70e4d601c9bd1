import { setImmediate as turn } from 'node:timers/promises';
import { groupsV1 } from '@commitlog/api/client';
import { sleep } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { ReplayReading } from '../../src/group/reading/replay-reading.js';

it.each([10, 600])('learns of further letters in short turns, if an answer takes %i ms', async (answerMs) => {
  const clock = new SimulatedClock();
  let endOffset = 0n;
  const readDeadLetters = async () => {
    await sleep(answerMs, clock);
    return groupsV1.ReadDeadLettersResponse.fromPartial({ endOffset });
  };
  const reading = new ReplayReading(groupsV1.ReadDeadLettersRequest.fromPartial({}), { clock, readDeadLetters });
  let seen: number | undefined;
  for (let turns = 0; turns < 16; turns += 1) {
    if (turns === 4) endOffset = 5n;
    const over = new AbortController();
    const source = reading.read(0, over.signal);
    const ended = source[Symbol.asyncIterator]().next();
    clock.advance(250);
    await turn();
    over.abort();
    await ended;
    seen = source.endOffset;
  }
  expect(seen).toBe(5);
});
