import { partitionsMax } from '@commitlog/api';
import type { LogSettings, Session } from '@commitlog/broker';
import { defaultSettings } from '@commitlog/broker';
import { errorCodes, type Handlers, KafkaError, type RequestOf, type ResponseOf } from '@commitlog/kafka';
import { Pace } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { kafkaErrorOf } from './errors.js';
import { type TopicConfigsComponents, topicEntries } from './topic-configs.js';
import { outcomesOf, waitMsOf, withDeadline } from './topic-requests.js';
import { checkedConfigs, configsOf, policiesIn, settingsOf, withDefaultRetention } from './topic-settings.js';
import { logOf, requireTopicName, type Topic } from './topics.js';

type NewTopic = RequestOf<'CreateTopics'>['topics'][number];
type Numbers = Pick<NewTopic, 'numPartitions' | 'replicationFactor'>;
type CreatedTopic = NonNullable<ResponseOf<'CreateTopics'>['topics']>[number];
type TopicToGrow = RequestOf<'CreatePartitions'>['topics'][number];
type TopicToDelete = RequestOf<'DeleteTopics'>['topics'][number];

/** Stands for the default of a number, and as an offset for the end of a log. */
const unset = -1;
const trimsMax = 64;

/** Creates, grows and deletes topics, and removes their oldest records. That needs `admin`. */
export function topicAdministrationHandlers(client: KafkaClient, components: TopicConfigsComponents): Handlers {
  return {
    async CreateTopics({ topics: items, timeoutMs, validateOnly }) {
      const handle = (topic: NewTopic, session: Session) => create(topic, validateOnly, session, components);
      const outcomes = await outcomesOf({ items, keyOf: ({ name }) => name, timeoutMs, handle }, client, components);
      return { topics: outcomes.map(([{ name }, outcome]) => ({ name, ...outcome })) };
    },

    async CreatePartitions({ topics: items, timeoutMs, validateOnly }) {
      const handle = (topic: TopicToGrow, session: Session) => grow(topic, validateOnly, session, client);
      const outcomes = await outcomesOf({ items, keyOf: ({ name }) => name, timeoutMs, handle }, client, components);
      return { results: outcomes.map(([{ name }, outcome]) => ({ name, ...outcome })) };
    },

    async DeleteTopics({ topics: items, timeoutMs }) {
      const keyOf = ({ name, topicId }: TopicToDelete): string => name ?? `/${topicId}`;
      const handle = (topic: TopicToDelete, session: Session) => remove(topic, session, client);
      const outcomes = await outcomesOf({ items, keyOf, timeoutMs, handle }, client, components);
      return { responses: outcomes.map(([topic, outcome]) => ({ ...topic, ...outcome })) };
    },

    DeleteRecords: ({ topics: wanted, timeoutMs }) =>
      withDeadline(client, waitMsOf(timeoutMs), components, async (session, signal) => {
        const names = wanted.map(({ name }) => name);
        const topics = await client.topics.findEach(names, { isCurrent: true });
        const pace = new Pace({ clock: components.clock, signal }, trimsMax);
        const answers = wanted.map(async ({ name, partitions }) => {
          const starts = partitions.map(async ({ partitionIndex, offset }) => {
            try {
              const lowWatermark = await pace.run(() => trim(topics.get(name)!, partitionIndex, offset, session));
              return { partitionIndex, lowWatermark };
            } catch (error) {
              return { partitionIndex, errorCode: errorCodes[kafkaErrorOf(error).code] };
            }
          });
          return { name, partitions: await Promise.all(starts) };
        });
        return { topics: await Promise.all(answers) };
      }),
  };
}

/** Creates a partitioned log, with the hash of Kafka's Java client. */
async function create(
  wanted: NewTopic,
  isDryRun: boolean,
  { logs, names }: Session,
  components: TopicConfigsComponents,
): Promise<CreatedTopic> {
  const { name } = wanted;
  requireTopicName(name);
  const numbers = numbersOf(wanted);
  const count = partitionsOf(numbers, components.creation.partitions);
  logs.partitioned.require('admin', { name, count });
  const replicas = replicasOf(numbers);
  const configs = withDefaultRetention(checkedConfigs(wanted.configs), components.creation.retention);
  const settings = { replicas, ...settingsOf(configs) };
  // The creation decides between racing callers.
  const exists = (await names.resolve(name, 'current')) !== undefined;
  if (exists) throw new KafkaError('TOPIC_ALREADY_EXISTS', `the topic "${name}" already exists`);
  const answer = {
    numPartitions: count,
    replicationFactor: settings.replicas,
    configs: topicEntries(settings, components),
  };
  if (isDryRun) return answer;
  const { partitioned } = await logs.partitioned.open(name, { count, hash: 'murmur2', settings, isExclusive: true });
  return { ...answer, topicId: partitioned!.id };
}

