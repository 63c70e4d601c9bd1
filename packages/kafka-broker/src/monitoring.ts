import type { NameResolver } from '@commitlog/broker';
import { errorCodes, type Handlers, KafkaError, type ResponseOf } from '@commitlog/kafka';
import { nodeOf } from '@commitlog/raft';
import type { ServedLog } from '@commitlog/replicated-log';
import { type Clock, type DiskSpace, Pace } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { readErrorOf } from './errors.js';
import type { KafkaNode } from './kafka-node.js';
import { logOf, type Topic } from './topics.js';

export interface MonitoringComponents {
  /** The id of this node. */
  readonly self: string;
  readonly dataDir: string;
  readonly clock: Clock;
  readonly node: Pick<KafkaNode, 'logs' | 'system'>;
  readonly disk: { lookAhead(): Promise<DiskSpace | undefined> };
}

/** Indexes of partitions, by the names of their topics. `null` stands for all of them. */
type Wanted = readonly { readonly name: string; readonly partitionIndexes: readonly number[] }[] | null;
/** A log with its replicas. */
type Entry = NonNullable<Awaited<ReturnType<NameResolver['entryOf']>>>;
type Quorum = NonNullable<NonNullable<ResponseOf<'DescribeQuorum'>['topics']>[number]['partitions']>[number];
type ProducersTopic = NonNullable<ResponseOf<'DescribeProducers'>['topics']>[number];
type ActiveProducer = NonNullable<NonNullable<ProducersTopic['partitions']>[number]['activeProducers']>[number];

/** Maximum number of recent producers, and of open transactions, in a partition's answer. */
const producersMax = 100;
/** Number of partitions whose producers are listed in one turn of the event loop. */
const listsPerTurn = 8;
const unknown = -1;

/** Tells consoles and monitors about replicas, disks and producers. Changes nothing. */
export function monitoringHandlers(client: KafkaClient, components: MonitoringComponents): Handlers {
  const { self, dataDir, disk, node, clock } = components;
  const { session, brokers } = client;
  const { signal } = client.caller;
  return {
    async DescribeLogDirs(request) {
      const wanted = request.topics?.map(({ topic, partitions }) => ({ name: topic, partitionIndexes: partitions }));
      const topics = await describeEach(wanted ?? null, client, clock, ({ log, replicas }) => {
        const own = replicas.find((each) => each.node === self && isStored(each));
        if (own === undefined) return undefined;
        const open = node.logs.replicas.openReplicaOf(log);
        // The size of a replica that exists but is not open is unknown.
        return open === undefined && own.disk !== undefined
          ? undefined
          : { partitionSize: open?.describe().bytes ?? 0 };
      });
      // As in the status of the cluster, only its administrators learn about the machine.
      if (!session.permissions.may('admin', '*')) return { results: [{ logDir: 'data-dir', topics }] };
      const space = await disk.lookAhead();
      const sizes = space && { totalBytes: space.usedBytes + space.freeBytes, usableBytes: space.freeBytes };
      return { results: [{ logDir: dataDir, topics, ...sizes }] };
    },

    ListPartitionReassignments: async ({ topics }) => ({
      topics: await describeEach(topics, client, clock, (entry) => reassignmentOf(entry, brokers)),
    }),

    async DescribeProducers({ topics: wanted }) {
      const found = await client.topics.findEach(wanted.map(({ name }) => name));
      const pace = new Pace({ clock, signal }, listsPerTurn);
      const topics = Array.from(indexesOf(wanted), async ([name, indexes]) => {
        const partitions = Array.from(indexes, async (partitionIndex) => ({
          partitionIndex,
          ...(await pace
            .run(() => producersOf(found.get(name)!, partitionIndex, client, components))
            .catch((error: unknown) => readErrorOf(error).fields)),
        }));
        return { name, partitions: await Promise.all(partitions) };
      });
      return { topics: await Promise.all(topics) };
    },

    // Every client learns the nodes and their leader anyway, and consoles give up after a denial.
    DescribeQuorum: () => ({
      topics: [{ topicName: '__cluster_metadata', partitions: [quorumOf(client, components)] }],
    }),

    // No client has a quota.
    DescribeClientQuotas: () => ({ entries: [] }),
  };
}

