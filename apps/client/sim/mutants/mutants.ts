import type { Mutant } from '@commitlog/simulation/mutants';
import { growthMutants } from './growth-mutants.js';
import { jobMutants } from './job-mutants.js';
import { laneMutants } from './lane-mutants.js';
import { shareMutants } from './share-mutants.js';

/** Planted bugs in the coordinator and in the consumer. Their patches name files below `apps`. */
export const mutants: readonly Mutant[] = [
  {
    name: 'lease-counted-from-the-answer',
    trap: 'a consumer counts its lease from the arrival of the answer, not from its request',
    patches: [
      {
        file: 'apps/client/src/group/membership/member.ts',
        find: 'this.#leaseEndMs = sentMs + leaseMs;',
        replace: 'this.#leaseEndMs = this.#with.world.clock.monotonicMs() + leaseMs;',
      },
    ],
  },
  {
    name: 'lease-watched-by-a-timer-alone',
    trap: 'after a pause of the process, a handler starts before the timer of the lease runs',
    patches: [
      {
        file: 'apps/client/src/group/log-worker.ts',
        find: 'return this.#checkedMs < this.#with.member.leaseEndMs;',
        replace: 'return !this.contexts.signal.aborted;',
      },
    ],
  },
  {
    name: 'released-while-a-handler-runs',
    trap: 'a consumer releases a log without waiting for the handler that is still running',
    patches: [
      {
        file: 'apps/client/src/group/membership/member.ts',
        find: 'void holding.work.end().then(',
        replace: 'void holding.work.end(); void Promise.resolve().then(',
      },
    ],
  },
  {
    name: 'cursor-over-records-in-process',
    trap: 'with several handlers at a time, the cursor moves to the newest record that is processed',
    patches: [
      {
        file: 'apps/client/src/group/lanes/lanes.ts',
        find: 'this.all[0]?.offset ?? this.front',
        replace: 'this.all.at(-1)?.offset ?? this.front',
      },
    ],
  },
  {
    name: 'batch-written-again-without-an-answer',
    trap: 'a batch without an answer is written again, although the output log has it',
    patches: [
      {
        file: 'apps/client/src/group/results/group-output.ts',
        find: "if (attempt !== undefined && (await this.#hasBatch(producer, attempt))) return 'written';",
        replace: '',
      },
    ],
  },
  {
    name: 'results-continue-at-the-cursor',
    trap: 'the next owner continues at the saved cursor, and writes again what the output log has',
    patches: [
      {
        file: 'apps/client/src/group/results/group-output.ts',
        find: 'return { last: currentSourceOf(last?.headers ?? [], this.#input) };',
        replace: 'return {};',
      },
    ],
  },
  {
    name: 'interrupted-step-counts-as-done',
    trap: 'the next owner continues after a step that has reached only some partitions',
    patches: [
      {
        file: 'apps/client/src/group/results/step-history.ts',
        find: 'step === undefined || reached.length === step.partitions',
        replace: 'reached.length > 0',
      },
    ],
  },
  {
    name: 'interrupted-step-written-again',
    trap: 'the next owner writes an interrupted step to the partitions that have it, too',
    patches: [
      {
        file: 'apps/client/src/group/results/step-writer.ts',
        find: '.filter((route) => !history.has(route))',
        replace: '',
      },
    ],
  },
  {
    name: 'step-done-with-one-partition',
    trap: 'the cursor moves past a step that one of its partitions lacks',
    patches: [
      {
        file: 'apps/client/src/group/results/step-writer.ts',
        find: "outcomes.includes('lost')",
        replace: "outcomes.includes('lost') && !outcomes.includes('written')",
      },
    ],
  },
  {
    name: 'letters-ahead-ignored',
    trap: 'the next owner handles a record that has a dead letter',
    patches: [
      {
        file: 'apps/client/src/group/dead-letters/letters-ahead.ts',
        find: 'if (!hasLettersAhead) ',
        replace: '',
      },
    ],
  },
  {
    name: 'letter-not-superseded',
    trap: 'a letter stays pending after a reset has repeated its record',
    patches: [
      {
        file: 'apps/client/src/group/dead-letters/letters-ahead.ts',
        find: 'if (own !== undefined) this.#begun.set(offset, own);',
        replace: '',
      },
    ],
  },
  {
    name: 'letter-written-again',
    trap: 'a repeated call appends its letter again',
    patches: [
      {
        file: 'packages/groups/src/dead-letters/letter-writer.ts',
        find: 'if (known?.checksum === checksum) return known.letterOffset;',
        replace: '',
      },
    ],
  },
  {
    name: 'late-letter-after-the-cursor',
    trap: 'a late copy of a call appends a letter that the cursor has passed',
    patches: [
      {
        file: 'packages/groups/src/dead-letters/letter-writer.ts',
        find: 'if (offset < this.#cursor) return undefined;',
        replace: '',
      },
    ],
  },
  {
    name: 'late-letter-not-fenced',
    trap: 'a letter with an unknown outcome arrives after its repetition',
    patches: [
      {
        file: 'packages/groups/src/dead-letters/letter-writer.ts',
        find: '{ ...producer, batchBytesMax',
        replace: '{ batchBytesMax',
      },
    ],
  },
  {
    name: 'removed-record-not-reported',
    trap: 'a record keeps only some of its results, without an error',
    patches: [
      {
        file: 'apps/client/src/group/results/step-writer.ts',
        find: 'if (missing.length === 0) return;',
        replace: 'if (missing.length >= 0) return;',
      },
    ],
  },
  {
    name: 'former-owner-moves-the-cursor',
    trap: 'the cursor of a replaced member is stored',
    patches: [
      {
        file: 'packages/groups/src/state/member-reports.ts',
        find: 'if (share?.epoch !== epoch) return;',
        replace:
          'if (share?.epoch !== epoch) return this.#cursors.move(log, { ...stored, cursor: Math.max(cursor, stored.cursor) });',
      },
    ],
  },
  {
    name: 'cursor-goes-back',
    trap: 'a request that arrives late moves the cursor back',
    patches: [
      {
        file: 'packages/groups/src/state/member-reports.ts',
        find: 'if (cursor > share.cursor ||',
        replace: 'if (cursor > 0 ||',
      },
      {
        file: 'packages/groups/src/state/member-reports.ts',
        find: 'cursor: Math.max(cursor, share.cursor),',
        replace: 'cursor: cursor || share.cursor,',
      },
    ],
  },
  {
    name: 'owners-forgotten-by-a-new-coordinator',
    trap: 'a new coordinator gives the logs to others at once, because it does not know the leases',
    patches: [
      {
        file: 'packages/groups/src/state/group.ts',
        find: "if (owner !== '') this.#member(owner, nowMs).logs.add(log);",
        replace: ';',
      },
    ],
  },
  {
    name: 'latest-cursors-lost-by-a-new-coordinator',
    trap: 'a new coordinator stores the latest cursors without those that have not moved since',
    patches: [
      {
        file: 'packages/groups/src/state/cursors.ts',
        find: 'if (present !== stored) this.#together.add(log);',
        replace: '',
      },
    ],
  },
  {
    name: 'former-coordinator-extends-leases',
    trap: 'a coordinator that was replaced answers requests without changes',
    patches: [
      {
        file: 'packages/groups/src/rounds/coordinator-fence.ts',
        find: 'if (found?.modRevision !== this.#revision) throw replaced();',
        replace: 'if (found === undefined) throw replaced();',
      },
    ],
  },
  {
    name: 'former-coordinator-writes',
    trap: 'the writes of a coordinator that was replaced take effect',
    patches: [
      {
        file: 'packages/groups/src/rounds/coordinator-fence.ts',
        find: 'if: [condition], do: part',
        replace: 'if: condition.modRevision === 0 ? [condition] : [], do: part',
      },
    ],
  },
  {
    name: 'log-moved-before-its-release',
    trap: 'a log goes to its next owner while the present one still has it',
    patches: [
      {
        file: 'packages/groups/src/state/plan.ts',
        find: 'report!) & this.#heldIn(log))',
        replace: 'report!) & 0)',
      },
    ],
  },
  {
    name: 'open-connection-ignored',
    trap: 'a blocked process loses its logs with its lease',
    patches: [
      {
        file: 'packages/groups/src/state/lease.ts',
        find: 'if (connection === undefined) return',
        replace: 'if (connection?.closedMs === undefined) return',
      },
    ],
  },
  {
    name: 'closed-connection-ignored',
    trap: 'a killed process keeps its logs as long as a blocked one',
    patches: [
      {
        file: 'packages/groups/src/state/lease.ts',
        find: 'closedMs + reconnectMs',
        replace: 'Infinity',
      },
    ],
  },
  {
    name: 'forwarded-call-counts-as-connection',
    trap: 'the connection of a forwarding node keeps a killed member alive',
    patches: [
      {
        file: 'packages/groups/src/state/lease.ts',
        find: 'return heardMs + leaseMs;',
        replace: 'return heardMs + memberTimeoutMs;',
      },
    ],
  },
  {
    name: 'open-connection-never-expires',
    trap: 'a lost machine keeps its logs',
    patches: [
      {
        file: 'packages/groups/src/state/lease.ts',
        find: 'heardMs + memberTimeoutMs',
        replace: 'Infinity',
      },
    ],
  },
  {
    name: 'release-counts-as-loss',
    trap: 'a clean close counts like a crash',
    patches: [
      {
        file: 'packages/groups/src/state/member-reports.ts',
        find: 'member.id, released)',
        replace: 'member.id, orphaned)',
      },
      {
        file: 'packages/groups/src/state/member-reports.ts',
        find: 'import { recovering, released }',
        replace: 'import { orphaned, recovering }',
      },
    ],
  },
  {
    name: 'deaths-not-added-up',
    trap: 'a record ends one process after the other',
    patches: [
      {
        file: 'packages/groups/src/state/crashes.ts',
        find: 'deaths.count + 1',
        replace: '1',
      },
    ],
  },
  {
    name: 'single-death-makes-a-dead-letter',
    trap: 'with one attempt, a kill makes a dead letter',
    patches: [
      {
        file: 'apps/client/src/group/dead-letters/attempts.ts',
        find: 'Math.max(2, maxAttempts)',
        replace: 'maxAttempts',
      },
    ],
  },
  {
    name: 'others-start-during-an-attempt',
    trap: 'handlers of other logs start while a record should run alone',
    patches: [
      {
        file: 'apps/client/src/group/log-worker.ts',
        find: ' || !this.#gate.admits(this)',
        replace: '',
      },
    ],
  },
  {
    name: 'attempt-while-others-run',
    trap: 'an attempt is stored without waiting for the handlers of other logs',
    patches: [
      {
        file: 'apps/client/src/group/dead-letters/crash-recovery.ts',
        find: 'Number.isFinite(gate.busySinceMs) || ',
        replace: '',
      },
    ],
  },
  {
    name: 'reset-waits-for-a-hanging-handler',
    trap: 'a reset has no effect while a handler hangs',
    patches: [
      {
        file: 'apps/client/src/group/membership/member.ts',
        find: 'holding.work.abandon?.(abandonMs);',
        replace: '',
      },
    ],
  },
  {
    name: 'hanging-handler-not-reported',
    trap: 'a handler holds up its log in silence',
    patches: [
      {
        file: 'apps/client/src/group/handlers/handler-calls.ts',
        find: 'if (this.#watch === undefined) this.#checkAfter(this.#limits.slowHandlerMs);',
        replace: '',
      },
    ],
  },
  {
    name: 'timeout-only-aborts-the-signal',
    trap: 'a handler that ignores its signal outlasts its time limit',
    patches: [
      {
        file: 'apps/client/src/group/handlers/handler-calls.ts',
        find: 'reject(error);',
        replace: '',
      },
    ],
  },
  ...growthMutants,
  ...jobMutants,
  ...laneMutants,
  ...shareMutants,
];
