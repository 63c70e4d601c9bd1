import { ApiError, adminV1, standingOf } from '@commitlog/api';
import type { NodesAnswer, ShownNode } from '@commitlog/timeline';
import { addressText, isLoopback, isWildcard } from '../../configuration/kinds.js';
import type { ConsoleRequest } from './request.js';

type Status = adminV1.GetClusterStatusResponse;

/** How long the answer waits for a node that does not respond. */
const askMs = 1000;

const roles: Partial<Record<adminV1.Role, ShownNode['role']>> = {
  [adminV1.Role.VOTER]: 'voter',
  [adminV1.Role.LEARNER]: 'learner',
  [adminV1.Role.REMOVED]: 'removed',
};
const healths: Partial<Record<adminV1.Health, ShownNode['health']>> = {
  [adminV1.Health.ALIVE]: 'alive',
  [adminV1.Health.SUSPECT]: 'suspect',
  [adminV1.Health.FAILED]: 'failed',
  [adminV1.Health.LEFT]: 'left',
};

/**
 * The nodes, and what `commitlog cluster status` says about them.
 *
 * @throws ApiError `PERMISSION_DENIED`
 */
export async function nodesOf(request: ConsoleRequest): Promise<NodesAnswer> {
  const { visitor, context, host, services, askStatus, timeline, clock } = request;
  if (!visitor.may('admin', '*')) {
    throw new ApiError('PERMISSION_DENIED', 'the nodes are shown to visitors with the permission admin for *');
  }
  const { adminService } = services;
  const healthOfLogs = async () => await adminService.getLogsHealth({}, context);
  const [status, { members }, logs] = await Promise.all([
    adminService.getClusterStatus({}, context),
    adminService.listMembers({}, context),
    // This node may have no copy of the catalog yet.
    healthOfLogs().catch(() => undefined),
  ]);
  const limited = { ...context, deadlineMs: clock.wallMs() + askMs };
  /** Each node knows its own disk, and whether it has caught up. */
  const ownStatus = async (node: string): Promise<Status | undefined> =>
    node === status.nodeId ? status : await askStatus(node, limited).catch(() => undefined);
  const answered = await Promise.all(
    members.map(async ({ nodeId: id, address, role, health, isLeader, isDataLost }) => {
      const node: ShownNode = {
        ...{ id, address, isLeader, isDataLost },
        role: roles[role] ?? 'not a member',
        health: healths[health] ?? 'unknown',
      };
      const isMember = node.role === 'voter' || node.role === 'learner';
      const own = isMember && node.health === 'alive' ? await ownStatus(id) : undefined;
      return { node: own === undefined ? node : { ...node, isDiskFull: own.isDiskFull }, own };
    }),
  );
  const nodes = answered.map(({ node }) => node);
  const standings = nodes.map(({ id, ...member }) => ({ nodeId: id, ...member }));
  const { sentence, isWell } = standingOf({
    voters: standings.filter(({ role }) => role === 'voter'),
    changing: status.isChanging ? standings.filter(({ role }) => role === 'voter' || role === 'learner') : undefined,
    leaderId: status.leaderId,
    removedId: nodes.find(({ id, role }) => id === status.nodeId && role === 'removed')?.id,
    votersWanted: status.targetVoters,
    learners: nodes.filter(({ role, health }) => role === 'learner' && health === 'alive').map(({ id }) => id),
    catchingUp: answered.flatMap(({ node, own }) => (own?.isCatchingUp ? [node.id] : [])),
    failing: answered.flatMap(({ node, own }) => (own?.unavailableReplicas ? [node.id] : [])),
    isRefusingAppends: answered.some(({ own }) => own?.isRefusingAppends === true),
    store: status.store,
    logs,
  });
  const url = timelineUrl(host, timeline);
  const atRisk = logs === undefined ? {} : { atRisk: { logs: logs.examples, count: logs.stopped + logs.fragile } };
  return { sentence, isWell, nodes, ...atRisk, ...(url !== undefined && { timeline: url }) };
}

/** The URL at which a visitor can open the timeline; `undefined` if only this machine can. */
function timelineUrl(host: string, { address, isRemote }: ConsoleRequest['timeline']): string | undefined {
  if (!URL.canParse(`http://${host}`)) return undefined;
  const asked = new URL(`http://${host}`).hostname.replace(/^\[|\]$/g, '');
  if (!isLoopback({ host: asked }) && (!isRemote || isLoopback(address))) return undefined;
  return `http://${addressText(isWildcard(address) ? { ...address, host: asked } : address)}/timeline`;
}
