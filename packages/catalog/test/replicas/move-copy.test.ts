import { getEventListeners, once } from 'node:events';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { MoveCopy } from '../../src/replicas/move-copy.js';

/** Copies a log in one step. @param inTurn stands for the housekeeper */
function startCopy(inTurn: (request: unknown, signal: AbortSignal) => Promise<unknown>) {
  const [clock, move] = [new SimulatedClock(), new AbortController()];
  const log = { isFrozen: false, moveSource: () => ({ stepsLeft: () => 0 }) };
  const copy = new MoveCopy({ stepBytes: 1024 }, { log, housekeeper: { inTurn }, clock, signal: move.signal } as never);
  return { clock, move, copied: copy.catchUpInTurns(0, () => false) };
}

it('leaves no timer and no listener behind after a quick step', async () => {
  const { clock, move, copied } = startCopy(async () => {});
  await copied;
  expect([clock.nextTimerMs(), getEventListeners(move.signal, 'abort')]).toEqual([undefined, []]);
});

it('stops waiting for its turn as soon as the move is aborted', async () => {
  const { move, copied } = startCopy((_, signal) => once(signal, 'abort'));
  move.abort(new Error('the node stops'));
  await expect(copied).rejects.toThrow('the node stops');
});
