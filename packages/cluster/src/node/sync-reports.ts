import { ApiError, defaultLog } from '@commitlog/api';
import { inspectionV1 } from '@commitlog/api/peer';
import { nodeOf, type RaftGroup } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import { Followers } from '../health/followers.js';
import { InSyncReplicas } from '../health/in-sync-replicas.js';
import type { SyncReport } from '../health/sync-survey.js';
import type { Group } from '../members/hand-over.js';
import { askNode } from '../peers/ask-node.js';
import { systemId } from '../system/system-group.js';
import type { NodeParts } from './node-parts.js';

/** The logs besides `default`. */
interface OtherLogs {
  readonly replicas: { groups(): Iterable<readonly [log: unknown, group: Group]> };
  unconfirmedOn(node: string, report: SyncReport): Promise<ReadonlySet<string>>;
}

/** Connects this node's report on its followers, and the survey of the reports of all nodes. */
export function syncReports(
  parts: NodeParts,
  logs: OtherLogs,
  clock: Clock,
): { readonly followers: Followers; readonly inSync: InSyncReplicas } {
  const { self, host, view, liveness, isRemoved } = parts;
  const followers = new Followers({ groups: () => groupsInUse(parts, logs), host, liveness, isRemoved });
  const inSync = new InSyncReplicas({
    nodes: () => view.nodes().filter((node) => liveness.isRunning(node)),
    ask: async (node, timeoutMs) => (node === self.nodeId ? followers.report() : groupsLedBy(node, timeoutMs, parts)),
    unconfirmedOn: async (node, report) =>
      new Set([...(await logs.unconfirmedOn(node, report)), ...(awaitsSystem(node, report, parts) ? [systemId] : [])]),
    clock,
  });
  return { followers, inSync };
}

/** The host also has those of deleted logs, and of moves that are not complete. */
function groupsInUse({ host }: NodeParts, { replicas }: OtherLogs): readonly RaftGroup[] {
  const named = Array.from(replicas.groups(), ([, { member }]) => member.id);
  return [defaultLog, systemId, ...named].flatMap((id) => host.groupOf(id) ?? []);
}

async function groupsLedBy(
  node: string,
  timeoutMs: number,
  { host, forwarding }: NodeParts,
): Promise<readonly inspectionV1.LedGroup[]> {
  if (host.unreachable.includes(node)) throw new ApiError('UNAVAILABLE', `there is no connection to "${node}"`);
  const call = { node, service: inspectionV1.InspectionServiceDefinition, timeoutMs };
  return (await askNode(call, forwarding, (client, settings) => client.listLedGroups({}, settings))).groups;
}

/**
 * Whether a node votes in `system`, and its leader has not reported. `default` needs no report,
 * because its leader checks the quorum when it removes the node.
 */
function awaitsSystem(node: string, report: SyncReport, { host }: NodeParts): boolean {
  const voters = host.groupOf(systemId)?.status.configuration.configuration.voters ?? [];
  const isExpected = voters.some((voter) => nodeOf(voter) === node);
  return isExpected && report.of(systemId) === undefined;
}
