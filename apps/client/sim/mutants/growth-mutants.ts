import type { Mutant } from '@commitlog/simulation/mutants';

/** Each breaks a rule of docs/internals/growth.md. */
export const growthMutants: readonly Mutant[] = [
  {
    name: 'new-partition-does-not-wait',
    trap: 'a group begins a new partition before it has finished the ancestor',
    patches: [
      {
        file: 'packages/groups/src/state/ancestor-waits.ts',
        find: 'return this.awaitedBy(partition).length > 0;',
        replace: 'return false;',
      },
    ],
  },
  {
    name: 'only-the-parent-is-awaited',
    trap: 'after a second growth, an empty parent ends the wait',
    patches: [
      {
        file: 'packages/api/src/growth.ts',
        find: 'ancestorsOf(partition, partitioning)',
        replace: 'ancestorsOf(partition, partitioning).slice(0, 1)',
      },
    ],
  },
  {
    name: 'unread-ancestor-is-finished',
    trap: 'a group does not wait for an ancestor in which it has no cursor yet',
    patches: [
      {
        file: 'packages/groups/src/state/ancestor-waits.ts',
        find: 'this.#plan.wanted.has(log) ? 0 : undefined',
        replace: 'undefined',
      },
    ],
  },
  {
    name: 'reset-leaves-the-new-partition',
    trap: 'a member keeps a new partition while the group repeats its ancestor',
    patches: [
      { file: 'packages/groups/src/state/group.ts', find: 'if (this.#ancestors.mustWait(log)) continue;', replace: '' },
    ],
  },
  {
    name: 'wait-never-ends',
    trap: 'a partition stays out of the plan after its ancestor is finished',
    patches: [
      {
        file: 'packages/groups/src/state/group.ts',
        find: ' || this.#plan.deferred.some((log) => !this.#mustWait(log))',
        replace: '',
      },
    ],
  },
  {
    name: 'refused-step-written-again',
    trap: 'after a refusal, a step is repeated in the partitions that have accepted it',
    patches: [
      { file: 'apps/client/src/group/results/step-writer.ts', find: "outcomes[at] === 'written'", replace: 'false' },
    ],
  },
  {
    name: 'results-sought-at-the-new-count',
    trap: 'the next owner looks for results only in the present partition of their key',
    patches: [
      {
        file: 'apps/client/src/group/results/written-results.ts',
        find: 'this.#partitionOf(result, count)',
        replace: 'this.#partitionOf(result, this.partitioning?.count ?? 1)',
      },
    ],
  },
  {
    name: 'header-drops-the-earlier-count',
    trap: 'a write at the new count hides the results that the partition has got before',
    patches: [
      {
        file: 'apps/client/src/group/results/step-writer.ts',
        find: 'history.written.otherEndsOf(at, firstOffset)',
        replace: '[]',
      },
    ],
  },
  {
    name: 'checksum-at-the-new-count',
    trap: 'an interrupted step is compared at another count than its own',
    patches: [
      {
        file: 'apps/client/src/group/results/step-history.ts',
        find: 'step.count ?? written.unnamedCount',
        replace: 'written.partitioning!.count',
      },
    ],
  },
  {
    name: 'next-owner-keeps-its-count',
    trap: 'the next owner surveys only the partitions that its process knows',
    patches: [
      { file: 'apps/client/src/group/results/step-writer.ts', find: "wasInterrupted ? 'current' : 1", replace: '1' },
    ],
  },
];
