import { ApiError, surveyCluster } from '@commitlog/api';
import type { World } from '@commitlog/simulation/cluster';
import type { Fleet } from './fleet.js';
import type { SimulatedNode } from './node.js';
import { contextOf, type NodeService } from './node-service.js';

/** Longer than a node waits for the other nodes and the leader of the catalog. */
const answerMsMax = 8000;

/**
 * Whether `commitlog cluster status` says that the cluster bears a failure.
 *
 * @param asked default: any node
 */
export async function bearsFailure(fleet: Fleet, world: World, asked?: SimulatedNode): Promise<boolean> {
  if (fleet.members.length === 0) return false;
  const survey = async (service: NodeService): Promise<boolean> => {
    const [admin, context] = [service.node.adminService, contextOf()];
    const { members } = await admin.listMembers({}, context);
    const answers = { cluster: await admin.getClusterStatus({}, context), members };
    const logs = await admin.getLogsHealth({}, context);
    const { standing } = await surveyCluster({ ...answers, logs }, async ({ nodeId }) => {
      const other = fleet.find(nodeId)!.service;
      return await other?.node.adminService.getClusterStatus({}, context);
    });
    world.trace('status', { node: answers.cluster.nodeId, sentence: standing.sentence });
    return standing.isWell && standing.mayBeLost > 0;
  };
  let bears: boolean | undefined;
  void (asked ?? world.random.pick(fleet.members))
    .ask(survey, (error) => error instanceof ApiError)
    .then((answer) => {
      bears = answer === true;
    });
  await world.until(() => bears !== undefined, answerMsMax);
  return bears === true;
}
