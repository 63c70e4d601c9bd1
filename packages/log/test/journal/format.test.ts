import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  blockBytes,
  decodeJournal,
  emptiedBytes,
  encodeMark,
  entryName,
  firstSequence,
  logKey,
  RoundEncoder,
} from '../../src/journal/format.js';

const key = logKey('a1'.repeat(16), 'logs/with space/log');

function round(sequence: number, floor: number, ...writes: (readonly [position: number, bytes: Buffer])[]): Buffer {
  const encoder = new RoundEncoder(16);
  for (const [position, bytes] of writes) encoder.add(entryName(key, 'segment'), [bytes], position);
  return Buffer.from(encoder.take({ sequence, floor }));
}

function positionsIn(...blocks: Buffer[]) {
  const { logs, damage } = decodeJournal(Buffer.concat(blocks));
  const writes = logs.get(key)?.get('segment') ?? [];
  return { positions: writes.map(({ position }) => position), damage };
}

const short = Buffer.from('short');
const long = Buffer.alloc(2 * blockBytes, 'long');

it('returns the writes of a round, wherever they meet the ends of blocks', async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 9000 }), { minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.property(sizes, (lengths) => {
      const writes = lengths.map((length, at) => [2 ** 32 + at, Buffer.alloc(length, `write ${at}`)] as const);
      const found = decodeJournal(round(1, 1, ...writes))
        .logs.get(key)
        ?.get('segment');
      expect(found).toEqual(writes.map(([position, bytes]) => ({ position, bytes })));
    }),
  );
});

it('orders the rounds by their sequences, from the floor of the newest one', () => {
  const blocks = [round(4, 3, [40, short]), round(2, 1, [20, short]), round(3, 1, [30, long])];
  expect(positionsIn(...blocks)).toEqual({ positions: [30, 40], damage: undefined });
});

it('takes an incomplete round for torn if it is the newest, and otherwise for damage', () => {
  const [first, torn] = [round(1, 1, [10, short]), round(2, 1, [20, long]).subarray(blockBytes)];
  expect(positionsIn(first, torn)).toEqual({ positions: [10], damage: undefined });
  expect(positionsIn(first, torn, round(3, 1, [30, short]))).toEqual({
    positions: [10, 30],
    damage: '1 of its last 2 writes cannot be read',
  });
});

it('needs every round up to the mark, and a mark unless release 0.4.0 wrote the file', () => {
  const [first, second] = [0, 1].map((at) => round(firstSequence + at, firstSequence, [10 * at, short]));
  const mark = encodeMark({ sequence: firstSequence + 1, floor: firstSequence });
  expect(positionsIn(mark, first!, second!)).toEqual({ positions: [0, 10], damage: undefined });
  expect(positionsIn(mark, first!)).toEqual({ positions: [0], damage: '1 of its last 2 writes cannot be read' });
  expect(positionsIn(first!, second!).damage).toContain('where it ends');
  expect(positionsIn(round(1, 1, [10, short])).damage).toBeUndefined();
});

it('takes a blank file for damage, unless it is emptied, unfinished, or unused by release 0.4.0', () => {
  const isDamaged = (bytes: number, isExpected = true) => !!decodeJournal(Buffer.alloc(bytes), isExpected).damage;
  expect([0, 1, blockBytes].map((bytes) => isDamaged(bytes))).toEqual([true, true, true]);
  expect([isDamaged(emptiedBytes), isDamaged(blockBytes, false), isDamaged(2 ** 25)]).toEqual([false, false, false]);
});

it('never takes the value of a record for a round', () => {
  const forged = round(9, 9, [90, short]);
  for (let before = 3900; before < 4100; before += 1) {
    const torn = round(1, 1, [10, Buffer.concat([Buffer.alloc(before), forged])]).subarray(blockBytes);
    expect(positionsIn(torn).positions).toEqual([]);
  }
});

it('allocates the name of an entry outside the buffer pool', () => {
  const name = entryName(key, 'segment');
  expect(name.buffer.byteLength).toBe(name.length);
});
