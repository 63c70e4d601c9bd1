import type { Mutant } from '@commitlog/simulation/mutants';

/** Planted bugs in lanes and in their stored progress. */
export const laneMutants: readonly Mutant[] = [
  {
    name: 'lanes-number-keeps-no-order',
    trap: 'with a number as `concurrency`, the records of a key overtake each other',
    patches: [
      {
        file: 'packages/api/src/group-progress.ts',
        find: 'if (key === undefined) return offset',
        replace: 'if (true) return offset',
      },
    ],
  },
  {
    name: 'lanes-keyless-records-wait',
    trap: 'with a number as `concurrency`, a record without a key waits for another one',
    patches: [
      {
        file: 'packages/api/src/group-progress.ts',
        find: 'return offset % firstKeyLane;',
        replace: 'return firstKeyLane;',
      },
    ],
  },
  {
    name: 'lanes-key-taken-for-one-record',
    trap: 'with a number as `concurrency`, the next owner skips the later records of a waiting key',
    patches: [{ file: 'packages/api/src/group-progress.ts', find: 'hash >= firstKeyLane', replace: 'false' }],
  },
  {
    name: 'lanes-progress-survives-a-reset',
    trap: 'progress from before a reset makes the owner skip records',
    patches: [
      { file: 'packages/groups/src/state/group-records.ts', find: 'progress: undefined,', replace: '' },
      {
        file: 'packages/groups/src/state/progress.ts',
        find: 'progress?.epoch === epoch ? progress : undefined',
        replace: 'progress',
      },
    ],
  },
  {
    name: 'lanes-progress-survives-another-format',
    trap: 'progress stays while an owner that cannot read it repeats records',
    patches: [
      {
        file: 'packages/groups/src/state/progress.ts',
        find: ' || (progress.format !== format && !takesNotes)',
        replace: '',
      },
    ],
  },
  {
    name: 'lanes-progress-survives-a-seek',
    trap: 'after a seek, handlers start while the former progress is stored',
    patches: [{ file: 'apps/client/src/group/log-worker.ts', find: ' || this.saves.isDiscarding', replace: '' }],
  },
  {
    name: 'lanes-late-progress-is-stored',
    trap: 'a late report replaces newer progress',
    patches: [
      { file: 'packages/groups/src/state/progress.ts', find: 'report.sequence <= (', replace: 'report.sequence === (' },
    ],
  },
  {
    name: 'lanes-release-without-progress',
    trap: 'an orderly handover repeats finished records',
    patches: [
      {
        file: 'apps/client/src/group/log-worker.ts',
        find: 'progress: this.saves.report(',
        replace: 'progress: this.#isOver ? undefined : this.saves.report(',
      },
    ],
  },
  {
    name: 'lanes-attempts-begin-again',
    trap: 'the next owner does not know the failed attempts',
    patches: [{ file: 'packages/api/src/group-progress.ts', find: 'attempts = last >>> 3', replace: 'attempts = 0' }],
  },
  {
    name: 'lanes-delay-ends-with-a-handover',
    trap: 'the next owner retries at once',
    patches: [
      { file: 'apps/client/src/group/progress/retries.ts', find: 'retry.dueAtMs - this.#clock.wallMs()', replace: '0' },
    ],
  },
  {
    name: 'lanes-main-read-overtakes',
    trap: 'a lane that has dropped records takes later ones from the main read',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lanes.ts',
        find: '} else if (lane.missing !== undefined) {',
        replace: '} else if (lane.records.length === 0) {',
      },
    ],
  },
  {
    name: 'lanes-empty-lane-not-listed',
    trap: 'the progress lacks a lane that has no record in memory',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lanes.ts',
        find: 'const lanes = this.all.map(',
        replace: 'const lanes = this.all.filter(({ state }) => state !== "empty").map(',
      },
    ],
  },
  {
    name: 'lanes-front-passes-a-full-list',
    trap: 'the front passes a record for which no lane is free',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lanes.ts',
        find: 'if (!this.#limit.admits(hash)) return false;',
        replace: 'if (!this.#limit.admits(hash)) { this.front = view.offset + 1; return false; }',
      },
    ],
  },
  {
    name: 'lanes-full-memory-stops-the-second-read',
    trap: 'a lane that can run gets no record unless that fits into the memory',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lanes.ts',
        find: 'if (this.empty.size === 0) return false;',
        replace: 'if (this.empty.size === 0 || this.#with.memories.lagging.shareBytes < 128) return false;',
      },
    ],
  },
  {
    name: 'lanes-next-record-inherits-attempts',
    trap: "one record's failures count against the next one of its key",
    patches: [
      {
        file: 'apps/client/src/group/lanes/lanes.ts',
        find: 'if (lane.hasRetry) retries.delete(lane.offset);',
        replace: 'if (this.#retryOf(lane) && offset) retries.set(offset, this.#retryOf(lane), 0);',
      },
    ],
  },
  {
    name: 'lanes-close-waits-for-a-delay',
    trap: 'a delayed record holds up a deployment',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lane-processor.ts',
        find: 'while (this.#running > 0)',
        replace: 'while (this.#running > 0 || this.#lanes.all.some(({ state }) => state === "delayed"))',
      },
    ],
  },
  {
    name: 'lanes-search-stays-at-the-cursor',
    trap: 'the search for a crash counts offsets, and so waits for a delayed record',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lane-search.ts',
        find: 'if (!this.#worker.saves.isStored) return offset',
        replace: 'return offset',
      },
    ],
  },
  {
    name: 'lanes-postponed-record-stays-suspected',
    trap: 'a record that is postponed again and again runs alone each time',
    isRare: true,
    patches: [
      {
        file: 'apps/client/src/group/lanes/lane-search.ts',
        find: ' || retries.get(offset)?.isPostponed === true',
        replace: '',
      },
    ],
  },
  {
    name: 'lanes-lowest-retry-always-first',
    trap: 'keys that are retried without a pause keep a later retry from starting',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lane-processor.ts',
        find: 'this.#start(longestReadyOf(ready)) || ',
        replace: '',
      },
    ],
  },
  {
    name: 'lanes-retries-take-every-start',
    trap: 'keys that are retried without a pause keep new records from starting',
    patches: [
      { file: 'apps/client/src/group/lanes/lane-processor.ts', find: 'this.#wasLastStartFailing || ', replace: '' },
    ],
  },
  {
    name: 'lanes-max-handlers-ignored',
    trap: 'a consumer runs more handlers than `maxHandlers`',
    patches: [
      {
        file: 'apps/client/src/group/handlers/handler-limit.ts',
        find: 'this.#free > 0 || ',
        replace: 'this.#free >= 0 || ',
      },
    ],
  },
];
