import { origin } from '@commitlog/log';
import { encodeBatch } from '@commitlog/record';
import { expect, test } from 'vitest';
import { encodeTrim } from '../../src/entries/control-batches.js';
import { decodeState } from '../../src/state/derived-state.js';
import { LogState } from '../../src/state/log-state.js';
import { encodeMarker, type StoredMarker } from '../../src/transactions/marker.js';

const large = Number.MAX_SAFE_INTEGER - 1000;

/** Applies the next batch, whose positions have as many digits as possible. */
function apply(state: LogState, batch: Buffer, count = 0): void {
  const { index, nextOffset } = state.applied;
  state.apply(batch, { index: index + 1, term: large, nextOffset: nextOffset + count, appendTime: large });
}

function mark(state: LogState, kind: StoredMarker['kind'], id: number, page?: StoredMarker['page']): void {
  const transaction = { id: '\u0001', producerId: 2 ** 52 - id, epoch: 65_535, number: large, deadlineMs: large };
  apply(state, encodeMarker({ ...transaction, kind, subject: 'alice', page }));
}

function write(state: LogState, id: number): void {
  mark(state, 'begin', id);
  apply(state, encodeBatch([{ value: Buffer.from('tea') }], { producerId: 2 ** 52 - id, producerEpoch: 1 }), 1);
}

function stateAt(offset: number, producersMax?: number): LogState {
  const state = new LogState(producersMax);
  const start = { ...origin, index: offset, nextOffset: offset };
  state.resume({ start, applied: start, derived: start, metadata: '', producers: Buffer.alloc(0) });
  return state;
}

test.each(['open', 'aborted'])('the size of a state with %s transactions is within its bound', (kind) => {
  const state = stateAt(large);
  for (let id = 1; id <= 100; id += 1) {
    write(state, id);
    if (kind === 'aborted') mark(state, 'abort', id);
  }
  expect(state.encode().length).toBeLessThanOrEqual(state.encodedBytesMax);
});

test('remembers a limited number of producers', () => {
  const state = stateAt(0, 2);
  for (const id of [1, 2, 3]) mark(state, 'abort', id);
  expect(state.transactions!.saved.ended.map(({ producerId }) => 2 ** 52 - producerId)).toEqual([2, 3]);
});

test('a page replaces its ranges, and a trim drops both', () => {
  const state = stateAt(0);
  for (const id of [1, 2, 3]) {
    write(state, id);
    mark(state, 'abort', id, state.transactions!.aborted.nextPage(2));
  }
  expect(state.transactions!.aborted.saved).toMatchObject({
    ranges: [{ firstOffset: 2 }],
    pages: [{ index: 9, firstOffset: 0, endOffset: 2 }],
  });
  apply(state, encodeTrim(state.applied));
  expect(state.transactions!.aborted.size).toBe(0);
});

test('serves nothing while a page that its snapshot names has not arrived', () => {
  const leader = stateAt(1);
  write(leader, 1);
  mark(leader, 'abort', 1);
  mark(leader, 'abort', 2, leader.transactions!.aborted.nextPage(1));
  const member = new LogState();
  member.restore(leader.encode());
  write(member, 1);
  mark(member, 'abort', 1);
  expect(member.stableEnd.nextOffset).toBe(1);
  mark(member, 'abort', 2);
  expect(member.stableEnd.nextOffset).toBe(2);
});

test('a state has version 5 only until its transactions have expired', () => {
  const state = stateAt(0);
  write(state, 1);
  mark(state, 'commit', 1);
  expect(state.encode().toString()).toContain('"version":5');
  state.expire({ seenBeforeMs: { kafka: large + 1 } });
  expect(decodeState(state.encode()).transactions).toBeUndefined();
  expect(state.encode().toString()).toContain('"version":1');
});
