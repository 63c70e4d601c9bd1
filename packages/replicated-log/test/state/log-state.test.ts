import { positionAfter } from '@commitlog/log';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { describe, expect, test } from 'vitest';
import { CarriedLogs } from '../../src/carried/carried-logs.js';
import { encodeRegistration, encodeTrim } from '../../src/entries/control-batches.js';
import { decodeState } from '../../src/state/derived-state.js';
import { LogState } from '../../src/state/log-state.js';

/**
 * A log in which a producer appends one record after the other, and the sixth batch trims the first
 * three.
 */
const log = [
  encodeRegistration({ id: 0, epoch: 0, subject: 'ann', name: 'x' }),
  ...[0, 1, 2, 3].map(data),
  encodeTrim({ index: 3, term: 1, nextOffset: 2, appendTime: 1003 }),
  ...[4, 5].map(data),
];
for (const [at, batch] of log.entries()) {
  const baseOffset = log.slice(0, at).reduce((sum, before) => sum + before.readUInt32LE(32), 0);
  stampBatch(batch, { index: at + 1, term: 1, baseOffset, appendTime: 1001 + at });
}

function data(baseSequence: number): Buffer {
  return encodeBatch([{ value: Buffer.from(`${baseSequence}`) }], { producerId: 1, baseSequence });
}

function applied(state: LogState, first: number, last: number): LogState {
  for (const batch of log.slice(first - 1, last)) state.apply(batch);
  return state;
}

const whole = applied(new LogState(), 1, log.length);

describe('a state that was restored from a snapshot', () => {
  const restored = (): LogState => {
    const state = new LogState();
    state.restore(whole.encode());
    return state;
  };

  test('serves no batch after the start before it was applied on this member', () => {
    const state = restored();
    expect([state.start.index, state.applied]).toEqual([3, positionAfter(log[2]!)]);
    expect(applied(state, 4, 5).applied).toEqual(positionAfter(log[4]!));
  });

  test('counts the batches in the snapshot only once', () => {
    expect(applied(restored(), 4, log.length).encode()).toEqual(whole.encode());
  });

  test('reaches the same state when it is saved before all of those batches arrived', () => {
    const again = new LogState();
    again.resume(decodeState(applied(restored(), 4, 5).encode()));
    expect(again.applied).toEqual(positionAfter(log[4]!));
    expect(applied(again, 6, log.length).encode()).toEqual(whole.encode());
  });

  test('ignores a snapshot of batches that it has applied', () => {
    const state = applied(new LogState(), 1, log.length);
    state.restore(applied(new LogState(), 1, 7).encode());
    expect(state.encode()).toEqual(whole.encode());
  });
});

test('never moves the start back, even if a later batch says so', () => {
  const state = applied(new LogState(), 1, log.length);
  const back = encodeTrim({ index: 2, term: 1, nextOffset: 1, appendTime: 1002 });
  stampBatch(back, { index: 9, term: 1, baseOffset: 6, appendTime: 1009 });
  state.apply(back);
  expect(state.start.index).toBe(3);
});

describe('the bound for the encoded size', () => {
  const large = 2 ** 52;
  const textOf = (at: number): string => `${at}`.padEnd(40, '\u0001€"');
  const changes: Record<string, (at: number, state: LogState, carried: CarriedLogs) => void> = {
    producers: (at, { producers }) => {
      const opening = producers.opening({ subject: textOf(0), name: textOf(at % 2 === 0 ? 0 : at), groupEpoch: large });
      producers.opened(opening, large + at);
      const { id, epoch } = producers.named(opening)!;
      for (let sequence = 0; sequence < at % 100; sequence += 1) {
        producers.appended(id, epoch, {
          sequence,
          count: 1,
          baseOffset: large + 100 * at + sequence,
          term: 1,
          appendTime: large,
        });
      }
    },
    'HTTP requests': (at, { requests }) => {
      const producer = { id: textOf(at % 2 === 0 ? 0 : at), owner: textOf(0), epoch: large, sequence: large };
      requests.apply({ producer, streamSequence: textOf(at), close: true });
    },
    'logs that share the group': (at, _state, carried) => {
      const entry = { index: large + at, term: large, nextOffset: 0, appendTime: large };
      carried.apply({ kind: 'append', log: `${at % 20}`.padEnd(100, '.'), batch: data(0) }, entry);
    },
  };

  test.each(Object.entries(changes))('is close above the size of %s, also after a restart', (_name, change) => {
    const carried = new CarriedLogs({ rangeBytes: 1 });
    const state = new LogState(30, carried);
    for (let at = 0; at < 300; at += 1) {
      change(at, state, carried);
      expect(state.encodedBytesMax).toBeGreaterThanOrEqual(state.encode().length);
    }
    expect(state.encodedBytesMax).toBeLessThan(3 * state.encode().length);
    const restarted = new LogState(30, new CarriedLogs());
    restarted.resume(decodeState(state.encode()));
    expect(restarted.encodedBytesMax).toBe(state.encodedBytesMax);
  });
});
