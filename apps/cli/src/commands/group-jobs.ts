import type { JobPosition, WaitingJob } from '@commitlog/client';
import { bufferOf } from '@commitlog/runtime';
import type { Command } from 'commander';
import { type ConnectionOptions, withConnection } from '../connection.js';
import type { Invocation } from '../invocation.js';
import { integer, listOf, nonEmpty } from '../kinds.js';
import { withChange, withRequests } from '../log-client.js';
import { count, moment } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';
import { bytesJson } from '../records/record-json.js';

interface JobsOptions extends ConnectionOptions {
  readonly log?: readonly string[];
  readonly limit: number;
}

const decisions = [
  { verb: 'retry', description: 'run a waiting job now, instead of when its retry is due', effect: 'run it at once' },
  {
    verb: 'skip',
    description: 'move a waiting job to the dead letters, without another attempt',
    effect: 'move it to the dead letters',
  },
] as const;

/** Adds the commands for single jobs to `commitlog group`. */
export function jobCommands(group: Command, invocation: Invocation): void {
  withConnection(group.command('jobs'))
    .description('list the jobs that wait for a retry, with their keys, attempts and errors')
    .argument('<name>', 'name of the group', nonEmpty)
    .option(
      '--log <name>',
      "only this log, or those that a pattern such as 'orders/*' matches; may be repeated",
      listOf(nonEmpty),
    )
    .option('-n, --limit <count>', 'maximum number of jobs to print', integer(1), 100)
    .action((name: string, { log: logs = [], limit, ...options }: JobsOptions) =>
      withRequests(options, invocation, async ({ groups }) => {
        const found: WaitingJob[] = [];
        for await (const job of groups.jobs(name, { logs })) {
          found.push(job);
          if (found.length > limit) break;
        }
        printJobs(found.slice(0, limit), { name, hasMore: found.length > limit }, invocation);
      }),
    );
  for (const { verb, description, effect } of decisions) {
    withConnection(group.command(verb))
      .description(description)
      .argument('<name>', 'name of the group', nonEmpty)
      .requiredOption('--log <name>', 'log or partition of the job, as `group jobs` prints it', nonEmpty)
      .requiredOption('--offset <offset>', 'offset of the job', integer())
      .addHelpText('after', `\nExample:\n  commitlog group ${verb} billing --log orders --offset 17`)
      .action((name: string, { log, offset, ...options }: ConnectionOptions & JobPosition) =>
        withChange(options, invocation, async ({ groups }) => {
          await groups[verb](name, { log, offset });
          const text = `marked offset ${offset} of "${log}": a worker of group "${name}" will ${effect}\n`;
          invocation.print({ json: { group: name, log, offset, decision: verb }, text });
        }),
      );
  }
}

function printJobs(
  jobs: readonly WaitingJob[],
  { name, hasMore }: { readonly name: string; readonly hasMore: boolean },
  { print }: Invocation,
): void {
  const lines = jobs.map(({ key, ...job }) => ({ ...job, ...(key && bytesJson('key', key)) }));
  const columns = ['log', numeric('offset'), 'key', numeric('attempts'), 'due', 'error'];
  const rows = jobs.map((job) => [
    job.log,
    // Without separators, so that it can be copied to `--offset`.
    `${job.offset}`,
    job.key === undefined ? '-' : bufferOf(job.key).toString(),
    count(job.attempts),
    dueText(job),
    job.error ?? '-',
  ]);
  const more = hasMore ? '\nmore jobs are waiting: raise --limit, or choose a log with --log\n' : '';
  const text = jobs.length === 0 ? 'no jobs wait for a retry\n' : `${table(columns, rows)}${more}`;
  print({ json: { group: name, jobs: lines, hasMore }, lines, text });
}

function dueText({ dueAtMs, isPostponed, isSkipped }: WaitingJob): string {
  if (isSkipped) return 'skipped';
  return dueAtMs === 0 ? 'now' : `${moment(dueAtMs)}${isPostponed ? ' (postponed)' : ''}`;
}
