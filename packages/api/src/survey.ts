import {
  type GetClusterStatusResponse,
  type GetLogsHealthResponse,
  Health,
  type Member,
  Role,
} from './generated/commitlog/admin/v1/admin.js';
import { type NodeAlarm, type Standing, standingOf, type VoterStanding } from './standing.js';

/** What one node has answered about the cluster. */
export interface StatusAnswers {
  readonly cluster: GetClusterStatusResponse;
  readonly members: readonly Member[];
  /** `undefined` if the call has failed. */
  readonly logs: GetLogsHealthResponse | undefined;
}

/** The standing of a cluster, and the answers of the running nodes by their ids. */
export interface SurveyedCluster {
  readonly standing: Standing;
  readonly alarms: readonly NodeAlarm[];
  readonly answers: ReadonlyMap<string, GetClusterStatusResponse | undefined>;
}

/**
 * Asks each running node for its own state, and decides whether the cluster is healthy. The command
 * line, the console and the simulation share these rules.
 *
 * @param ask resolves with `undefined` if the node does not answer in time
 * @param relay the same through another node, for nodes that this client cannot reach
 */
export async function surveyCluster(
  { cluster, members, logs }: StatusAnswers,
  ask: (member: Member) => Promise<GetClusterStatusResponse | undefined>,
  relay?: (node: string) => Promise<GetClusterStatusResponse | undefined>,
): Promise<SurveyedCluster> {
  const running = members.filter(({ role, health }) => role !== Role.REMOVED && health === Health.ALIVE);
  // For a client outside, a node without an external address has no address.
  const addressed = running.filter(({ address }) => address !== '');
  const answers = new Map(await Promise.all(addressed.map(async (each) => [each.nodeId, await ask(each)] as const)));
  // If no node answers at its own address, this client connects in another way, such as a forwarded
  // port.
  if ([...answers.values()].every((answer) => answer === undefined)) answers.clear();
  answers.set(cluster.nodeId, answers.get(cluster.nodeId) ?? cluster);
  if (relay !== undefined) {
    const others = running.map(({ nodeId }) => nodeId).filter((node) => !answers.has(node));
    const relayed = await Promise.all(others.map(async (each) => [each, await relay(each)] as const));
    for (const [node, answer] of relayed) answers.set(node, answer);
  }
  // Gossip needs seconds to notice that a node has stopped.
  const isSilent = (node: string): boolean => answers.has(node) && answers.get(node) === undefined;
  const withRole = (wanted: Role): VoterStanding[] =>
    members
      .filter(({ role }) => role === wanted)
      .map(({ nodeId, health, isDataLost }) => ({
        ...{ nodeId, isDataLost, isDiskFull: answers.get(nodeId)?.isDiskFull === true },
        health: health === Health.ALIVE && isSilent(nodeId) ? 'suspect' : healthName(health),
      }));
  const [voters, learners] = [withRole(Role.VOTER), withRole(Role.LEARNER)];
  const nodesWhere = (is: (answer: GetClusterStatusResponse) => boolean): string[] =>
    [...answers].flatMap(([node, answer]) => (answer !== undefined && is(answer) ? [node] : []));
  const isMember = (node: string): boolean => [...voters, ...learners].some(({ nodeId }) => nodeId === node);
  const alarms = [...answers].flatMap(([nodeId, answer]) =>
    (answer?.alarms ?? []).map((alarm) => ({ nodeId, ...alarm })),
  );
  // A learner votes for other logs. The catalog learns only later that their replicas are lost.
  const wiped = learners.filter(({ isDataLost }) => isDataLost).map(({ nodeId }) => nodeId);
  const standing = standingOf({
    ...{ voters, leaderId: cluster.leaderId, votersWanted: cluster.targetVoters, store: cluster.store, logs },
    removedId: members.find(({ nodeId, role }) => nodeId === cluster.nodeId && role === Role.REMOVED)?.nodeId,
    changing: cluster.isChanging ? [...voters, ...learners] : undefined,
    learners: learners.filter(({ health }) => health === 'alive').map(({ nodeId }) => nodeId),
    silent: learners.map(({ nodeId }) => nodeId).filter(isSilent),
    catchingUp: [...new Set([...nodesWhere(({ isCatchingUp }) => isCatchingUp).filter(isMember), ...wiped])],
    failing: nodesWhere(({ unavailableReplicas }) => unavailableReplicas > 0),
    isRefusingAppends: nodesWhere(({ isRefusingAppends }) => isRefusingAppends).length > 0,
    // A new cluster has no catalog yet, and so no logs in it.
    areLogsUnknown: logs === undefined ? cluster.store !== undefined : logs.isOutdated,
    alarms,
    outOfSync: logs?.outOfSync?.nodeIds ?? [],
    unconfirmed: logs?.unconfirmed ?? 0,
    isUpgradePending: cluster.pendingUpgrade !== undefined,
  });
  return { standing, alarms, answers };
}

const healthNames: Partial<Record<Health, VoterStanding['health']>> = {
  [Health.ALIVE]: 'alive',
  [Health.SUSPECT]: 'suspect',
  [Health.FAILED]: 'failed',
  [Health.LEFT]: 'left',
};

/** The health of a node as a word; `unknown` if gossip has never seen the node. */
export function healthName(health: Health): VoterStanding['health'] {
  return healthNames[health] ?? 'unknown';
}
