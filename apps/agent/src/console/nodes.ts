import { adminV1, healthName, surveyCluster } from '@commitlog/api';
import { addressText } from '@commitlog/cluster';
import type { NodesAnswer, ShownNode } from '@commitlog/console';
import { isLoopback, isWildcard } from '@commitlog/membership/core';
import type { ConsoleRequest } from './request.js';

type Status = adminV1.GetClusterStatusResponse;

/** How long the answer waits for a node that does not respond. */
const askMs = 1000;

const roles: Partial<Record<adminV1.Role, ShownNode['role']>> = {
  [adminV1.Role.VOTER]: 'voter',
  [adminV1.Role.LEARNER]: 'learner',
  [adminV1.Role.REMOVED]: 'removed',
};

/**
 * The nodes, and what `commitlog cluster status` says about them.
 *
 * @throws ApiError `PERMISSION_DENIED`
 */
export async function nodesOf(request: ConsoleRequest): Promise<NodesAnswer> {
  const { session, context, host, services, askStatus, timeline, clock } = request;
  session.permissions.requireClusterAdmin();
  const { adminService, logsService } = services;
  const healthOfLogs = async () => await adminService.getLogsHealth({}, context);
  const listQuotas = async () => await logsService.listQuotas({}, context);
  const [status, { members }, logs, quotas] = await Promise.all([
    adminService.getClusterStatus({}, context),
    adminService.listMembers({}, context),
    // This node may have no copy of the catalog yet.
    healthOfLogs().catch(() => undefined),
    listQuotas().catch(() => undefined),
  ]);
  const limited = { ...context, deadlineMs: clock.wallMs() + askMs };
  const relay = (node: string): Promise<Status | undefined> => askStatus(node, limited).catch(() => undefined);
  // A visitor reaches the other nodes only through this one.
  const { standing, alarms, answers } = await surveyCluster(
    { cluster: status, members, logs },
    async () => undefined,
    relay,
  );
  const { sentence, isWell } = standing;
  const nodes = members.map(({ nodeId: id, address, role, health, isLeader, isDataLost }): ShownNode => {
    const own = isDataLost ? undefined : answers.get(id);
    return {
      ...{ id, address, isLeader, isDataLost },
      role: roles[role] ?? 'not a member',
      health: healthName(health),
      ...(logs?.outOfSync?.nodeIds.includes(id) && { isOutOfSync: true }),
      ...(logs && !isDataLost && { replicas: logs.nodes?.find(({ nodeId }) => nodeId === id)?.replicas ?? 0 }),
      ...(own?.ledLogs !== undefined && { leaders: own.ledLogs }),
      ...(own && { isDiskFull: own.isDiskFull }),
      ...(own?.diskFreeBytes !== undefined && {
        disk: { usedBytes: Number(own.diskUsedBytes), freeBytes: Number(own.diskFreeBytes) },
      }),
    };
  });
  const url = timelineUrl(host, timeline);
  const atRisk = logs === undefined ? {} : { atRisk: { logs: logs.examples, count: logs.atRisk ?? 0 } };
  const needsRenewal = alarms.some(({ kind }) => kind.endsWith('-expiry'));
  const needsSpace = alarms.some(({ kind }) => kind === 'low-disk-space');
  return {
    ...{ sentence, isWell, needsRenewal, needsSpace, nodes, ...atRisk },
    ...(url !== undefined && { timeline: url }),
    ...(quotas?.throttled.length && { throttled: quotas.throttled }),
  };
}

/** The URL at which a visitor can open the timeline; `undefined` if only this machine can. */
function timelineUrl(host: string, { address, isRemote }: ConsoleRequest['timeline']): string | undefined {
  if (!URL.canParse(`http://${host}`)) return undefined;
  const asked = new URL(`http://${host}`).hostname.replace(/^\[|\]$/g, '');
  if (!isLoopback(asked) && (!isRemote || isLoopback(address.host))) return undefined;
  return `http://${addressText(isWildcard(address.host) ? { ...address, host: asked } : address)}/timeline`;
}
