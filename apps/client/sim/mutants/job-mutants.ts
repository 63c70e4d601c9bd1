import type { Mutant } from '@commitlog/simulation/mutants';

/** Planted bugs in unlimited attempts, pauses and rates. */
export const jobMutants: readonly Mutant[] = [
  {
    name: 'jobs-ordered-record-gets-20-attempts',
    trap: 'by default, later records pass one that has failed 20 times',
    patches: [
      {
        file: 'apps/client/src/group/dead-letters/attempts.ts',
        find: '(waits ? Number.POSITIVE_INFINITY : unorderedAttempts)',
        replace: 'unorderedAttempts',
      },
    ],
  },
  {
    name: 'jobs-deaths-skip-an-ordered-record',
    trap: 'a record with unlimited attempts becomes a dead letter after it has ended ten processes',
    patches: [
      {
        file: 'apps/client/src/group/dead-letters/crash-recovery.ts',
        find: 'return Number.isFinite(attempts.maxFor(worker, record.view)) ||',
        replace: 'return true ||',
      },
    ],
  },
  {
    name: 'jobs-pause-returns-at-once',
    trap: 'a pause returns when it is stored, before the members have released their logs',
    patches: [
      {
        file: 'packages/groups/src/administration/group-pauses.ts',
        find: ', isRunning };',
        replace: ', isRunning: false };',
      },
    ],
  },
  {
    name: 'jobs-pause-ignores-kept-jobs',
    isRare: true,
    trap: 'a pause returns while a member that has released the log still runs a handler there',
    patches: [{ file: 'packages/groups/src/administration/group-pauses.ts', find: ', ...withKeptJobs]', replace: ']' }],
  },
  {
    name: 'jobs-rate-ignores-retries',
    isRare: true,
    trap: 'only the first attempt of a record waits for the rate of its key',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lane-processor.ts',
        find: 'if (waitMs > 0) {',
        replace: 'if (waitMs > 0 && !lane.hasRetry) {',
      },
    ],
  },
];