/** Leaves out partitions that do not exist, that the client may not know, or without a result. */
async function describeEach<Result>(
  wanted: Wanted,
  { topics, session, caller }: KafkaClient,
  clock: Clock,
  describe: (entry: Entry) => Result | undefined,
) {
  const indexes = wanted && indexesOf(wanted);
  const pace = new Pace({ clock, signal: caller.signal });
  const answers = [];
  for (const { name, logs, partitioned } of await topics.all()) {
    const partitions = [];
    for (const [partitionIndex, log] of logs.entries()) {
      await pace.next();
      if (indexes !== null && !indexes.get(name)?.has(partitionIndex)) continue;
      const entry = await session.names.entryOf(log, partitioned);
      const result = entry && describe(entry);
      if (result !== undefined) partitions.push({ partitionIndex, ...result });
    }
    if (partitions.length > 0) answers.push({ name, partitions });
  }
  return answers;
}

/** Each partition counts once, so that a small request cannot cause a huge answer. */
function indexesOf(wanted: NonNullable<Wanted>): ReadonlyMap<string, ReadonlySet<number>> {
  const indexes = new Map(wanted.map(({ name }) => [name, new Set<number>()]));
  for (const { name, partitionIndexes } of wanted) for (const index of partitionIndexes) indexes.get(name)!.add(index);
  return indexes;
}

/** The cluster moves replicas by itself. @returns `undefined` unless one is joining or leaving */
function reassignmentOf({ replicas }: Entry, brokers: KafkaClient['brokers']) {
  const stored = replicas.filter(isStored);
  const adding = stored.filter(({ state, isJoining }) => state === 'wanted' && isJoining);
  const removing = stored.filter(({ state }) => state === 'leaving');
  if (adding.length + removing.length === 0) return undefined;
  const idsOf = (some: typeof stored): number[] => some.flatMap(({ node }) => brokers.idOf(node) || []);
  return { replicas: idsOf(stored), addingReplicas: idsOf(adding), removingReplicas: idsOf(removing) };
}

function isStored({ state }: Entry['replicas'][number]): boolean {
  return state === 'wanted' || state === 'leaving';
}

async function producersOf(
  topic: Topic | KafkaError,
  index: number,
  { session }: KafkaClient,
  { node }: MonitoringComponents,
) {
  if (topic instanceof KafkaError) throw topic;
  const log = logOf(topic, index);
  session.require('consume', log);
  const entry = await session.names.entryOf(log);
  if (entry?.log.state === 'created') return { activeProducers: [] };
  const replica = entry && node.logs.replicas.openReplicaOf(entry.log);
  if (replica === undefined) throw new KafkaError('NOT_LEADER_OR_FOLLOWER', `this node does not store "${log}"`);
  return { activeProducers: activeProducersOf(replica) };
}

/** The recent producers, and the oldest open transactions, because tools look for hanging ones. */
function activeProducersOf(replica: ServedLog): readonly ActiveProducer[] {
  const producers = new Map<number, ActiveProducer>();
  for (const { id: producerId, epoch, lastSequence, lastAppendTimeMs } of replica.recentProducers(producersMax)) {
    const last = { lastSequence: (lastSequence ?? unknown) % 2 ** 31, lastTimestamp: lastAppendTimeMs };
    producers.set(producerId, { producerId, producerEpoch: epoch, ...last });
  }
  const open = replica.openTransactions.filter(({ firstOffset }) => firstOffset !== undefined);
  for (const { producerId, epoch, firstOffset } of open.slice(0, producersMax)) {
    const known = producers.get(producerId) ?? { producerId, producerEpoch: epoch };
    producers.set(producerId, { ...known, currentTxnStartOffset: firstOffset });
  }
  return Array.from(producers.values(), (producer) => ({ ...producer, coordinatorEpoch: unknown }));
}

/** The group `system` holds the catalog, as Kafka's quorum holds its metadata. */
function quorumOf({ brokers }: KafkaClient, { self, node }: MonitoringComponents): Quorum {
  const member = node.system.opened?.member;
  if (member === undefined || member.leader === null) return { errorCode: errorCodes.LEADER_NOT_AVAILABLE };
  const { term, configuration } = member.status;
  const { voters, learners } = configuration.configuration;
  const end = member.appliedIndex + 1;
  const statesOf = (members: typeof voters) =>
    members.map(nodeOf).flatMap((each) => {
      const replicaId = brokers.idOf(each);
      return replicaId ? { replicaId, logEndOffset: each === self ? end : unknown } : [];
    });
  const leaderId = brokers.idOf(nodeOf(member.leader)) || unknown;
  return {
    leaderId,
    leaderEpoch: term,
    highWatermark: end,
    currentVoters: statesOf(voters),
    observers: statesOf(learners),
  };
}
