import { expect, test } from 'vitest';
import { type Counts, driftOf, problemsOf, type Sample } from '../../soak/judge.js';
import { type Keeping, KeptLog } from '../../soak/kept-log.js';

/** The records 0 to 2 were sent at the time 0, and 3 to 5 at 100. Record 6 is in flight. */
function logAt(nowMs: number, keeping: Keeping): KeptLog {
  let ageMs = 0;
  const log = new KeptLog('orders', keeping, () => ageMs);
  for (ageMs of [0, 100]) for (const record of log.take(3)) log.ledger.note(record, 'acknowledged');
  ageMs = nowMs;
  log.take(1);
  return log;
}

test.each<[string, Keeping, number[], object]>([
  ['all acknowledged records', {}, [0, 1, 2, 3, 4, 5], {}],
  ['a record in flight', {}, [0, 1, 2, 3, 4, 5, 6], {}],
  ['no records', {}, [], { lost: 6 }],
  ['gaps at its start, middle and end', {}, [1, 3, 4], { lost: 3 }],
  ['a repeated batch', {}, [0, 1, 2, 1, 2, 3, 4, 5], { duplicated: 2 }],
  ['records out of order', {}, [0, 2, 1, 3, 4, 5], { reordered: 1 }],
  ['a record that was never sent', {}, [0, 1, 2, 3, 4, 5, 7], { invented: 1 }],
  ['expired records removed', { maxAgeMs: 200 }, [3, 4, 5], {}],
  ['records removed too early', { maxAgeMs: 201 }, [3, 4, 5], { lost: 3 }],
  ['replaced values removed', { keys: 3 }, [1, 4, 5], {}],
  ['the last value of a key removed', { keys: 3 }, [1, 5], { lost: 1 }],
])('judges a log with %s', async (_what, keeping, stored, found) => {
  const counts = await logAt(200, keeping).compare(stored.map((number) => ({ key: 'orders', number })));
  expect(counts).toEqual({ lost: 0, duplicated: 0, reordered: 0, invented: 0, ...found });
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
