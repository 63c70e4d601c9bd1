/**
 * Runs the conformance tests of Durable Streams against three agents.
 *
 *     pnpm test:http [--restarts] [--only PATTERN] [--json]
 *
 * With --restarts the tests reach two of the agents through a TCP relay. Every 10 seconds, one of
 * these two is killed and started again, in turn. A test passes if one of three tries does.
 *
 * With --only, tests whose names do not match the pattern are skipped.
 *
 * `.results/http.log` in the folder of the package shows each test as it ends.
 *
 * The last line of standard output is `{ "passed", "failed", "skipped", "total" }`. With --json it
 * is the only one, unless tests fail or are skipped. The exit status is 0 if no test failed. The
 * skipped tests are about subscriptions, which Commitlog does not have.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, open, readFile, rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { anyText, readFlags, toggle } from '../../scripts/kit/flags.js';

interface Report {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly numPendingTests: number;
  readonly numTotalTests: number;
  readonly testResults: readonly {
    readonly message: string;
    readonly assertionResults: readonly {
      readonly status: string;
      readonly fullName: string;
      readonly failureMessages: readonly string[];
    }[];
  }[];
}

const flags = readFlags('pnpm test:http', { restarts: toggle, only: anyText('PATTERN') });
const packageDirectory = fileURLToPath(new URL('..', import.meta.url));
const vitest = join(dirname(createRequire(import.meta.url).resolve('vitest/package.json')), 'vitest.mjs');

const results = join(packageDirectory, '.results');
const reportPath = join(results, 'http.json');
await mkdir(results, { recursive: true });
await rm(reportPath, { force: true });
const log = await open(join(results, 'http.log'), 'w');
const suiteFile = flags.restarts ? 'restarts.suite.ts' : 'conformance.suite.ts';
const only = flags.only === undefined ? [] : ['--testNamePattern', flags.only];
const suite = spawn(process.execPath, [vitest, 'run', '--config', 'http/vitest.config.ts', suiteFile, ...only], {
  cwd: packageDirectory,
  stdio: ['ignore', log.fd, 'inherit'],
});
await once(suite, 'exit');
await log.close();
const report = JSON.parse(await readFile(reportPath, 'utf8')) as Report;

for (const { message, assertionResults } of report.testResults) {
  if (message !== '') console.log(message);
  for (const { status, fullName, failureMessages } of assertionResults) {
    if (status === 'failed') console.log(`FAILED ${fullName}\n${failureMessages.join('\n')}`);
  }
}
const { numPassedTests: passed, numFailedTests: failed, numPendingTests: skipped, numTotalTests: total } = report;
if (!flags.json) console.log(`${passed} of ${total} tests passed`);
if (skipped > 0) console.log(`skipped ${skipped} of ${total} conformance tests of the HTTP protocol`);
console.log(JSON.stringify({ passed, failed, skipped, total }));
const isWhole = report.testResults.every(({ message }) => message === '');
process.exit(failed === 0 && passed > 0 && isWhole ? 0 : 1);