/** Kafka accepts any higher count, so one that is no multiple needs no consent here. */
async function grow(
  { name, count, assignments }: TopicToGrow,
  isDryRun: boolean,
  { logs, permissions }: Session,
  { topics }: KafkaClient,
): Promise<undefined> {
  const topic = await topics.find(name, { isCurrent: true });
  permissions.requireAll('admin', topic);
  const present = topic.logs.length;
  requireHigher(name, count, present);
  // Some clients send an empty list for none.
  if (assignments?.length) requireAssignments(assignments, count - present, topic.settings);
  await logs.partitioned.grow(topic, { count, isUnordered: true, isDryRun });
}

/** The first two messages are Kafka's, because programs tell these cases apart by the text. */
function requireHigher(name: string, count: number, present: number): void {
  const refusal = (message: string): KafkaError => new KafkaError('INVALID_PARTITIONS', message);
  if (count === present) throw refusal(`Topic already has ${present} partition(s).`);
  if (count < present) {
    throw refusal(`The topic ${name} currently has ${present} partition(s); ${count} would not be an increase.`);
  }
  if (count > partitionsMax) throw refusal(`expected at most ${partitionsMax} partitions, found ${count}`);
}

/** Only checks them: the cluster chooses the nodes. An even number is rounded up. */
function requireAssignments(
  assignments: NonNullable<TopicToGrow['assignments']>,
  added: number,
  { replicas }: Topic['settings'],
): void {
  const isValid = (ids: readonly number[]): boolean =>
    ids.length > 0 && [replicas - 1, replicas].includes(ids.length) && new Set(ids).size === ids.length;
  if (assignments.length === added && assignments.every(({ brokerIds }) => isValid(brokerIds))) return;
  const message = `expected one assignment for each of the ${added} new partitions, with ${replicas} different brokers`;
  throw new KafkaError('INVALID_REPLICA_ASSIGNMENT', message);
}

async function remove(
  { name, topicId }: TopicToDelete,
  session: Session,
  { topics }: KafkaClient,
): Promise<TopicToDelete> {
  const topic = await (name === null ? topics.findById(topicId) : topics.find(name, { isCurrent: true }));
  await session.logs.remove(topic);
  return { name: topic.name, topicId: topic.id };
}

async function trim(topic: Topic | KafkaError, index: number, offset: number, session: Session): Promise<number> {
  if (topic instanceof KafkaError) throw topic;
  const log = logOf(topic, index);
  session.require('admin', log);
  requireTrimmable(topic, offset);
  return await session.logs.trim({ log }, offset === unset ? 'end' : offset, { isExact: true });
}

/** The cluster chooses the nodes of each partition, so assignments give only the two numbers. */
function numbersOf({ numPartitions, replicationFactor, assignments }: NewTopic): Numbers {
  if (assignments.length === 0) return { numPartitions, replicationFactor };
  const found = { numPartitions: assignments.length, replicationFactor: assignments[0]!.brokerIds.length };
  if (
    ![unset, found.numPartitions].includes(numPartitions) ||
    ![unset, found.replicationFactor].includes(replicationFactor)
  ) {
    const message = `expected ${unset} as the numbers of partitions and replicas, because the assignments give them`;
    throw new KafkaError('INVALID_REQUEST', message);
  }
  const sorted = assignments.toSorted((one, other) => one.partitionIndex - other.partitionIndex);
  const isValid = ({ partitionIndex, brokerIds }: NewTopic['assignments'][number], at: number): boolean =>
    partitionIndex === at &&
    brokerIds.length === found.replicationFactor &&
    new Set(brokerIds).size === brokerIds.length;
  if (found.replicationFactor > 0 && sorted.every(isValid)) return found;
  const message = 'expected one assignment for each partition from 0 on, all with the same number of different brokers';
  throw new KafkaError('INVALID_REPLICA_ASSIGNMENT', message);
}

function partitionsOf({ numPartitions }: Numbers, fallback: number): number {
  if (numPartitions === unset) return fallback;
  if (numPartitions >= 1 && numPartitions <= partitionsMax) return numPartitions;
  throw new KafkaError('INVALID_PARTITIONS', `expected 1 to ${partitionsMax} partitions, found ${numPartitions}`);
}

/** A quorum needs an odd number, so 2 and 4 are rounded up. */
function replicasOf({ replicationFactor: factor }: Numbers): LogSettings['replicas'] {
  if (factor === unset) return defaultSettings.replicas;
  const replicas = ([1, 3, 5] as const).find((each) => each >= factor);
  if (replicas !== undefined && factor >= 1) return replicas;
  throw new KafkaError('INVALID_REPLICATION_FACTOR', `expected a replication factor from 1 to 5, found ${factor}`);
}

function requireTrimmable({ name, settings }: Topic, offset: number): void {
  if (!policiesIn(configsOf(settings)).includes('delete')) {
    throw new KafkaError('POLICY_VIOLATION', `"${name}" keeps its keys: add "delete" to its cleanup.policy`);
  }
  if (offset >= unset && Number.isSafeInteger(offset)) return;
  throw new KafkaError(
    'OFFSET_OUT_OF_RANGE',
    `expected an offset in the log, or ${unset} for its end, found ${offset}`,
  );
}
