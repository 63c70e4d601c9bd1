import { ApiError, type adminV1, surveyCluster } from '@commitlog/api';
import { batchBytesMaxDefault } from '@commitlog/record';
import { sleep } from '@commitlog/runtime';
import { Argument, type Command, Option } from 'commander';
import { Admin, type AdminClient } from '../cluster/admin.js';
import { diskFact, disksOf } from '../cluster/disks.js';
import { shownMember } from '../cluster/member.js';
import { type ConnectionOptions, connectionOf, withConnection } from '../connection.js';
import { exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { bytes, duration, nonEmpty } from '../kinds.js';
import { warnOfMissingUnit } from '../missing-unit.js';
import { awaitChange } from '../pause.js';
import { facts } from '../presentation/facts.js';
import type { Paint } from '../presentation/paint.js';
import { Progress } from '../presentation/progress.js';
import { count, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';

interface StatusOptions extends ConnectionOptions {
  /** How long to wait for a healthy cluster, in ms. */
  readonly wait?: number;
}

interface DrainOptions extends ConnectionOptions {
  readonly cancel?: boolean;
}

interface RemoveOptions extends ConnectionOptions {
  readonly force?: boolean;
}

const waitDefault = '60s';
const askAgainMs = 200;
/** Minimum time for the answers to a repeated request, also at the end of `--wait`. */
const answerMsMin = 5000;
/** Maximum time for which the list of members waits for the reports of the leaders. */
const syncMsMax = 8000;
/** Maximum number of logs that a warning names. */
const namesMax = 5;
/** Interval at which the progress of a drained node is checked. */
const drainEveryMs = 1000;
/** Within this time, all nodes know that a node is drained, and give it no new logs. */
const drainKnownMs = 3000;

export function clusterCommands(parent: Command, invocation: Invocation): Command {
  const cluster = parent
    .command('cluster')
    .helpCommand(false)
    .description('inspect a running cluster and change its nodes');
  warnOfMissingUnit(withConnection(cluster.command('status')), 'wait', invocation)
    .description('print the health of the cluster and how many nodes may fail; exit status 1 unless it is healthy')
    .addOption(
      new Option('--wait [time]', 'wait until the cluster is healthy, at most for this time')
        .argParser(duration)
        .preset(waitDefault),
    )
    .addHelpText('after', '\nExamples:\n  commitlog cluster status\n  commitlog cluster status --wait 2min')
    .action((options: StatusOptions) => status(options, invocation));
  withConnection(cluster.command('members'))
    .description('list the nodes with address, role, health and progress')
    .action((options: ConnectionOptions) => withAdmin(options, invocation, (admin) => members(admin, invocation)));
  withConnection(cluster.command('add'))
    .description('add a node, also one that was removed before')
    .argument('<node>', 'id of the node, which must be running with --join', nonEmpty)
    .addHelpText('after', '\nExample:\n  commitlog cluster add n4')
    .action((nodeId: string, options: ConnectionOptions) =>
      withAdminChange(options, invocation, async (admin) => {
        const { member } = await admin.leader((client, timeoutMs) => client.addMember({ nodeId }, { timeoutMs }));
        const text = `${nodeId} was added: it copies the log, and becomes a voter if one is needed\n`;
        invocation.print({ json: { nodeId, member: member === undefined ? null : shownMember(member) }, text });
      }),
    );
  withConnection(cluster.command('drain'))
    .description('move the logs of a node to other nodes, before you remove it')
    .argument('<node>', 'id of the node', nonEmpty)
    .option('--cancel', 'let the node store new logs again')
    .addHelpText('after', '\nExample:\n  commitlog cluster drain n3')
    .action((nodeId: string, options: DrainOptions) => drain(nodeId, options, invocation));
  withConnection(cluster.command('remove'))
    .description('remove a node; it stays removed until it is added again')
    .argument('<node>', 'id of the node, running or not', nonEmpty)
    .option('--force', 'also remove a running node without which a log stops')
    .addHelpText('after', '\nExample:\n  commitlog cluster drain n3 && commitlog cluster remove n3')
    .action((nodeId: string, { force, ...options }: RemoveOptions) =>
      withAdminChange(options, invocation, async (admin) => {
        const { onlyCopies, examples, logsLeft } = await admin.leader((client, timeoutMs) =>
          client.removeMember({ nodeId, force }, { timeoutMs }),
        );
        const text = `${nodeId} was removed. To add it again: commitlog cluster add ${nodeId}\n`;
        invocation.print({ json: { nodeId, isRemoved: true, onlyCopies, logsLeft }, text });
        if (onlyCopies === 0) return;
        const logs = `${some(onlyCopies, 'log')} (${examples.slice(0, namesMax).join(', ')}${onlyCopies > namesMax ? ', …' : ''})`;
        invocation.world.err.write(
          `commitlog: warning: only ${nodeId} has the records of ${logs}, which have stopped. To move them, add ${nodeId} again, run \`commitlog cluster drain ${nodeId}\`, and then remove it\n`,
        );
      }),
    );
  withConnection(cluster.command('transfer'))
    .description('transfer the leadership of the log "default"')
    .argument('[node]', 'the new leader, a voter (default: the one with the most complete log)', nonEmpty)
    .addHelpText('after', '\nExamples:\n  commitlog cluster transfer\n  commitlog cluster transfer n2')
    .action((toNodeId: string | undefined, options: ConnectionOptions) =>
      withAdminChange(options, invocation, async (admin) => {
        const request = { toNodeId: toNodeId ?? '' };
        const { leaderId, term } = await admin.leader((client, timeoutMs) =>
          client.transferLeadership(request, { timeoutMs }),
        );
        invocation.print({
          json: { leaderId, term: Number(term) },
          text: `${leaderId} is the leader, in term ${term}\n`,
        });
      }),
    );
  withConnection(cluster.command('target-voters'))
    .description('set how many nodes vote for "default" and the catalog of logs')
    .addArgument(new Argument('<number>', 'with 3, one node may fail, and with 5, two').choices(['1', '3', '5']))
    .addHelpText('after', '\nExample:\n  commitlog cluster target-voters 5')
    .action((number: string, options: ConnectionOptions) =>
      withAdminChange(options, invocation, async (admin) => {
        const targetVoters = Number(number);
        await admin.leader((client, timeoutMs) => client.setTargetVoters({ targetVoters }, { timeoutMs }));
        const text = `${some(targetVoters, 'node')} will vote. To wait for it: commitlog cluster status --wait\n`;
        invocation.print({ json: { targetVoters }, text });
      }),
    );
  withConnection(cluster.command('record-limit'))
    .description('set the largest record that the cluster accepts')
    .argument('<size>', "maximum size of a record's value: 1MiB to 8MiB", bytes)
    .addHelpText(
      'after',
      `
A new cluster accepts 8 MiB. Before you raise a lower limit, check the programs that read the log without the SDK: gRPC clients
receive at most 4 MiB per message by default, and fail at a larger record. Clients use the new limit after at most 30 s.

Example:
  commitlog cluster record-limit 8MiB`,
    )
    .action((recordBytesMax: number, options: ConnectionOptions) =>
      withAdminChange(options, invocation, async (admin) => {
        await admin.leader((client, timeoutMs) => client.setRecordLimit({ recordBytesMax }, { timeoutMs }));
        const text = `the cluster accepts records of up to ${count(recordBytesMax)} bytes\n`;
        invocation.print({ json: { recordBytesMax }, text });
      }),
    );
  return cluster;
}

/** Runs an operation with a connection to the cluster, and closes the connection. */
export async function withAdmin<T>(
  { isForLog = false, ...options }: ConnectionOptions & { readonly isForLog?: boolean },
  invocation: Invocation,
  run: (admin: Admin) => Promise<T>,
): Promise<T> {
  const { clock, err } = invocation.world;
  const settings = { ...connectionOf(options, invocation), isForLog };
  const progress = new Progress(err, clock);
  const admin = await Admin.open(settings, { clock, progress });
  try {
    return await run(admin);
  } finally {
    progress.end();
    admin.close();
  }
}

/** Like {@link withAdmin}, but after a signal the error says that the outcome is unknown. */
export function withAdminChange<T>(
  options: Parameters<typeof withAdmin>[0],
  invocation: Invocation,
  run: (admin: Admin) => Promise<T>,
): Promise<T> {
  return withAdmin(options, invocation, (admin) => awaitChange(run(admin), invocation.world.interruption()));
}

/** Prints the state of the cluster: at once, or when it is healthy or the time is over. */
async function status(options: StatusOptions, invocation: Invocation): Promise<void> {
  const { clock, err } = invocation.world;
  const { wait: waitMs } = options;
  const endMs = clock.monotonicMs() + (waitMs ?? 0);
  const progress = new Progress(err, clock);
  for (let leastMs = askAgainMs; ; leastMs = answerMsMin) {
    const leftMs = endMs - clock.monotonicMs();
    const deadline = waitMs === undefined ? {} : { deadline: Math.max(leftMs, leastMs) };
    const { isWell, result } = await withAdmin({ ...options, ...deadline }, invocation, statusOf);
    if (isWell || endMs - clock.monotonicMs() <= askAgainMs) {
      progress.end();
      if (!isWell) invocation.status = exitStatus.negative;
      return invocation.print(result);
    }
    progress.show(() => `waiting: ${result.json.sentence}`);
    await sleep(askAgainMs, clock);
  }
}

/** Waits until no log needs a node. A signal ends the wait, but not the draining. */
async function drain(nodeId: string, { cancel = false, ...options }: DrainOptions, invocation: Invocation) {
  const { clock, err } = invocation.world;
  const progress = new Progress(err, clock);
  const knownMs = clock.monotonicMs() + drainKnownMs;
  const signal = invocation.world.interruption();
  const continues = `the cluster continues to drain ${nodeId}. To stop it: commitlog cluster drain ${nodeId} --cancel`;
  const awaitDrain = <T>(step: Promise<T>): Promise<T> =>
    awaitChange(step, signal, continues).catch((error: unknown) => {
      progress.end();
      throw error;
    });
  // The first request makes the change. Later ones only ask for its progress.
  for (let isDryRun = false; ; isDryRun = true) {
    const { logsLeft, logsStuck, isDraining, onlyCopies } = await withAdmin(options, invocation, (admin) => {
      const answer = admin.informed((client, timeoutMs) =>
        client.drainNode({ nodeId, cancel, isDryRun }, { timeoutMs }),
      );
      return isDryRun ? awaitDrain(answer) : awaitChange(answer, signal);
    });
    if (isDryRun && isDraining === false) {
      progress.end();
      throw new ApiError('ABORTED', `another command has cancelled the draining of ${nodeId}`);
    }
    const isStuck = logsLeft > 0 && logsLeft === logsStuck;
    const isEmpty = logsLeft === 0 && clock.monotonicMs() >= knownMs;
    if (cancel || isEmpty || isStuck) {
      progress.end();
      if (isStuck && !cancel) invocation.status = exitStatus.negative;
      const done = `no log besides "default" needs ${nodeId}. To remove it: commitlog cluster remove ${nodeId}\n`;
      const stuck = `${nodeId} keeps ${some(logsLeft, 'log')}, because no other node is free and has disk space, or most of their nodes are down: start those, or another node with --join\n`;
      const text = cancel ? `${nodeId} can store new logs again\n` : isStuck ? stuck : done;
      return invocation.print({ json: { nodeId, logsLeft, logsStuck, onlyCopies }, text });
    }
    const left = `${nodeId} still stores ${some(logsLeft, 'log')}`;
    progress.show(() => (logsLeft === 0 ? `waiting until all nodes know that ${nodeId} is drained` : left));
    await awaitDrain(sleep(drainEveryMs, clock));
  }
}

async function statusOf(admin: Admin) {
  // Busy nodes need seconds for each answer, and would count as silent if they were asked last.
  const early = admin.earlyViews();
  const [cluster, { members: listed }, logs, asked] = await admin.informed((client, timeoutMs) =>
    Promise.all([
      client.getClusterStatus({}, { timeoutMs }),
      client.listMembers({}, { timeoutMs }),
      // Unknown to a node that has no copy of the catalog yet.
      client.getLogsHealth({}, { timeoutMs }).catch(() => undefined),
      Promise.resolve(client),
    ]),
  );
  const nodes = listed.map(shownMember);
  const voters = nodes.filter(({ role }) => role === 'voter');
  const learning = nodes.filter(({ role }) => role === 'learner');
  const { standing, alarms, answers } = await surveyCluster(
    { cluster, members: listed, logs },
    async ({ address }) => early.get(address) ?? (await admin.one(address)),
    (node) => admin.through(asked, node),
  );
  const { clusterId, nodeId, leaderId, leaderAddress, targetVoters, learners, isChanging, version } = cluster;
  const [term, commitIndex] = [Number(cluster.term), Number(cluster.commitIndex)];
  const { protocol = 1, upgradeHeldBackBy, pendingUpgrade, recordBytesMax = batchBytesMaxDefault, store } = cluster;
  const { sentence, ...figures } = standing;
  const disks = disksOf(answers);
  const told = facts([
    ['cluster', clusterId],
    ['leader', leaderId === '' ? 'none' : `${leaderId} at ${leaderAddress}, term ${count(term)}`],
    ['voters', `${named(voters)}; ${targetVoters} wanted`],
    ['learners', named(learning)],
    ['committed', `up to index ${count(commitIndex)}`],
    ...(store ? [['catalog', `leader ${store.leaderId || 'none'}, ${some(store.voters, 'voter')}`] as const] : []),
    ...(logs?.examples.length ? [['at risk', atRisk(logs)] as const] : []),
    ...disks.map(diskFact),
    ['change', isChanging ? 'of members, in progress' : 'none in progress'],
    ['max record', `${count(recordBytesMax)} bytes`],
    ['protocol', `${protocol}${heldBack(upgradeHeldBackBy)}`],
    ...(pendingUpgrade ? pendingFacts(pendingUpgrade) : []),
    ['seen by', `${nodeId}, version ${version}`],
  ]);
  const paint: Paint = standing.isWell ? 'green' : standing.mayBeLost < 0 ? 'red' : 'yellow';
  const text = `${sentence}\n\n${told}`;
  const json = {
    clusterId,
    nodeId,
    leaderId,
    leaderAddress,
    term,
    commitIndex,
    targetVoters,
    learners,
    isChanging,
    version,
    recordBytesMax,
    protocol,
    upgradeHeldBackBy,
    pendingUpgrade: pendingUpgrade ?? null,
    store: store ?? null,
    logs: logs ?? null,
    alarms,
    disks,
    ...figures,
    sentence,
  };
  return { isWell: standing.isWell, result: { json, text, paint } };
}

/** The logs that need attention. */
function atRisk({
  stopped,
  fragile,
  atRisk: all = stopped + fragile,
  examples,
}: adminV1.GetLogsHealthResponse): string {
  const others = all - examples.length;
  return `${examples.join(', ')}${others > 0 ? ` and ${count(others)} more` : ''}`;
}

function heldBack(nodes: readonly string[]): string {
  return nodes.length === 0 ? '' : `; older release or no answer: ${nodes.join(', ')}`;
}

function pendingFacts({ protocol, manualNodeIds, features }: adminV1.PendingUpgrade): [string, string][] {
  const others = features.length - namesMax;
  return [
    ['upgrade', `to protocol ${protocol}; upgrade.finalize is manual on ${manualNodeIds.join(', ')}`],
    ['waiting', `${features.slice(0, namesMax).join(', ')}${others > 0 ? ` and ${count(others)} more` : ''}`],
  ];
}

function named(nodes: readonly { readonly nodeId: string }[]): string {
  return nodes.map(({ nodeId }) => nodeId).join(', ') || 'none';
}

async function members(admin: Admin, { print, world }: Invocation): Promise<void> {
  // The leader knows the progress of each node. Without a leader, any server can list the nodes.
  const list = (client: AdminClient, timeoutMs: number) =>
    Promise.all([
      client.listMembers({}, { timeoutMs }),
      client.getLogsHealth({}, { timeoutMs: Math.min(timeoutMs, syncMsMax) }).catch(() => undefined),
    ]);
  const { leaderId } = await admin.informed((client, timeoutMs) => client.getClusterStatus({}, { timeoutMs }));
  const [answer, logs] = leaderId === '' ? await admin.anyone(list) : await admin.leader(list);
  const hasLeader = leaderId !== '';
  const nodes = answer.members.map((member) => ({
    ...shownMember(member),
    isOutOfSync: hasLeader ? (logs?.outOfSync?.nodeIds.includes(member.nodeId) ?? null) : null,
  }));
  const hasZones = nodes.some(({ zone }) => zone !== null);
  const healthOf = ({ health, isDataLost, isOutOfSync }: (typeof nodes)[number]): string => {
    if (isDataLost) return 'data lost';
    if (isOutOfSync) return 'not in sync';
    return health === 'alive' && !hasLeader ? 'alive, sync unknown' : health;
  };
  const rows = nodes.map((node) => [
    node.nodeId,
    node.address || '-',
    node.isLeader ? 'leader' : node.role,
    healthOf(node),
    node.matchIndex === null ? '-' : count(node.matchIndex),
    ...(hasZones ? [node.zone ?? '-'] : []),
  ]);
  const columns = ['node', 'address', 'role', 'health', numeric('last index'), ...(hasZones ? ['zone'] : [])];
  print({ json: { members: nodes }, lines: nodes, text: table(columns, rows) });
  if (hasLeader) return;
  world.err.write(
    'commitlog: warning: the server knows no leader, so this list may be outdated, and "alive" means only that gossip reaches a node. If the server is cut off, ask another one with --servers\n',
  );
}
