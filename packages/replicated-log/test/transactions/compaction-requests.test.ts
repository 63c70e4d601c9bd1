import { expect, it, onTestFinished } from 'vitest';
import { KeyedLogs } from '../compaction/keyed-logs.js';
import { Transactional, writePlain } from './transactional.js';

/** A request that has met the open transaction `first`, and has had time for its runs. */
async function blockedRequest() {
  const logs = new KeyedLogs('requests');
  onTestFinished(() => logs.finish());
  const log = await (await logs.startAll()).leading();
  const [first, later] = [new Transactional(logs, log, 'a'), new Transactional(logs, log, 'b')];
  await writePlain(logs, log, 'a=1 a=2 b=1 c=1');
  await first.begin('b=2');
  const answer = await logs.settled(log.compact());
  /** Asks as the SDK does, for a second. */
  const ask = async (since = answer.since) => {
    for (let polls = 0; polls < 10; polls += 1) {
      await logs.settled(log.compact(since));
      await logs.pass(100);
    }
    return await logs.settled(log.compact(since));
  };
  return { logs, log, first, later, answer, ask };
}

it('compacts up to the stable end at once, and only then waits', async () => {
  const { logs, answer, ask } = await blockedRequest();
  expect(answer).toMatchObject({ isDone: false, isBlocked: false });
  const waiting = await ask();
  expect(waiting).toMatchObject({ isDone: false, isBlocked: true, last: { recordsBefore: 4, recordsAfter: 3 } });
  expect(await logs.served()).toBe('1:a=2 2:b=1 3:c=1');
  expect(await ask()).toEqual(waiting);
});

it.each([
  ['commit', '1:a=2 3:c=1 4:b=2'],
  ['abort', '1:a=2 2:b=1 3:c=1'],
] as const)('is done after the %s, although a later transaction is open', async (outcome, records) => {
  const { logs, log, first, later, ask } = await blockedRequest();
  await ask();
  await later.begin('c=2');
  // This request must not make the first one wait for the later transaction.
  const second = await logs.settled(log.compact());
  await first.mark(outcome);
  expect(await ask()).toMatchObject({ isDone: true });
  expect(await logs.served()).toBe(records);
  expect(await ask(second.since)).toMatchObject({ isDone: false, isBlocked: true });
});
