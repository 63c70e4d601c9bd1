import type { Mutant } from '@commitlog/simulation/mutants';

function planted(name: string, trap: string, file: string, find: string, replace: string): Mutant {
  return {
    name: `expiry-${name}`,
    trap,
    isRare: true,
    patches: [{ file: `replicated-log/src/${file}`, find, replace }],
  };
}

/** Planted bugs in the expiry of idle producers. */
export const expiryMutants: readonly Mutant[] = [
  planted(
    'keeps-no-sequence',
    'the late retry of an expired Kafka producer counts as its first batch',
    'producers/producer-table.ts',
    'if (stopped.length > 0)',
    'if (false)',
  ),
  planted(
    'comes-too-early',
    'a producer is forgotten while its retries must be recognised',
    'retention/producer-expiry.ts',
    'temporary: nowMs - temporaryMs',
    'temporary: nowMs + temporaryMs',
  ),
];
