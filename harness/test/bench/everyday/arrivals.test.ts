import { expect, it } from 'vitest';
import { Arrivals } from '../../../bench/everyday/arrivals.js';

function untilAll(jobs: readonly number[]): Promise<void> {
  const arrivals = new Arrivals(5, 2);
  for (const job of jobs) arrivals.note(job);
  return arrivals.untilAll();
}

it('accepts each job once, in any order', async () => {
  await expect(untilAll([6, 5])).resolves.toBeUndefined();
});

it.each([[[5, 5]], [[4]], [[7]], [[5, 6, 6]]])('refuses the jobs %j in place of 5 and 6', async (jobs) => {
  await expect(untilAll(jobs)).rejects.toThrow(`expected no job ${jobs.at(-1)}`);
});
