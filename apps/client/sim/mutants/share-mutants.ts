import type { Mutant } from '@commitlog/simulation/mutants';

/** Planted bugs that leave a slot unused, and those in shares and kept jobs. */
export const shareMutants: readonly Mutant[] = [
  {
    name: 'slots-retries-count-as-running',
    trap: 'records that wait for a retry keep new ones from starting',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lanes.ts',
        find: 'if (!this.#limit.admits(hash)) return false;',
        replace:
          'if (!this.#limit.admits(hash) || this.all.filter((lane) => this.#retryOf(lane)?.attempts).length >= this.#settings.running) return false;',
      },
    ],
  },
  {
    name: 'slots-handover-waits-for-a-long-job',
    trap: 'a log moves only after its last handler',
    patches: [{ file: 'apps/client/src/group/membership/member.ts', find: 'former?.roomForJobs ?? 0', replace: '0' }],
  },
  {
    name: 'slots-replay-waits-for-all-keys',
    trap: 'a log and its replay never run at the same time',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lane-processor.ts',
        find: 'some(({ processor }) => processor.lanes!.isRunning(hash))',
        replace: 'some((other) => other !== this.#worker && other.busySinceMs !== undefined)',
      },
    ],
  },
  {
    name: 'slots-second-worker-stays-idle',
    trap: 'a member without a log gets no share',
    patches: [{ file: 'packages/groups/src/state/teams.ts', find: 'canMove ? placed : []', replace: '[]' }],
  },
  {
    name: 'shares-kept-lane-is-not-busy',
    trap: 'the next owner starts a key that its former owner still runs',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lane-processor.ts',
        find: 'if (notes.isBusy(hash)) return true;',
        replace: '',
      },
    ],
  },
  {
    name: 'shares-replay-ignores-its-source',
    trap: 'a letter runs while the log runs a record of its key',
    patches: [
      { file: 'apps/client/src/group/lanes/lane-processor.ts', find: 'partners.workers.size === 1', replace: 'true' },
    ],
  },
  {
    name: 'shares-kept-job-runs-again',
    trap: 'the next owner ignores that a kept job was handled',
    patches: [{ file: 'apps/client/src/group/record-attempt.ts', find: 'decision !== undefined || ', replace: '' }],
  },
  {
    name: 'shares-dead-member-keeps-its-jobs',
    trap: 'the lanes of an expired member stay busy',
    patches: [{ file: 'packages/groups/src/state/jobs.ts', find: 'job.member !== member))', replace: 'true))' }],
  },
  {
    name: 'shares-join-takes-the-highest-front',
    trap: 'a join skips the records of the slower share',
    patches: [{ file: 'packages/groups/src/state/shares.ts', find: 'own.get(slot) ?? lowest', replace: 'front' }],
  },
  {
    name: 'shares-join-repeats-the-faster-share',
    trap: 'the owner of joined shares reads all of them from the lowest front',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lanes.ts',
        find: ' && view.offset >= (this.#formerFronts[slot] ?? 0)',
        replace: '',
      },
    ],
  },
  {
    name: 'shares-cursor-is-the-highest',
    trap: "the group's cursor passes the records of a slower share",
    patches: [
      {
        file: 'packages/groups/src/state/shares.ts',
        find: 'Math.min(...shares.map',
        replace: 'Math.max(...shares.map',
      },
    ],
  },
  {
    name: 'shares-before-the-upgrade',
    isRare: true,
    trap: 'a log is split while a node of an earlier release may coordinate',
    patches: [{ file: 'packages/groups/src/coordinator.ts', find: ' && isKnown', replace: '' }],
  },
];
