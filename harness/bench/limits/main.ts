/**
 * Does as many things at once as each limit of the manual allows, on a new cluster, while a second
 * client appends to a log of its own. The slowest of these appends shows how long others must wait.
 *
 *     pnpm bench limits [NAME…] [--nodes N] [--percent N] [--json]
 *
 * --percent takes only a part of each count. With --json the last line of standard output has the
 * bursts by name, each as `{ "count", "seconds", "cpuSeconds", "slowestAppendMs", "failures" }`.
 * The exit status is 1 if a call has failed.
 */

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { integer, operands, readFlags } from '../../../scripts/kit/flags.js';
import { printResult, stepPrinter } from '../../../scripts/kit/output.js';
import { rounded } from '../../../scripts/kit/statistics.js';
import { killProcess } from '../../cluster/child-process.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { ProcessCluster } from '../../cluster/process-cluster.js';
import { cpuMsOf } from '../../cluster/process-use.js';
import { connectSdk, sdkSettingsOf } from '../../cluster/sdk.js';
import { type Burst, bursts } from './bursts.js';

interface Result {
  readonly count: number;
  readonly seconds: number;
  /** Of all nodes together. */
  readonly cpuSeconds: number;
  readonly slowestAppendMs: number;
  /** The number of failed calls by their error, with those of the second client. */
  readonly failures: Readonly<Record<string, number>>;
}

const flags = readFlags('pnpm bench limits', {
  names: operands('NAME', Object.keys(bursts)),
  nodes: integer({ min: 1, max: 5, default: 1 }),
  percent: integer({ min: 1, max: 100, default: 100 }),
});
const say = stepPrinter(flags);
exitOnInterrupt();
const results: Record<string, Result> = {};
for (const name of flags.names.length > 0 ? flags.names : Object.keys(bursts)) {
  results[name] = await measure(bursts[name]!);
  say(`${name}: ${JSON.stringify(results[name])}`);
}
if (flags.json) printResult(flags, results);
process.exit(Object.values(results).some(({ failures }) => Object.keys(failures).length > 0) ? 1 : 0);

async function measure({ limit, prepare }: Burst): Promise<Result> {
  const count = Math.ceil((limit * flags.percent) / 100);
  const cluster = await ProcessCluster.launch({ nodes: flags.nodes, hasKafka: true, hasHttp: true, hasTokens: true });
  await cluster.untilAllAreMembers();
  const client = await connectSdk(cluster);
  const patient = await connectSdk(cluster, { deadlineMs: 600_000 });
  const begin = await prepare({ count, cluster, client, patient });
  const second = fork(new URL('second-client.ts', import.meta.url), [JSON.stringify(sdkSettingsOf(cluster))]);
  await once(second, 'message');
  const [beganMs, cpuMsBefore] = [performance.now(), await cpuMsOf(cluster.nodes)];
  const outcomes = await Promise.allSettled(begin());
  const seconds = rounded((performance.now() - beganMs) / 1000, 1);
  const cpuSeconds = rounded(((await cpuMsOf(cluster.nodes)) - cpuMsBefore) / 1000, 1);
  second.send('report');
  const [{ slowestAppendMs, errors }] = await once(second, 'message');
  const failures: Record<string, number> = {};
  const failed = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? kindOf(outcome.reason) : []));
  for (const kind of [...failed, ...errors]) failures[kind] = (failures[kind] ?? 0) + 1;
  await killProcess(second);
  await Promise.all([client.close(), patient.close()]);
  await cluster.stop();
  return { count, seconds, cpuSeconds, slowestAppendMs, failures };
}

/** Errors that differ only in their numbers are of one kind. */
function kindOf({ code, message }: Error & { readonly code?: string }): string {
  return `${code ?? 'error'}: ${message.replace(/\d+/g, 'N').slice(0, 160)}`;
}
