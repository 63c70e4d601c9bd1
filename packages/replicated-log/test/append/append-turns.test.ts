import type { RaftGroup } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import { expect, it, vi } from 'vitest';
import { AppendTurns } from '../../src/append/append-turns.js';
import { batchOf, Logs, valuesIn } from '../logs.js';

it.each([
  [32, 300],
  [16, 40_000],
  [4, 2 ** 20],
])('lets %i logs propose %i bytes in each turn of the event loop, in their order', async (count, bytes) => {
  const due: (() => void)[] = [];
  const after: Clock['after'] = (_delayMs, callback) => {
    due.push(callback);
    return { cancel: () => {} };
  };
  // oxlint-disable-next-line typescript/no-deprecated -- released programs use it
  const turns = new AppendTurns({ clock: { after, monotonicMs: () => 0, wallMs: () => 0 } });
  const proposed: number[] = [];
  const propose = async (log: number): Promise<void> => {
    await turns.take(bytes);
    proposed.push(log);
  };
  const perTurn: number[][] = [];
  for (let log = 0; log < 2 * count + 2; log += 1) void propose(log);
  for (let turn = 0; turn < 3; turn += 1) {
    await Promise.resolve();
    perTurn.push(proposed.splice(0));
    if (turn === 1) void propose(2 * count + 2);
    for (const callback of due.splice(0)) callback();
  }
  expect(perTurn.map(({ length }) => length)).toEqual([count, count, 3]);
  expect(perTurn.flat()).toEqual(Array.from({ length: 2 * count + 3 }, (_, log) => log));
  expect(due).toEqual([]);
});

it.each([false, true])('proposes the appends of one turn together; with turns: %s', async (hasTurns) => {
  const logs = new Logs('sets');
  // oxlint-disable-next-line typescript/no-deprecated -- released programs use it
  if (hasTurns) logs.turns = new AppendTurns({ clock: logs.clock });
  const log = logs.logs[await (await logs.startAll()).leader()]!;
  await logs.settled(log.append(batchOf(['first'])));
  const proposeAll = vi.spyOn(log.member as RaftGroup, 'proposeAll');
  await logs.settled(Promise.all(['a', 'b', 'c'].map((value) => log.append(batchOf([value])))));
  expect(proposeAll.mock.calls.map(([entries]) => entries.length)).toEqual([3]);
  expect(await valuesIn(log)).toEqual(['0 first', '1 a', '2 b', '3 c']);
  await logs.stop();
});

it('proposes a set at once when its caller says that it is complete', async () => {
  const logs = new Logs('sets');
  const log = logs.logs[await (await logs.startAll()).leader()]!;
  await logs.settled(log.append(batchOf(['first'])));
  const { lastIndex } = log.member.status;
  const appends = ['a', 'b'].map((value) => log.append(batchOf([value])));
  log.proposeAppends();
  expect(log.member.status.lastIndex).toBe(lastIndex + 2);
  await logs.settled(Promise.all(appends));
  await logs.stop();
});
