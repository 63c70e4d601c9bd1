import type { groupsV1 } from '@commitlog/api';
import type { Permissions } from '@commitlog/broker';
import {
  type KafkaCoordinator,
  metadataOf,
  type Phase,
  type Roster,
  topicsOf,
  withoutRevoked,
} from '@commitlog/groups';
import { encodeAssignment, encodeSubscription, errorCodes, type Handlers, type ResponseOf } from '@commitlog/kafka';
import { groupOperations } from './authorized-operations.js';
import type { KafkaClient } from './client.js';
import { GroupCalls, type GroupComponents } from './group-calls.js';
import { requireKnown, topicsRevealedBy } from './known-topics.js';

const states: Readonly<Record<Phase, string>> = {
  empty: 'Empty',
  joining: 'PreparingRebalance',
  assigning: 'CompletingRebalance',
  stable: 'Stable',
};

type Description = NonNullable<ResponseOf<'DescribeGroups'>['groups']>[number];

/** Lists, describes and deletes groups, also those of the SDK. */
export function groupAdministrationHandlers(client: KafkaClient, components: GroupComponents): Handlers {
  const calls = new GroupCalls(client, components);
  const { caller } = client;
  const { permissions } = client.session;
  return {
    async ListGroups({ statesFilter, typesFilter }) {
      try {
        const coordinator = calls.listingCoordinator();
        if (coordinator === undefined) return { groups: [] };
        const rosters = await coordinator.administration.rosters((name) => permissions.mayUseGroup('describe', name));
        const groups = Array.from(rosters, ([groupId, roster]) => ({
          ...{ groupId, protocolType: roster.protocolType, groupState: stateOf(roster) },
          groupType: roster.assignor === undefined ? 'classic' : 'consumer',
        }));
        const [hasState, hasType] = [filterOf(statesFilter), filterOf(typesFilter)];
        return { groups: groups.filter(({ groupState, groupType }) => hasState(groupState) && hasType(groupType)) };
      } catch (error) {
        calls.errorOf(error);
        return { errorCode: errorCodes.COORDINATOR_NOT_AVAILABLE };
      }
    },

    async DescribeGroups({ groups, includeAuthorizedOperations }) {
      const described = Array.from(new Set(groups), async (groupId) => ({
        groupId,
        ...(await calls.run(groupId, 'describe', async ({ kafka }) => {
          const roster = await kafka.describe(groupId);
          if (roster?.assignor !== undefined) await requireKnown(topicsRevealedBy(roster), client);
          return {
            ...descriptionOf(roster),
            ...(includeAuthorizedOperations && { authorizedOperations: groupOperations(groupId, permissions) }),
          };
        })),
      }));
      return { groups: await Promise.all(described) };
    },

    async DeleteGroups({ groupsNames }) {
      const results = Array.from(new Set(groupsNames), async (groupId) => ({
        groupId,
        ...(await calls.run(groupId, 'admin', async ({ kafka, administration }) => {
          const only = await checkedLogs(groupId, permissions, kafka);
          return await administration.delete({ group: groupId, only }, caller.principal, caller.signal);
        })),
      }));
      return { results: await Promise.all(results) };
    },
  };
}

export function stateOf({ phase, assignor }: Pick<Roster, 'phase' | 'assignor'>): string {
  return assignor !== undefined && phase === 'assigning' ? 'Reconciling' : states[phase];
}

/** An empty list accepts all. */
function filterOf(names: readonly string[]): (name: string) => boolean {
  const wanted = new Set(names.map((name) => name.toLowerCase()));
  return (name) => wanted.size === 0 || wanted.has(name.toLowerCase());
}

/**
 * The logs to which a deletion is limited. The coordinator knows only the subject, so this node
 * checks the token.
 *
 * @throws ApiError `PERMISSION_DENIED`, which is audited
 */
async function checkedLogs(
  group: string,
  permissions: Permissions,
  kafka: KafkaCoordinator['kafka'],
): Promise<groupsV1.LogIds> {
  const logs = [...(await kafka.committed(group)).values()].flatMap(({ indexed }) => indexed ?? []);
  for (const { name } of logs) if (!permissions.may('admin', name)) permissions.require('consume', name);
  return { ids: logs.map(({ id }) => id) };
}

function descriptionOf(roster: Roster | undefined): Description {
  if (roster === undefined) return { groupState: 'Dead' };
  const { phase, protocolType, protocol, members } = roster;
  // As in Kafka, a rebalancing group has no protocol yet.
  const bytesOf = (base64: string | undefined): Buffer => Buffer.from((phase === 'stable' && base64) || '', 'base64');
  return {
    ...{ groupState: states[phase], protocolType, protocolData: phase === 'stable' ? protocol : '' },
    members: members.map(({ id, profile, share, holdings }) => ({
      ...{ memberId: id, groupInstanceId: profile.instanceId ?? null },
      ...{ clientId: profile.clientId, clientHost: `/${profile.host}` },
      // Monitors that know only this request also see the groups that the coordinator assigns.
      memberMetadata: holdings ? encodeSubscription(topicsOf(profile)) : bytesOf(metadataOf(profile, protocol)),
      memberAssignment: holdings ? encodeAssignment(withoutRevoked(holdings)) : bytesOf(share?.assignment),
    })),
  };
}
