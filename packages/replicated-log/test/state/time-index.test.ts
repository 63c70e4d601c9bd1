import { compressBatch, encodeBatch, stampBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { decodeState } from '../../src/state/derived-state.js';
import { LogState } from '../../src/state/log-state.js';

/** Two records fill a range. */
const value = Buffer.alloc(2 * 1024 * 1024);
const limits = { batchBytesMax: 8 * 1024 * 1024 };
const appendTime = 7000;

function apply(state: LogState, times: readonly number[], { isCompressed = false } = {}): void {
  const records = times.map((time) => ({ value, time }));
  const plain = encodeBatch(records, limits);
  const batch = isCompressed ? compressBatch(plain) : plain;
  const { index, nextOffset: baseOffset } = state.applied;
  stampBatch(batch, { index: index + 1, term: 1, baseOffset, appendTime });
  state.apply(batch);
}

function restarted(state: LogState, changes = {}): LogState {
  const again = new LogState();
  again.resume({ ...decodeState(state.encode()), ...changes });
  return again;
}

function highestTimes(state: LogState): (number | undefined)[] {
  return Array.from({ length: state.applied.nextOffset }, (_, offset) => state.timeRangeAt(offset)?.highestTime);
}

it('keeps the highest time of each range across a restart, until a trim', () => {
  const state = new LogState();
  apply(state, [9, 3]);
  const afterFirst = state.applied;
  apply(state, [4, 0]);
  apply(state, [5]);
  expect(state.encodedBytesMax).toBeGreaterThanOrEqual(state.encode().length);
  const again = restarted(state);
  apply(again, [6]);
  expect(highestTimes(again)).toEqual([9, 9, appendTime, appendTime, 6, 6]);
  again.trimmed(afterFirst);
  expect(highestTimes(again)).toEqual([undefined, undefined, appendTime, appendTime, 6, 6]);
});

it('knows no time for a range with a compressed batch, also after a restart', () => {
  const state = new LogState();
  apply(state, [99], { isCompressed: true });
  apply(state, [1, 2]);
  apply(state, [3]);
  for (const each of [state, restarted(state)])
    expect(highestTimes(each)).toEqual([undefined, undefined, undefined, 3]);
});

it('knows no time for the records before a state of an earlier release', () => {
  const state = new LogState();
  apply(state, [98, 99]);
  apply(state, [97]);
  const upgraded = restarted(state, { times: undefined });
  apply(upgraded, [1]);
  expect(highestTimes(upgraded)).toEqual([undefined, undefined, undefined, 1]);
});
