import { type Commit, type Committed, kafkaLimits } from '@commitlog/groups';
import { errorCodes, type Handlers, type KafkaErrorCode, type RequestOf } from '@commitlog/kafka';
import { Pace } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { GroupCalls, type GroupComponents } from './group-calls.js';
import {
  byTopic,
  failedTopics,
  type Indexed,
  type Located,
  locatePartitions,
  type NamedPartitions,
  type Need,
  partitionOfLog,
} from './partition-logs.js';
import { claimOf } from './transaction-access.js';

type CommitPartition = RequestOf<'TxnOffsetCommit'>['topics'][number]['partitions'][number];

/** Commits, fetches and deletes offsets, also in transactions. They are the group's cursors. */
export function groupOffsetHandlers(client: KafkaClient, components: GroupComponents): Handlers {
  const calls = new GroupCalls(client, components);
  const pace = new Pace({ clock: components.clock, signal: client.caller.signal });
  const locate = <Partition extends Indexed>(topics: readonly NamedPartitions<Partition>[], need: Need) =>
    locatePartitions(topics, client, { need, pace, isCurrent: !calls.isCoordinator });
  /** Passes on the offsets that the client may commit. @returns the topics of the response */
  const commitEach = async (
    topics: readonly NamedPartitions<CommitPartition>[],
    commit: (commits: readonly Commit[]) => Promise<void>,
  ) => {
    const located = (await locate(topics, 'consume')).map((each) => ({
      ...each,
      error: each.error ?? problemOf(each),
    }));
    const commits = located.filter(({ error }) => error === undefined).map(commitOf);
    if (commits.length > 0) await commit(commits);
    return { topics: byTopic(located, () => ({})) };
  };
  return {
    async OffsetCommit({ groupId, generationIdOrMemberEpoch: generation, memberId, groupInstanceId, topics }) {
      const member = { memberId, instanceId: groupInstanceId || undefined, generation };
      // Kafka's tools reset a group by commits without a generation.
      const result = await calls.run(groupId, generation < 0 ? 'any' : 'join', ({ kafka }) =>
        commitEach(topics, (commits) => kafka.commit(groupId, member, commits)),
      );
      return result.errorCode === undefined ? result : { topics: failedTopics(topics, result.errorCode) };
    },

    async TxnOffsetCommit(request) {
      const { transactionalId, groupId: group, generationId: generation, memberId, groupInstanceId, topics } = request;
      const member = { memberId, instanceId: groupInstanceId || undefined, generation };
      const result = await calls.runForTransaction(transactionalId, 'join', (transactions) => {
        calls.requireAccess(group, 'join');
        return commitEach(topics, (commits) =>
          transactions.addOffsets(claimOf(request, client), { group, member, commits }),
        );
      });
      if (result.errorCode === undefined) return result;
      // Clients do not repeat this request after CONCURRENT_TRANSACTIONS.
      const isBusy = result.errorCode === errorCodes.CONCURRENT_TRANSACTIONS;
      return { topics: failedTopics(topics, isBusy ? errorCodes.COORDINATOR_LOAD_IN_PROGRESS : result.errorCode) };
    },

    async OffsetFetch({ groups, requireStable }) {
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
              requireStable,
            );
            const located = (named ?? partitionsIn(committed, client)).map((each) => ({
              ...each,
              error: fetchErrorOf(each, committed.get(each.log)),
            }));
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

/** The logs with a cursor that are partitions of topics, and whose offsets the client may see. */
function partitionsIn(
  committed: ReadonlyMap<string, Committed>,
  { session }: KafkaClient,
): readonly Located<Indexed>[] {
  return [...committed.values()].flatMap(({ log, indexed }) => {
    if (indexed === undefined || !session.permissions.maySeeOffsets(indexed.name)) return [];
    const partition = partitionOfLog(indexed.name, indexed.partitioned);
    return partition === undefined ? [] : { ...partition, log, logName: indexed.name };
  });
}

/** As in Kafka, a partition that does not exist has no error, but no offset either. */
function fetchErrorOf({ error }: Located<Indexed>, committed: Committed | undefined): KafkaErrorCode | undefined {
  if (error === 'TOPIC_AUTHORIZATION_FAILED') return error;
  return committed?.isPending ? 'UNSTABLE_OFFSET_COMMIT' : undefined;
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
