/**
 * Feeds the package with mutated requests, batches and compressed bytes. Exits with 1 on a failure,
 * and with 2 on a wrong flag.
 *
 *     pnpm --filter @commitlog/kafka test:fuzz [--cases N] [--seed N] [--json]
 */
import { parseArgs } from 'node:util';
import { integerFlag } from '../../../../scripts/kit/integer-flag.mjs';
import { commitSeed } from '../../../../scripts/kit/seed.mjs';
import { fuzz } from './cases.js';

const { cases, seed, isJson } = readFlags();
const { outcomes, failures } = await fuzz(seed, cases);
for (const failure of failures) console.error(`${failure}\n`);
const report = { cases, seed, outcomes, failures: failures.length };
console.log(isJson ? JSON.stringify(report) : report);
process.exitCode = failures.length > 0 ? 1 : 0;

function readFlags(): { cases: number; seed: number; isJson: boolean } {
  try {
    const { values } = parseArgs({
      options: { cases: { type: 'string' }, seed: { type: 'string' }, json: { type: 'boolean', default: false } },
    });
    return {
      cases: integerFlag('--cases', values.cases, 1, 0x7fff_ffff) ?? 20_000,
      seed: integerFlag('--seed', values.seed, 0, 0xffff_ffff) ?? commitSeed(),
      isJson: values.json,
    };
  } catch (error) {
    console.error(`${(error as Error).message}\nusage: test:fuzz [--cases N] [--seed N] [--json]`);
    process.exit(2);
  }
}
