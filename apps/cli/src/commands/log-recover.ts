import { ApiError, replicasV1 } from '@commitlog/api';
import type { Command } from 'commander';
import type { Admin } from '../cluster/admin.js';
import { confirmName } from '../confirmation.js';
import { type ConnectionOptions, connectionOf, withConnection } from '../connection.js';
import { exitStatus, statusOf } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { nonEmpty } from '../kinds.js';
import { awaitChange } from '../pause.js';
import { count, moment, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';
import { withAdmin } from './cluster.js';

interface RecoverOptions extends ConnectionOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

const help = `
Use this only if most replicas of the log are gone for good. It needs the permission admin for *.

Examples:
  commitlog log recover orders --dry-run
  commitlog log recover orders`;

const unknownOutcome = 'if the recovery has begun, the cluster completes it. Run the command again to find out';

export function logRecoverCommand(parent: Command, invocation: Invocation): void {
  withConnection(parent.command('recover'))
    .description('continue a log without a quorum from its surviving replica; its newest records may be lost')
    .argument('<name>', 'name of the log', nonEmpty)
    .option('--dry-run', 'only print what would be done, and what may be lost')
    .option('-y, --yes', 'recover the log without asking')
    .addHelpText('after', help)
    .action((name: string, options: RecoverOptions) =>
      withAdmin(options, invocation, (admin) => recover(admin, { ...options, name }, invocation)),
    );
}

async function recover(
  admin: Admin,
  { name, dryRun = false, yes = false, ...options }: RecoverOptions & { readonly name: string },
  invocation: Invocation,
): Promise<void> {
  const { world, print } = invocation;
  const client = await admin.service(replicasV1.ReplicasServiceDefinition);
  // Each call has the whole deadline, because the confirmation between them may take long.
  const settings = { timeoutMs: connectionOf(options, invocation).deadlineMs };
  const plan = await client.planRecovery({ name }, settings);
  const json = { log: name, isDryRun: dryRun, ...shown(plan) };
  if (dryRun) return print({ json, text: planText(name, plan) });
  world.err.write(`${planText(name, plan)}\n`);
  if (!yes) await confirmName(name, 'log', world, 'recover');
  const recovered = client.recoverLog({ name, planId: plan.planId }, settings).catch((error: unknown) => {
    if (!(error instanceof ApiError) || statusOf(error) !== exitStatus.unreached) throw error;
    throw new ApiError(error.code, `${error.message}; ${unknownOutcome}`, { cause: error });
  });
  await awaitChange(recovered, world.interruption(), unknownOutcome);
  const text = `recovered ${some(plan.logs.length, 'log')} from ${plan.survivor}. To wait for the new replicas: commitlog cluster status --wait\n`;
  print({ json, text });
}

function planText(name: string, { survivor, fenced, logs }: replicasV1.PlanRecoveryResponse): string {
  const others = logs.length > 1 ? `, together with ${some(logs.length - 1, 'other log')} in its Raft group` : '';
  const rows = logs.map(({ log, isDeleted, endOffset, appendTimeMs }) => [
    isDeleted ? `${log} (deleted)` : log,
    count(Number(endOffset)),
    moment(Number(appendTimeMs)),
  ]);
  const losses = logs.flatMap(({ log, groupsAhead, forksAhead }) => [
    ...groupsAhead.map(
      (group) => `${log} loses records that the group ${group} has processed. Its cursor moves back.\n`,
    ),
    ...forksAhead.map(
      (fork) => `${log} loses records that its fork ${fork} shares. The fork will show the new ones.\n`,
    ),
  ]);
  const down = [...new Set(fenced.filter(({ isUnreachable }) => isUnreachable).map(({ node }) => node))];
  const warning = `If you can start ${down.join(', ')} again, do that instead. Otherwise make sure that each is stopped:\nnodes that are only cut off may still acknowledge records, which are lost too.\n`;
  return [
    `${name} has no quorum. It can continue from the replica on ${survivor}${others}:\n`,
    table(['log', numeric('next offset'), 'last entry'], rows),
    'Any records from the next offset on are lost, even if they were acknowledged. New records get their offsets.\n',
    'If they include results of a transform, its group skips their inputs. To process these again, use `commitlog group reset GROUP --to OFFSET`.\n',
    'Open transactions are aborted first. A committed one can be torn: it loses its records here, and keeps those in other logs.\n',
    'Readers that keep only an offset do not notice this, such as HTTP clients without Record-Position. Move them back.\n',
    ...losses,
    'These replicas never take part again. Their files are not deleted:\n',
    table(
      ['node', 'directory', 'state'],
      fenced.map(({ node, replicaId, reason }) => [node, `logs/${replicaId}`, reason]),
    ),
    down.length > 0 ? warning : '',
  ].join('');
}

function shown({ survivor, fenced, logs }: replicasV1.PlanRecoveryResponse): object {
  return {
    survivor,
    fenced,
    logs: logs.map(({ endOffset, appendTimeMs, ...log }) => ({
      ...log,
      end: Number(endOffset),
      lastEntry: appendTimeMs > 0 ? moment(Number(appendTimeMs)) : null,
    })),
  };
}
