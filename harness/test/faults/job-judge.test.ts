import { expect, it } from 'vitest';
import type { Job, JobEvent } from '../../faults/shares/job-history.js';
import { judgeJobs } from '../../faults/shares/job-judge.js';

const types = { '(': 'started', ')': 'done', '!': 'failed', '#': 'given up' } as const;
const jobOf = (name: string): Job => ({
  key: name[0]!,
  number: Number(name[1]),
  kind: name === 'p1' ? 'poison' : 'quick',
});
const jobsOf = (names: string): Job[] => names.split(' ').filter(Boolean).map(jobOf);

/** In `1:a0()`, worker 1 starts job 0 of the key `a` and finishes it. `1:kill` kills the worker. */
function eventsOf(history: string): JobEvent[] {
  return history.split(' ').flatMap((word): JobEvent[] => {
    const process = word[0]!;
    if (word.endsWith('kill')) return [{ type: 'killed', process }];
    const job = jobOf(word.slice(2, 4));
    return Array.from(word.slice(4), (sign) => ({ type: types[sign as keyof typeof types], process, job }));
  });
}

const sharing = '8:x0() 9:y0( 8:x1() 9:y0)';
const clean = { lost: 0, duplicated: 0, reordered: 0, overlapped: 0, workersAtOnce: 2 };

it.each([
  ['a retry on another worker', 'a0 a1', '1:a0(! 2:a0() 2:a1()', ''],
  ['repeats after a kill', 'a0 a1', '1:a0() 1:a1( 1:kill 2:a0() 2:a1()', ''],
  ['a start just before the signal arrives', 'a0', '1:kill 1:a0( 2:a0()', ''],
  ['repeats that leave out a dead letter', 'p0 p1 p2', '1:p0() 1:p1(# 1:kill 2:p0() 2:p2()', 'p1'],
])('accepts %s', (_, jobs, history, letters) => {
  const verdict = judgeJobs(jobsOf(jobs), eventsOf(`${sharing} ${history}`), jobsOf(letters));
  expect(verdict).toMatchObject({ ...clean, passed: true });
});

it.each([
  ['a job that never ran', 'a0 a1', '1:a0()', '', 'lost'],
  ['a job that ended with its worker', 'a0', '1:a0( 1:kill', '', 'lost'],
  ['a healthy job among the dead letters', 'a0', '1:a0(!', 'a0', 'lost'],
  ['a missing dead letter', 'p0 p1', '1:p0() 1:p1(#', '', 'lost'],
  ['two dead letters', 'p0 p1', '1:p0() 1:p1(#', 'p1 p1', 'duplicated'],
  ['a job that overtakes a retry', 'a0 a1', '1:a0(! 1:a1() 1:kill 2:a0()', '', 'reordered'],
  ['a jump among repeats', 'a0 a1 a2', '1:a0() 1:a1() 1:kill 2:a0() 2:a2()', '', 'reordered'],
  ['a repeat without a kill', 'a0', '1:a0() 2:a0()', '', 'reordered'],
  ['a key on two workers', 'a0', '1:a0( 2:a0() 1:kill', '', 'overlapped'],
  ['a key twice on one worker', 'a0', '1:a0(())', '', 'overlapped'],
])('finds %s', (_, jobs, history, letters, count) => {
  const verdict = judgeJobs(jobsOf(jobs), eventsOf(`${sharing} ${history}`), jobsOf(letters));
  expect(verdict).toMatchObject({ ...clean, [count]: 1, passed: false });
});

it.each([
  ['take turns', '1:a0() 2:b0() 1:a1()'],
  ['overlap only during a handover', '1:a0( 2:b0() 2:b1() 1:a0)'],
])('fails if workers %s', (_, history) => {
  expect(judgeJobs([], eventsOf(history), [])).toMatchObject({ ...clean, workersAtOnce: 1, passed: false });
});
