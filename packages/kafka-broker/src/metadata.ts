import { ApiError } from '@commitlog/api';
import { errorCodes, type Handlers, KafkaError, type RequestOf, type ResponseOf } from '@commitlog/kafka';
import { type Clock, Pace, sleep } from '@commitlog/runtime';
import { clusterOperations, topicOperations } from './authorized-operations.js';
import type { KafkaClient } from './client.js';
import { kafkaErrorOf } from './errors.js';
import type { FirstUse } from './first-use.js';
import type { KafkaNode } from './kafka-node.js';
import { leaderEpochOf } from './leader-epochs.js';
import { type KnownNodes, partitionOf } from './partition-leader.js';
import type { ReplicaIds } from './replica-ids.js';
import type { Topic } from './topics.js';

export interface MetadataComponents {
  /** The id of this node. */
  readonly self: string;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly node: Pick<KafkaNode, 'liveness' | 'system' | 'view' | 'removed' | 'followers' | 'inSync' | 'zones'>;
  readonly replicaIds: ReplicaIds;
  readonly firstUse: FirstUse;
  /** Waits briefly. @throws KafkaError if this node should not tell clients about the cluster */
  readonly untilInformed: (signal: AbortSignal) => Promise<void>;
}

type WantedTopic = NonNullable<RequestOf<'Metadata'>['topics']>[number];
type TopicAnswer = NonNullable<ResponseOf<'Metadata'>['topics']>[number];

/** A topic, or the answer that refuses it. */
type Found = { readonly topic: Topic } | { readonly topic?: undefined; readonly refusal: TopicAnswer };

type KnownReplicas = Omit<KnownNodes, 'brokers'>;

const brokerEndpoints = 1;
/**
 * Number of partitions that a list of all topics describes together. Those that are still empty
 * share one question to the leader of the catalog.
 */
const slicePartitions = 256;

/** Tells clients the brokers, the topics and their leaders. */
export function metadataHandlers(client: KafkaClient, components: MetadataComponents): Handlers {
  const { self, clusterId, clock, node, firstUse, untilInformed } = components;
  const { caller, session, topics } = client;
  const pace = new Pace({ clock, signal: caller.signal });

  const findAll = async (
    wanted: readonly WantedTopic[],
    { allowAutoTopicCreation }: RequestOf<'Metadata'>,
  ): Promise<Found[]> => {
    const requestedMs = clock.monotonicMs();
    const find = ({ name, topicId }: WantedTopic): Promise<Topic> => {
      if (!name) return topics.findById(topicId);
      return allowAutoTopicCreation ? firstUse.findOrCreate(name, client, requestedMs) : topics.find(name);
    };
    const found: Found[] = [];
    // Each topic counts once, so that a small request cannot cause a huge answer.
    for (const each of new Map(wanted.map((topic) => [topic.name || `/${topic.topicId}`, topic])).values()) {
      await pace.next();
      try {
        found.push({ topic: await find(each) });
      } catch (error) {
        // The catalog has no leader. Each further topic would wait for one, too.
        if (error instanceof ApiError) throw error;
        found.push({ refusal: { ...each, errorCode: errorCodes[kafkaErrorOf(error).code] } });
      }
    }
    return found;
  };

  const describe = async (
    some: readonly Topic[],
    request: RequestOf<'Metadata'>,
    replicas: KnownReplicas,
  ): Promise<TopicAnswer[]> => {
    // An empty log that is named gets its nodes, so that producers start at its leader.
    const locations = await session.locateAll(some, { isForAppend: request.topics !== null });
    const nodes = { ...replicas, brokers: client.brokers.all() };
    const leaderEpoch = await leaderEpochOf(components);
    return some.map((topic, at) => {
      const factor = topic.settings.replicas;
      const partitions = locations[at]!.map((location, index) => ({
        ...partitionOf(index, location instanceof ApiError ? { factor } : { ...location, factor }, nodes),
        leaderEpoch,
      }));
      const topicAuthorizedOperations = request.includeTopicAuthorizedOperations
        ? topicOperations(topic, session.permissions)
        : undefined;
      return { name: topic.name, topicId: topic.id, partitions, topicAuthorizedOperations };
    });
  };

  const describeAll = async (request: RequestOf<'Metadata'>): Promise<TopicAnswer[]> => {
    const all = await topics.all();
    const replicas = await knownReplicas(client, components);
    const answers: TopicAnswer[] = [];
    for (const some of slicesOf(all)) {
      await sleep(0, clock);
      caller.signal.throwIfAborted();
      answers.push(...(await describe(some, request, replicas)));
    }
    return answers;
  };

  const describeNamed = async (
    wanted: readonly WantedTopic[],
    request: RequestOf<'Metadata'>,
  ): Promise<TopicAnswer[]> => {
    const answers: TopicAnswer[] = [];
    let replicas: KnownReplicas | undefined;
    for (const found of await findAll(wanted, request)) {
      await pace.next();
      replicas ??= await knownReplicas(client, components);
      answers.push(...(found.topic === undefined ? [found.refusal] : await describe([found.topic], request, replicas)));
    }
    return answers;
  };

  const describeCluster = (hasOperations: boolean) => {
    const brokers = client.brokers.all();
    const clusterAuthorizedOperations = hasOperations ? clusterOperations(session.permissions) : undefined;
    // Every node can change topics.
    return {
      clusterId,
      controllerId: brokers.get(self)?.nodeId,
      brokers: Array.from(brokers, ([name, broker]) => ({ ...broker, rack: node.zones.get(name) })),
      clusterAuthorizedOperations,
    };
  };

  return {
    async Metadata(request, { signal }) {
      await untilInformed(signal);
      const answers = await (request.topics === null ? describeAll(request) : describeNamed(request.topics, request));
      return { ...describeCluster(request.includeClusterAuthorizedOperations), topics: answers };
    },

    async DescribeCluster({ endpointType, includeClusterAuthorizedOperations }, { signal }) {
      if (endpointType !== brokerEndpoints) {
        return new KafkaError('MISMATCHED_ENDPOINT_TYPE', 'there are no controllers: use bootstrap.servers').fields;
      }
      await untilInformed(signal);
      const cluster = describeCluster(includeClusterAuthorizedOperations);
      return {
        ...cluster,
        brokers: cluster.brokers.map(({ nodeId, ...broker }) => ({ brokerId: nodeId, ...broker })),
      };
    },
  };
}

/** Divides topics into slices that end when they have reached `slicePartitions`. */
function* slicesOf(topics: readonly Topic[]): Generator<readonly Topic[], void, undefined> {
  let [start, partitions] = [0, 0];
  for (const [at, { logs }] of topics.entries()) {
    partitions += logs.length;
    if (partitions < slicePartitions && at < topics.length - 1) continue;
    yield topics.slice(start, at + 1);
    [start, partitions] = [at + 1, 0];
  }
}

export async function knownReplicas(
  { brokers }: Pick<KafkaClient, 'brokers'>,
  { node, replicaIds }: Pick<MetadataComponents, 'node' | 'replicaIds'>,
): Promise<KnownReplicas> {
  const { removed } = node;
  const nodes = node.view.nodes();
  const [sync, ids] = await Promise.all([
    node.inSync.recent(),
    replicaIds.of(nodes.filter((each) => !brokers.idOf(each))),
  ]);
  return {
    members: nodes.filter((each) => !removed.has(each)),
    idOf: (each) => brokers.idOf(each) || ids.get(each),
    liveness: node.liveness,
    unreachable: node.followers.unreachable,
    inSyncOf: (group) => sync.of(group)?.inSync,
  };
}
