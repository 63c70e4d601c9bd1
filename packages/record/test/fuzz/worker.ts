/**
 * The process that runs the cases. It receives its task in one message, and reports progress with
 * tallies.
 */
import { type Assignment, casesPerTally, type Failure, type Tally } from './assignment.js';
import { examine } from './examine.js';
import { mutatedBatch } from './mutate.js';
import { Seeded } from './random.js';

process.once('message', (assignment: Assignment) => {
  // An error ends this process, and the parent process reports it.
  void run(assignment);
});

async function run({ seed, first, cases }: Assignment): Promise<void> {
  const end = first + cases;
  for (let from = first; from < end; from += casesPerTally) {
    const tally = runCases(seed, from, Math.min(end, from + casesPerTally));
    await new Promise<void>((sent) => process.send!(tally, undefined, undefined, () => sent()));
  }
  process.disconnect?.();
}

function runCases(seed: number, from: number, end: number): Tally {
  let accepted = 0;
  let refused = 0;
  const failures: Failure[] = [];
  for (let number = from; number < end; number += 1) {
    const bytes = mutatedBatch(new Seeded(seed, number));
    try {
      if (examine(bytes)) accepted += 1;
      else refused += 1;
    } catch (error) {
      const stack = error instanceof Error ? error.stack : String(error);
      failures.push({ first: number, cases: 1, reason: `${stack}\n${bytes.toString('hex')}` });
    }
  }
  return { accepted, refused, failures };
}
