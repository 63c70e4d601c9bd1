import type { Mutant } from '@commitlog/simulation/mutants';

/** Planted bugs that show only if a fault meets a call at the right step. */
export const mutants: readonly Mutant[] = [
  {
    name: 'retry-of-an-earlier-term-is-new',
    trap: 'a batch that a former leader has committed is stored again when its producer retries',
    patches: [
      {
        file: 'packages/replicated-log/src/append/leader-state.ts',
        find: "if (verdict.kind === 'duplicate') {",
        replace: "if (verdict.kind === 'duplicate') { if (verdict.of.term < this.term) return { kind: 'propose' };",
      },
    ],
  },
  {
    name: 'final-marker-not-retried',
    trap: 'a final marker that has failed counts as written, so its log never learns of the commit',
    patches: [
      {
        file: 'packages/groups/src/transactions/markers.ts',
        find: "const refusal = marker.kind === 'begin' ?",
        replace: "if (marker.kind !== 'begin') return 'written'; const refusal = marker.kind === 'begin' ?",
      },
    ],
  },
];
