import { defaultLog } from '@commitlog/api';
import { assignors, isClassic, memberEpochs, type Roster, withoutRevoked } from '@commitlog/groups';
import { type Handlers, KafkaError, type RequestOf, type ResponseOf } from '@commitlog/kafka';
import type { Random } from '@commitlog/runtime';
import { groupOperations } from './authorized-operations.js';
import type { KafkaClient } from './client.js';
import { stateOf } from './group-administration.js';
import { GroupCalls, type GroupComponents } from './group-calls.js';
import { newMemberIdOf, senderOf } from './group-members.js';
import { requireKnown, topicsRevealedBy } from './known-topics.js';
import { MatchedTopics, type MatchedTopicsComponents } from './matched-topics.js';

/** As Kafka's `group.consumer.session.timeout.ms`. */
const sessionTimeoutMs = 45_000;
/** A member that gives up partitions or waits for some sends heartbeats more often. */
const heartbeatMs = { settled: 3000, moving: 500 };

type Description = NonNullable<ResponseOf<'ConsumerGroupDescribe'>['groups']>[number];

/** The requests of `group.protocol=consumer` (KIP-848), in which the coordinator assigns. */
export function consumerGroupHandlers(
  client: KafkaClient,
  components: GroupComponents & MatchedTopicsComponents & { readonly random: Random; readonly clusterId: string },
): Handlers {
  const { random, clusterId } = components;
  const calls = new GroupCalls(client, components);
  const matched = new MatchedTopics(client, components);
  // The topic `default` has the id of the cluster.
  const toKafka = <Topic extends { readonly topicId: string }>(topic: Topic): Topic =>
    topic.topicId === defaultLog ? { ...topic, topicId: clusterId } : topic;
  const fromKafka = <Topic extends { readonly topicId: string }>(topic: Topic): Topic =>
    topic.topicId === clusterId ? { ...topic, topicId: defaultLog } : topic;

  const descriptionOf = (roster: Roster): Description => {
    const shown = (topics: NonNullable<Roster['members'][number]['target']>) => ({
      topicPartitions: topics.map((each) => ({ ...toKafka(each), topicName: each.topic })),
    });
    return {
      ...{ groupState: stateOf(roster), assignorName: roster.assignor },
      ...{ groupEpoch: roster.generation, assignmentEpoch: roster.generation },
      members: roster.members.map(({ id, profile, epoch, holdings = [], target = [] }) => ({
        ...{ memberId: id, instanceId: profile.instanceId, memberEpoch: epoch, memberType: isClassic(profile) ? 0 : 1 },
        ...{ clientId: profile.clientId, clientHost: `/${profile.host}` },
        ...{ subscribedTopicNames: profile.topics, subscribedTopicRegex: profile.pattern },
        ...{ assignment: shown(withoutRevoked(holdings)), targetAssignment: shown(target) },
      })),
    };
  };

  return {
    ConsumerGroupHeartbeat: (request, { version, clientId }) =>
      calls.run(request.groupId, 'join', async ({ kafka }) => {
        const { groupId, memberEpoch: epoch, rebalanceTimeoutMs, topicPartitions } = request;
        const memberId = request.memberId || (version === 0 && epoch === 0 ? newMemberIdOf(random) : '');
        requireValid({ ...request, memberId });
        const [topics, pattern] = [
          request.subscribedTopicNames ?? undefined,
          request.subscribedTopicRegex ?? undefined,
        ];
        const assignor = assignorOf(request);
        if (topics !== undefined) await requireKnown(topics, client);
        const heartbeat = {
          ...{ memberId, instanceId: request.instanceId || undefined, epoch, pattern, assignor },
          topics: topics && [...new Set(topics)].sort(),
          matches: epoch < 0 ? undefined : await matched.of(groupId, pattern),
          rebalanceTimeoutMs: rebalanceTimeoutMs < 0 ? undefined : rebalanceTimeoutMs,
          owned: topicPartitions?.map(fromKafka),
          sender: { sessionTimeoutMs, ...senderOf(clientId, client) },
        };
        const answer = await kafka.memberHeartbeat(groupId, heartbeat);
        matched.answered(groupId, answer.pattern, answer.topicChanges);
        // After an error, a client sends all fields, and expects its assignment again.
        const isNews = answer.epoch !== epoch || (rebalanceTimeoutMs >= 0 && topicPartitions !== null);
        return {
          ...{ memberId, memberEpoch: answer.epoch },
          heartbeatIntervalMs: answer.isSettled ? heartbeatMs.settled : heartbeatMs.moving,
          assignment: isNews && epoch >= 0 ? { topicPartitions: answer.partitions.map(toKafka) } : null,
        };
      }),

    async ConsumerGroupDescribe({ groupIds, includeAuthorizedOperations }) {
      const described = Array.from(new Set(groupIds), async (groupId) => ({
        groupId,
        ...(await calls.run(groupId, 'describe', async ({ kafka }) => {
          const roster = await kafka.describe(groupId);
          // Clients then ask with DescribeGroups.
          if (roster?.assignor === undefined)
            throw new KafkaError('GROUP_ID_NOT_FOUND', 'there is no such group with group.protocol=consumer');
          await requireKnown(topicsRevealedBy(roster), client);
          const operations = includeAuthorizedOperations
            ? groupOperations(groupId, client.session.permissions)
            : undefined;
          return { ...descriptionOf(roster), authorizedOperations: operations };
        })),
      }));
      return { groups: await Promise.all(described) };
    },
  };
}

function requireValid(request: RequestOf<'ConsumerGroupHeartbeat'>): void {
  const { memberId, memberEpoch, instanceId, rebalanceTimeoutMs, subscribedTopicNames, subscribedTopicRegex } = request;
  const hasSubscription = subscribedTopicNames !== null || subscribedTopicRegex !== null;
  const refuse = (expected: string): never => {
    throw new KafkaError('INVALID_REQUEST', `expected ${expected}`);
  };
  if (memberId === '') refuse('a member id');
  if (memberEpoch < memberEpochs.away) refuse(`an epoch from ${memberEpochs.away} on, got ${memberEpoch}`);
  if (memberEpoch === memberEpochs.away && !instanceId) refuse('the instance id of a member that will come back');
  if (memberEpoch === memberEpochs.joining && (!hasSubscription || rebalanceTimeoutMs < 0)) {
    refuse('a subscription and a rebalance timeout in the first heartbeat');
  }
}

function assignorOf({ serverAssignor }: RequestOf<'ConsumerGroupHeartbeat'>): (typeof assignors)[number] | undefined {
  const assignor = assignors.find((name) => name === serverAssignor);
  if (assignor !== undefined || serverAssignor === null) return assignor;
  const message = `expected ${assignors.join(' or ')} for group.remote.assignor, got ${JSON.stringify(serverAssignor.slice(0, 64))}`;
  throw new KafkaError('UNSUPPORTED_ASSIGNOR', message);
}
