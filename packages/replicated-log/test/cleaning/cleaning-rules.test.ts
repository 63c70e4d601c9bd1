import { expect, test } from 'vitest';
import { nextTask, type Situation } from '../../src/cleaning/cleaning-rules.js';
import { admissionOf, type Relief } from '../../src/space/admission.js';

const free = (quorumBytes: number, leastBytes = quorumBytes) => ({ quorumBytes, leastBytes });
const calm: Situation = {
  segmentBytes: 16,
  neededBytes: 1600,
  unusedBytes: 0,
  hasRemovals: false,
  partPressure: 0,
  free: free(1e6),
  erasure: undefined,
  hasLaggard: false,
  isReviewDue: false,
};

test.each<[string, Partial<Situation>, string | undefined]>([
  ['less than half is unused', { unusedBytes: 1500 }, undefined],
  ['more than half is unused', { unusedBytes: 2400 }, 'cleaning 0.5'],
  ['the same, while a member catches up', { unusedBytes: 2400, hasLaggard: true }, undefined],
  ['a short disk', { unusedBytes: 200, free: free(300) }, 'cleaning 1'],
  ['a nearly full disk', { unusedBytes: 200, free: free(30) }, 'cleaning 1, appends wait'],
  ['a nearly full disk with little to gain', { unusedBytes: 50, free: free(30) }, undefined],
  ['a full disk with little to gain', { unusedBytes: 50, free: free(0) }, 'cleaning 1, appends wait'],
  ['a full disk with nothing to gain', { free: free(0) }, undefined],
  ['a full disk, and a trim in a small carrier', { free: free(0), neededBytes: 5, hasRemovals: true }, 'cleaning 1'],
  ['a full minority', { unusedBytes: 500, free: free(1e6, 0) }, 'cleaning 1'],
  ['many parts', { partPressure: 1.5 }, 'gathering 0.5'],
  ['many parts and a short voter', { partPressure: 1.5, free: free(1e6, 100) }, undefined],
  ['too many parts', { partPressure: 3, hasLaggard: true }, 'gathering 1, appends wait'],
  ['a review', { isReviewDue: true }, 'gathering 0'],
  ['a review and a short voter', { isReviewDue: true, free: free(1e6, 100) }, undefined],
])('chooses the task for: %s', (_, situation, expected) => {
  const task = nextTask({ ...calm, ...situation }, undefined);
  const relief: Relief = task?.relieves === 'memory' ? { job: 'gathering' } : { job: 'cleaning', segmentBytes: 16 };
  const { kind } = admissionOf(task?.relieves && relief, { ...calm, ...situation } as never);
  expect(task && `${task.kind} ${task.urgency}${kind === 'wait' ? ', appends wait' : ''}`).toBe(expected);
});

test('lets gathering and erasing take turns', () => {
  const both: Situation = { ...calm, partPressure: 2, erasure: 'daily' };
  expect([nextTask(both, 'gathering')?.kind, nextTask(both, 'erasing')?.kind]).toEqual(['erasing', 'gathering']);
});
