import { ApiError, replicasV1 } from '@commitlog/api';
import { type Command, InvalidArgumentError } from 'commander';
import type { Admin } from '../cluster/admin.js';
import { VerifyReport } from '../cluster/verify-report.js';
import { type ConnectionOptions, withConnection } from '../connection.js';
import type { Invocation } from '../invocation.js';
import { bytes, nonEmpty } from '../kinds.js';
import { requireGoing } from '../pause.js';
import { Progress } from '../presentation/progress.js';
import { withAdmin } from './cluster.js';

interface VerifyOptions extends ConnectionOptions {
  readonly log?: string;
  /** In bytes per second. */
  readonly rate?: number;
  readonly archive?: boolean;
}

const rateMin = 64 * 1024;
/** Interval between two lines of progress if standard error is no terminal. */
const lineEveryMs = 10_000;

const help = `
Exit status: 0 if all replicas agree, 1 if some differ or archived records are missing or damaged,
3 if some could not be compared or read. --deadline limits only the wait for a node.

Examples:
  commitlog cluster verify
  commitlog cluster verify --log orders --rate 100MiB
  commitlog cluster verify --archive`;

export function clusterVerifyCommand(parent: Command, invocation: Invocation): void {
  withConnection(parent.command('verify'))
    .description('compare the records on all replicas by checksums; exit status 1 if they differ')
    .option('--log <name>', 'only this log, or the partitions of this log (default: all logs)', nonEmpty)
    .option('--rate <size>', 'maximum size of the records that a node reads per second (default: 16MiB)', rate)
    .option('--archive', 'also download all archived records, and verify their checksums')
    .addHelpText('after', help)
    .action((options: VerifyOptions) => withAdmin(options, invocation, (admin) => verify(admin, options, invocation)));
}

async function verify(admin: Admin, options: VerifyOptions, invocation: Invocation): Promise<void> {
  const { err, clock } = invocation.world;
  const client = await admin.service(replicasV1.ReplicasServiceDefinition);
  const signal = invocation.world.interruption();
  const { log: name = '', archive: readsArchive = false } = options;
  const request = { name, bytesPerSecond: BigInt(options.rate ?? 0), readsArchive };
  const report = new VerifyReport({ readsArchive });
  const progress = new Progress(err, clock);
  let lineMs = clock.monotonicMs();
  try {
    for await (const response of client.verifyLogs(request, { signal })) {
      report.add(response);
      progress.show(() => report.progress);
      if (err.isTerminal || clock.monotonicMs() - lineMs < lineEveryMs) continue;
      lineMs = clock.monotonicMs();
      err.write(`${report.progress}\n`);
    }
  } catch (error) {
    if (!signal.aborted && !(error instanceof ApiError && report.hasBegun)) throw error;
    // The findings so far are still worth printing.
    report.endEarly(signal.aborted ? 'interrupted' : (error as ApiError).message);
  } finally {
    progress.end();
  }
  invocation.print(report.result);
  invocation.status = report.status;
  requireGoing(signal);
}

function rate(text: string): number {
  const value = bytes(text);
  if (value < rateMin) throw new InvalidArgumentError('Expected at least 64KiB.');
  return value;
}
