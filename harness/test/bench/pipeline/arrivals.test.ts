import { expect, it } from 'vitest';
import { Arrivals, keyCount, numberAfter } from '../../../bench/pipeline/arrivals.js';

it('accepts keys in any order, and counts a repeated record once', () => {
  const arrivals = new Arrivals();
  expect([1, keyCount + 1, 0, 1].map((number) => arrivals.add(number))).toEqual([true, true, true, false]);
  expect(arrivals).toMatchObject({ count: 3, repeated: 1 });
});

it('rejects a record when an earlier one of its key is missing', () => {
  expect(() => new Arrivals().add(keyCount + 5)).toThrow('expected record 5 next');
});

it('accepts the records of many clients, however far one is ahead of the others', () => {
  const [arrivals, clients, recordsOfClient] = [new Arrivals(), 64, 500];
  for (let client = 0; client < clients; client += 1) {
    for (let sent = 0, number = client; sent < recordsOfClient; sent += 1, number = numberAfter(number, clients)) {
      arrivals.add(number);
    }
  }
  expect(arrivals).toMatchObject({ count: clients * recordsOfClient, repeated: 0 });
});
