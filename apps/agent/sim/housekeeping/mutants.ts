import type { Mutant } from '@commitlog/simulation/mutants';

const claims = 'packages/replicated-log/src/space/claims.ts';
const pace = 'packages/replicated-log/src/housekeeping/pace.ts';

/** Each breaks one rule by which background jobs share a node's disk and time. */
export const mutants: readonly Mutant[] = [
  {
    name: 'claims-ignore-each-other',
    trap: 'several copies count on the same free space',
    patches: [{ file: claims, find: 'if (claim !== asking) sum += claim.bytes;', replace: 'void claim;' }],
  },
  {
    name: 'turns-without-patience',
    trap: 'a job never gets a turn while more urgent ones have work',
    patches: [{ file: pace, find: 'const patienceMs = 30_000;', replace: 'const patienceMs = Infinity;' }],
  },
];
