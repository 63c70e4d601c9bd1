import { expect, test } from 'vitest';
import { type Counts, driftOf, problemsOf, type Sample } from '../../soak/judge.js';
import { type Keeping, Ledger } from '../../soak/ledger.js';

/** The records 0 to 2 were sent at the time 0, and 3 to 5 at 100. Record 6 is in flight. */
function ledgerAt(nowMs: number, keeping: Keeping): Ledger {
  let ageMs = 0;
  const ledger = new Ledger('orders', keeping, () => ageMs);
  for (ageMs of [0, 100]) {
    ledger.take(3);
    ledger.settle();
  }
  ageMs = nowMs;
  ledger.take(1);
  return ledger;
}

test.each<[string, Keeping, number[], number, number]>([
  ['all acknowledged records', {}, [0, 1, 2, 3, 4, 5], 0, 0],
  ['a record in flight', {}, [0, 1, 2, 3, 4, 5, 6], 0, 0],
  ['no records', {}, [], 6, 0],
  ['gaps at its start, middle and end', {}, [1, 3, 4], 3, 0],
  ['a repeated batch', {}, [0, 1, 2, 1, 2, 3, 4, 5], 0, 2],
  ['records out of order', {}, [0, 2, 1, 3, 4, 5], 1, 1],
  ['a record that was never sent', {}, [0, 1, 2, 3, 4, 5, 7], 0, 1],
  ['expired records removed', { maxAgeMs: 200 }, [3, 4, 5], 0, 0],
  ['records removed too early', { maxAgeMs: 201 }, [3, 4, 5], 3, 0],
  ['replaced values removed', { keys: 3 }, [1, 4, 5], 0, 0],
  ['the last value of a key removed', { keys: 3 }, [1, 5], 1, 0],
])('judges a log with %s', async (_what, keeping, stored, lost, duplicated) => {
  expect(await ledgerAt(200, keeping).compare(stored)).toEqual({ lost, duplicated });
});

test('accepts that the record of a failed append is stored or not', async () => {
  const ledger = ledgerAt(200, {});
  ledger.noteFailed([1, 2]);
  expect(await ledger.compare([0, 2, 3, 4, 5])).toEqual({ lost: 0, duplicated: 0 });
});

test('divides the mean of the last quarter by that of the second', () => {
  const samples: Sample[] = [99, 99, 10, 30, 99, 99, 50, 10].map((heapBytes, round) => ({
    records: round < 4 ? 200 : 100,
    nodes: [{ heapBytes, diskBytes: 7, cpuMs: 5 }],
  }));
  expect(driftOf(samples)).toEqual({ cpuPerRecord: 2, heap: 1.5, disk: 1 });
});

const counts: Counts = { acknowledged: 1, lost: 0, duplicated: 0, failed: 0 };

/** Each figure is 1,000 in the first half. */
function samplesOf(length: number, later: Partial<Sample['nodes'][number]>): Sample[] {
  const use = { heapBytes: 1000, diskBytes: 1000, cpuMs: 1000 };
  return Array.from({ length }, (_, at) => ({ records: 1, nodes: [at < length / 2 ? use : { ...use, ...later }] }));
}

test.each([{ acknowledged: 0 }, { lost: 1 }, { duplicated: 1 }, { failed: 1 }])('fails a run with %j', (change) => {
  expect(problemsOf({ ...counts, ...change }, samplesOf(4, {}))).toHaveLength(1);
});

test.each([
  [100, { heapBytes: 1200, diskBytes: 1200, cpuMs: 3000 }, 0],
  [100, { heapBytes: 1210 }, 1],
  [100, { diskBytes: 1210 }, 1],
  [4, { heapBytes: 1210 }, 1],
  [4, { diskBytes: 3000 }, 0],
  [4, { diskBytes: 3010 }, 1],
  [0, {}, 2],
])('judges %i samples that rise to %j', (length, later, problems) => {
  expect(problemsOf(counts, samplesOf(length, later))).toHaveLength(problems);
});
