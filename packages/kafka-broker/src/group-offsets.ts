import { type Commit, type Committed, kafkaLimits } from '@commitlog/groups/internal';
import { errorCodes, type Handlers, KafkaError, type KafkaErrorCode, type RequestOf } from '@commitlog/kafka';
import type { KafkaClient } from './client.js';
import { throwDenial } from './errors.js';
import { GroupCalls, type GroupComponents } from './group-calls.js';
import { Pace } from './pace.js';
import { logOf, type Topic } from './topics.js';

/** A partition that a request names, with its fields there. */
type Located<Partition> = Partition & {
  readonly topic: string;
  /** The id of its log. Empty if there is an error. */
  readonly log: string;
  readonly error?: KafkaErrorCode | undefined;
};

/** Only a consumer of a log changes a cursor in it. A monitor may look at it. */
type Need = 'consume' | 'describe';

interface Indexed {
  readonly partitionIndex: number;
}

type CommitPartition = RequestOf<'OffsetCommit'>['topics'][number]['partitions'][number];

/** Commits, fetches and deletes offsets. They are the cursors of the group. */
export function groupOffsetHandlers(client: KafkaClient, components: GroupComponents): Handlers {
  const calls = new GroupCalls(client, components);
  const pace = new Pace({ clock: components.clock, signal: client.caller.signal });
  const locate = <Partition extends Indexed>(
    topics: readonly { name: string; partitions: readonly Partition[] }[],
    need: Need,
  ) => locatePartitions(topics, client, { need, pace, isCurrent: !calls.isCoordinator });
  return {
    async OffsetCommit({ groupId, generationIdOrMemberEpoch: generation, memberId, groupInstanceId, topics }) {
      // Kafka's tools reset a group by commits without a generation.
      const result = await calls.run(groupId, generation < 0 ? 'any' : 'join', async ({ kafka }) => {
        const located = (await locate(topics, 'consume')).map((each) => ({
          ...each,
          error: each.error ?? problemOf(each),
        }));
        const claim = { memberId, instanceId: groupInstanceId || undefined, generation };
        const commits = located.filter(({ error }) => error === undefined).map(commitOf);
        if (commits.length > 0) await kafka.commit(groupId, claim, commits);
        return { topics: byTopic(located, () => ({})) };
      });
      const { errorCode } = result;
      if (errorCode === undefined) return result;
      return {
        topics: topics.map(({ name, partitions }) => ({
          name,
          partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
        })),
      };
    },

    async OffsetFetch({ groups }) {
      const answers = Array.from(
        new Map(groups.map((group) => [group.groupId, group])).values(),
        async ({ groupId, topics, memberId, memberEpoch: generation }) => {
          const answer = await calls.run(groupId, 'describe', async ({ kafka }) => {
            const wanted = topics?.map(({ name, partitionIndexes }) => ({
              name,
              partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex })),
            }));
            const named = wanted && (await locate(wanted, 'describe'));
            const committed = await kafka.committed(
              groupId,
              memberId && generation >= 0 ? { memberId, generation } : undefined,
            );
            // As in Kafka, a partition that does not exist has no offset.
            const located = (named ?? partitionsIn(committed, client)).map((each) =>
              each.error === 'TOPIC_AUTHORIZATION_FAILED' ? each : { ...each, error: undefined },
            );
            return {
              topics: byTopic(located, ({ log }) => {
                const { offset = -1, metadata = '' } = committed.get(log) ?? {};
                return { committedOffset: offset, metadata };
              }),
            };
          });
          return { groupId, ...answer };
        },
      );
      return { groups: await Promise.all(answers) };
    },

    OffsetDelete: ({ groupId, topics }) =>
      calls.run(groupId, 'admin', async ({ kafka }) => {
        const located = await locate(topics, 'consume');
        const inUse = await kafka.deleteOffsets(
          groupId,
          located.filter(({ error }) => error === undefined),
        );
        const results = located.map((each) =>
          inUse.has(each.topic) ? { ...each, error: each.error ?? ('GROUP_SUBSCRIBED_TO_TOPIC' as const) } : each,
        );
        return { topics: byTopic(results, () => ({})) };
      }),
  };
}

