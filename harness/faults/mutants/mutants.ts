import type { Mutant } from '@commitlog/simulation/mutants';

export interface ScenarioMutant extends Mutant {
  /** A shorter run, for a bug that shows only in the checks at its end. Default: five minutes. */
  readonly seconds?: number;
}

/** Planted bugs that show only if a fault meets a call at the right step. */
export const mutants: readonly ScenarioMutant[] = [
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
  {
    name: 'backup-ignores-the-cut',
    trap: 'a backup copies each log up to a later end of its own, and still calls the point a cut',
    seconds: 30,
    patches: [
      {
        file: 'apps/backup/src/run/cluster-state.ts',
        find: '{ ...cut, cutId: cut.id,',
        replace: '{ ...cut, ends: new Map(), cutId: cut.id,',
      },
      {
        file: 'apps/backup/src/run/new-contents.ts',
        find: 'outcomes.filter((outcome) => outcome.isAtCut).length + deleted.length === outcomes.length',
        replace: 'true',
      },
    ],
  },
];
