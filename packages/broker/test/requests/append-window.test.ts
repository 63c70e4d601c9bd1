import { setImmediate as nextTurn } from 'node:timers/promises';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { AppendQueue, type AppendQueueComponents } from '../../src/requests/append-queue.js';
import { AppendWindow } from '../../src/requests/append-window.js';

/** A session with a backlog of batches for a replica on its node. */
function backlog(bytes: number) {
  const clock = new SimulatedClock();
  const appender = { replica: {} };
  const ways = { known: () => appender, behind: () => () => appender };
  const components = { ways, hold: { reset() {} }, window: new AppendWindow(clock), onIdle() {} };
  const queue = new AppendQueue(components as unknown as AppendQueueComponents);
  const inFlight: (() => void)[] = [];
  const sent: number[] = [];
  for (let number = 0; number < 2000; number += 1) {
    void queue.add({
      ...{ wanted: {}, bytes, hasProducer: false, needsPrevious: false },
      waits: () => ({ forRoom: true, forLeader: true }),
      send: () => {
        sent.push(number);
        return new Promise((resolve) => inFlight.push(() => resolve({} as never)));
      },
    });
  }
  const answer = async (rounds: number, afterMs: number) => {
    for (let round = 0; round < rounds; round += 1) {
      clock.advance(afterMs);
      for (const store of inFlight.splice(0)) store();
      await nextTurn();
    }
  };
  return { inFlight, sent, answer };
}

it('sends more while answers are quick, and keeps the backlog when they are slow', async () => {
  const { inFlight, sent, answer } = backlog(256 * 1024);
  expect(inFlight).toHaveLength(4);
  await answer(8, 10);
  expect(inFlight).toHaveLength(128);
  await answer(8, 500);
  expect(inFlight).toHaveLength(4);
  expect(sent).toEqual([...sent.keys()]);
});

it('sends more to distant nodes, whose answers are never quick', async () => {
  const { inFlight, answer } = backlog(256 * 1024);
  await answer(8, 400);
  expect(inFlight).toHaveLength(128);
});

it('sends batches that exceed the window one at a time', async () => {
  const { sent, answer } = backlog(8 * 1024 * 1024);
  await answer(2, 1000);
  expect(sent).toEqual([0, 1, 2]);
});