/**
 * Finds the logs of partitions for which the client has the permission.
 *
 * @param options `isCurrent` is for a node that does not lead the catalog. Otherwise it could find
 *   the offsets of a deleted topic under the name of a new one
 * @throws ApiError if the catalog cannot answer
 */
async function locatePartitions<Partition extends Indexed>(
  wanted: readonly { readonly name: string; readonly partitions: readonly Partition[] }[],
  { session, topics }: KafkaClient,
  { need, pace, isCurrent }: { readonly need: Need; readonly pace: Pace; readonly isCurrent: boolean },
): Promise<readonly Located<Partition>[]> {
  const found = new Map<string, Promise<Topic>>();
  const idOf = async (topic: string, partition: number): Promise<string> => {
    if (!found.has(topic)) found.set(topic, topics.find(topic, { isCurrent }));
    const name = logOf(await found.get(topic)!, partition);
    const lookup = need === 'consume' ? session.names.readableIdOf(name) : session.names.describableIdOf(name);
    const id = await lookup.catch(throwDenial);
    if (id === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no log "${name}"`);
    return id;
  };
  const located = wanted.flatMap(({ name: topic, partitions }) =>
    partitions.map(async (partition): Promise<Located<Partition>> => {
      try {
        return { ...partition, topic, log: await pace.run(() => idOf(topic, partition.partitionIndex)) };
      } catch (error) {
        if (error instanceof KafkaError) return { ...partition, topic, log: '', error: error.code };
        throw error;
      }
    }),
  );
  return await Promise.all(located);
}

/** The logs with a cursor that are partitions of topics, and whose offsets the client may see. */
function partitionsIn(
  committed: ReadonlyMap<string, Committed>,
  { session }: KafkaClient,
): readonly Located<Indexed>[] {
  return [...committed.values()].flatMap(({ log, indexed }) => {
    if (indexed === undefined || !session.permissions.maySeeOffsets(indexed.name)) return [];
    const { name, partitioned } = indexed;
    const topic = partitioned ?? name;
    const partitionIndex = partitioned === undefined ? 0 : Number(name.slice(partitioned.length + 1));
    return topic.includes('/') ? [] : { topic, partitionIndex, log };
  });
}

function problemOf({ committedOffset, committedMetadata }: CommitPartition): KafkaErrorCode | undefined {
  if (committedOffset > Number.MAX_SAFE_INTEGER) return 'OFFSET_OUT_OF_RANGE';
  return Buffer.byteLength(committedMetadata ?? '') > kafkaLimits.metadataBytes
    ? 'OFFSET_METADATA_TOO_LARGE'
    : undefined;
}

function commitOf({ log, committedOffset, committedMetadata }: Located<CommitPartition>): Commit {
  return { log, offset: committedOffset, metadata: committedMetadata ?? '' };
}

/** The topics of a response. Each partition appears once, however often the request names it. */
function byTopic<Fields>(
  located: readonly Located<Indexed>[],
  fieldsOf: (partition: Located<Indexed>) => Fields,
): { name: string; partitions: (Fields & Indexed & { errorCode: number })[] }[] {
  const topics = new Map<string, Map<number, Located<Indexed>>>();
  for (const each of located)
    topics.set(each.topic, (topics.get(each.topic) ?? new Map()).set(each.partitionIndex, each));
  return Array.from(topics, ([name, partitions]) => ({
    name,
    partitions: Array.from(partitions, ([partitionIndex, each]) => {
      return { ...fieldsOf(each), partitionIndex, errorCode: errorCodes[each.error ?? 'NONE'] };
    }),
  }));
}
