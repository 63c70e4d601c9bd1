/**
 * The log's crash tests: a power cut before every disk operation, in every way that it may leave
 * the disk, and a flip of every bit of a log.
 *
 *     pnpm --filter @commitlog/log test:crash [--seed N] [--variants N] [--jobs N] [--no-flips]
 *                                             [--pairs] [--json]
 *
 * With --json the last line of standard output is
 * `{ "operations", "faults", "pairs", "states", "bitFlips", "failures" }`. Exits with 1 on a
 * failure and with 2 on a wrong flag. Errors have stack traces only with --seed.
 */
import { fork } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { type Fault, faults } from '@commitlog/simulation';
import { bundleWorker } from '@commitlog/simulation/mutants';
import { compilerOptions } from '../../../scripts/kit/compiler-options.mjs';
import { integerFlag } from '../../../scripts/kit/integer-flag.mjs';
import { commitSeed } from '../../../scripts/kit/seed.mjs';
import { temporaryDirectory } from '../../../scripts/kit/temporary.mjs';
import type { ShardProgress, ShardReport, ShardRequest } from './shard.js';

const usage = 'usage: test:crash [--seed N] [--variants N] [--jobs N] [--no-flips] [--pairs] [--json]';
/** Number of failures to print, enough to see a pattern. */
const failuresShown = 10;

const flags = readFlags();
const program = await bundledWorker();
const reports = await Promise.all(
  Array.from({ length: flags.jobs }, (_, shard) => run({ ...flags, shard, of: flags.jobs })),
);
const pairs = merged(reports);
const failures = reports.flatMap(({ crashFailures, flipFailures }) => [
  ...crashFailures.map(
    (failure) =>
      `power cut at "${failure.operation}" (crash point ${failure.number}), ${failure.fault}, ${failure.variant}: ${failure.reason}`,
  ),
  ...flipFailures.map((failure) => `bit ${failure.bit} of ${failure.file} flipped: ${failure.reason}`),
]);
const total = (field: 'states' | 'flips' | 'flipsDetected'): number =>
  reports.reduce((sum, report) => sum + report[field], 0);
const summary = {
  operations: pairs.size,
  faults: faults.length,
  pairs: [...pairs.values()].reduce((sum, byFault) => sum + byFault.size, 0),
  states: total('states'),
  bitFlips: total('flips'),
  failures: failures.length,
};

if (flags.pairs) printPairs();
for (const failure of failures.slice(0, failuresShown)) console.error(`${failure}\n`);
if (failures.length > 0) {
  console.error(
    `${failures.length} failures. Replay: test:crash --seed ${flags.seed} --variants ${flags.variantsMax}${flags.flips ? '' : ' --no-flips'}`,
  );
}
console.log(
  flags.isJson
    ? JSON.stringify(summary)
    : `seed ${flags.seed}: ${summary.states} crash states (${summary.operations} disk operations, ${summary.pairs} pairs with the ${summary.faults} faults), ${summary.bitFlips} bits flipped, ${total('flipsDetected')} of them detected and the others harmless; ${summary.failures} failures`,
);
process.exitCode = failures.length > 0 ? 1 : 0;

/** A bundle is faster than the sources, whose loader names each closure when it is created. */
async function bundledWorker(): Promise<string> {
  const entry = fileURLToPath(new URL('./worker/main.ts', import.meta.url));
  const outfile = join(temporaryDirectory('commitlog-crash-').path, 'worker.mjs');
  await bundleWorker({ entry, outfile, sources: '', patches: [] }, { read: (path) => readFileSync(path, 'utf8') });
  return outfile;
}

/** Runs one process on its shard. An exit without a report is a failure of the test itself. */
function run(request: ShardRequest): Promise<ShardReport> {
  const worker = fork(program, { execArgv: [...compilerOptions] });
  return new Promise((resolve, reject) => {
    worker.on('message', (message: ShardReport | ShardProgress) => {
      if (message.kind === 'report') resolve(message);
      else if (request.shard === 0) showProgress(message);
    });
    worker.once('exit', (code, signal) =>
      reject(new Error(`the process of shard ${request.shard} ended with ${signal ?? code} and without a report`)),
    );
    worker.send(request);
  });
}

function showProgress({ what, done, all }: ShardProgress): void {
  if (!process.stderr.isTTY) return;
  const words = what === 'crashes' ? 'crash points' : 'bits';
  process.stderr.write(`\r\u001b[K${words}: ${done} of ${all}${done + 1 >= all ? '\n' : ''}`);
}

function merged(all: readonly ShardReport[]): Map<string, Map<Fault, number>> {
  const byOperation = new Map<string, Map<Fault, number>>();
  for (const [operation, counts] of all.flatMap((report) => report.pairs)) {
    const byFault = byOperation.get(operation) ?? new Map<Fault, number>();
    for (const [fault, states] of counts) byFault.set(fault, (byFault.get(fault) ?? 0) + states);
    byOperation.set(operation, byFault);
  }
  return byOperation;
}

/**
 * Prints every pair with the number of tested states. A dash means that no pending change could be
 * affected by the fault.
 */
function printPairs(): void {
  console.log(['operation', ...faults].join('\t'));
  for (const operation of [...pairs.keys()].sort()) {
    console.log([operation, ...faults.map((fault) => pairs.get(operation)?.get(fault) ?? '–')].join('\t'));
  }
}

function readFlags() {
  try {
    const { values } = parseArgs({
      options: {
        seed: { type: 'string' },
        variants: { type: 'string' },
        jobs: { type: 'string' },
        'no-flips': { type: 'boolean', default: false },
        pairs: { type: 'boolean', default: false },
        json: { type: 'boolean', default: false },
      },
    });
    return {
      seed: integerFlag('--seed', values.seed, 0, 0xffff_ffff) ?? commitSeed(),
      isReplay: values.seed !== undefined,
      variantsMax: integerFlag('--variants', values.variants, 1, 10_000) ?? 12,
      jobs: integerFlag('--jobs', values.jobs, 1, 64) ?? availableParallelism(),
      flips: !values['no-flips'],
      pairs: values.pairs,
      isJson: values.json,
    };
  } catch (error) {
    console.error(`${(error as Error).message}\n${usage}`);
    process.exit(2);
  }
}
