import { subjectOf } from '@commitlog/auth/server';
import { metadataOf, type Profile, type Share } from '@commitlog/groups';
import {
  decodeAssignment,
  decodeSubscription,
  encodeAssignment,
  errorCodes,
  type Handlers,
  keyTypes,
  type RequestOf,
  type Subscription,
} from '@commitlog/kafka';
import type { Random } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { GroupCalls, type GroupComponents } from './group-calls.js';
import { withoutDenied } from './known-topics.js';

/** From this version on, clients understand MEMBER_ID_REQUIRED (KIP-394). */
const confirmingVersion = 4;
const clientIdCharactersMax = 128;

/** The requests with which members find their coordinator, and share partitions. */
export function groupMemberHandlers(
  client: KafkaClient,
  components: GroupComponents & { readonly random: Random },
): Handlers {
  const calls = new GroupCalls(client, components);
  return {
    FindCoordinator: ({ keyType, coordinatorKeys }) => ({
      coordinators: [...new Set(coordinatorKeys)].map((key) => {
        const isGroup = keyType === keyTypes.group;
        try {
          if (isGroup) calls.requireAccess(key, 'describe');
          else calls.requireTransactionAccess(key, 'describe');
          return { key, ...calls.findCoordinator() };
        } catch (error) {
          const { fields } = calls.errorOf(error, isGroup ? { group: key } : { transactionalId: key });
          return { key, nodeId: -1, port: -1, ...fields };
        }
      }),
    }),

    async JoinGroup(request, { version, clientId }) {
      const { groupId, memberId } = request;
      const newMemberId = newMemberIdOf(components.random);
      const response = await calls.run(groupId, 'join', async ({ kafka }) => {
        const subscription = subscriptionOf(request);
        // The coordinator may assign these. A classic client learns of a denial from Metadata.
        const topics = await withoutDenied(subscription?.topics ?? [], client);
        const profile = { ...profileOf(request), topics, ...senderOf(clientId, client) };
        const confirmsId = version >= confirmingVersion;
        const join = { memberId, newMemberId, confirmsId, profile, owned: subscription?.ownedPartitions };
        const { generation, protocol, members, ...joined } = await kafka.join(groupId, join, client.caller.signal);
        return {
          ...{ ...joined, generationId: generation, protocolName: protocol },
          members: members.map((member) => ({
            memberId: member.id,
            groupInstanceId: member.profile.instanceId ?? null,
            metadata: Buffer.from(metadataOf(member.profile, protocol) ?? '', 'base64'),
          })),
        };
      });
      return { memberId: response.errorCode === errorCodes.MEMBER_ID_REQUIRED ? newMemberId : memberId, ...response };
    },

    SyncGroup: ({ groupId, generationId, memberId, groupInstanceId, protocolType, protocolName, assignments }) =>
      calls.run(groupId, 'join', async ({ kafka }) => {
        const sync = {
          ...{ memberId, instanceId: groupInstanceId || undefined, generation: generationId },
          ...{ protocolType: protocolType ?? undefined, protocol: protocolName ?? undefined },
          shares: new Map(assignments.map((each) => [each.memberId, shareOf(each.assignment)])),
        };
        const synced = await kafka.sync(groupId, sync, client.caller.signal);
        const assignment = synced.partitions
          ? encodeAssignment(synced.partitions)
          : Buffer.from(synced.assignment, 'base64');
        return { protocolType: synced.protocolType, protocolName: synced.protocol, assignment };
      }),

    Heartbeat: ({ groupId, generationId, memberId, groupInstanceId }) =>
      calls.run(groupId, 'join', async ({ kafka }) => {
        await kafka.heartbeat(groupId, {
          memberId,
          instanceId: groupInstanceId || undefined,
          generation: generationId,
        });
        return {};
      }),

    // Administrators remove static members with this request.
    LeaveGroup: ({ groupId, members }) =>
      calls.run(groupId, 'any', async ({ kafka }) => {
        const names = members.map(({ memberId, groupInstanceId }) => ({
          memberId,
          instanceId: groupInstanceId || undefined,
        }));
        const refusals = await kafka.leave(groupId, names);
        return {
          members: members.map((member, at) => ({ ...member, errorCode: errorCodes[refusals[at]?.code ?? 'NONE'] })),
        };
      }),
  };
}

export function newMemberIdOf(random: Random): string {
  return Buffer.from(random.bytes(16)).toString('hex');
}

type Sender = Pick<Profile, 'clientId' | 'host' | 'subject'>;

export function senderOf(clientId: string, { caller, host }: KafkaClient): Sender {
  return { clientId: clientId.slice(0, clientIdCharactersMax), host, subject: subjectOf(caller.principal) };
}

function subscriptionOf({ protocolType, protocols: [first] }: RequestOf<'JoinGroup'>): Subscription | undefined {
  return protocolType === 'consumer' && first ? decodeSubscription(first.metadata) : undefined;
}

function profileOf(request: RequestOf<'JoinGroup'>): Omit<Profile, 'topics' | keyof Sender> {
  const { sessionTimeoutMs, rebalanceTimeoutMs, protocolType, protocols } = request;
  return {
    ...{ instanceId: request.groupInstanceId || undefined, sessionTimeoutMs, rebalanceTimeoutMs, protocolType },
    protocols: protocols.map(({ name, metadata }) => ({ name, metadata: metadata.toString('base64') })),
  };
}

function shareOf(assignment: Buffer): Share {
  return {
    assignment: assignment.toString('base64'),
    partitions: decodeAssignment(assignment)?.assignedPartitions ?? [],
  };
}
