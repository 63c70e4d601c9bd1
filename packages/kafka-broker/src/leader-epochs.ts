import type { SystemGroup } from '@commitlog/cluster';
import { currentEpoch, endOfEpoch } from '@commitlog/groups';
import {
  errorCodes,
  type Handlers,
  KafkaError,
  type RequestOf,
  type ResponseOf,
  setLeaderEpoch,
} from '@commitlog/kafka';
import type { KafkaClient } from './client.js';
import { readErrorOf } from './errors.js';
import { logOf, type Topic } from './topics.js';

/*
 * Kafka's consumers notice by leader epochs that a log went back (KIP-320). A consumer remembers
 * the epoch of its last batch. When Metadata shows another one, it asks where that epoch has ended.
 * Here an election loses no record that was read, so only a recovery or a restore begins an epoch.
 */

export interface EpochComponents {
  readonly node: { readonly system: Pick<SystemGroup, 'store' | 'opened'> };
}

type EpochRequest = RequestOf<'OffsetForLeaderEpoch'>['topics'][number]['partitions'][number];

const noEpoch = -1;
/** The end of an epoch that a log has outlasted. Clients only compare it with their offset. */
const notEnded = Number.MAX_SAFE_INTEGER;

/** The epoch of all partitions. */
export async function leaderEpochOf({ node: { system } }: EpochComponents): Promise<number> {
  return system.opened !== undefined ? await currentEpoch(system.store) : noEpoch;
}

/** @param newFetch makes a handler without readers. The others may hold records that are lost */
export function epochHandlers(
  client: KafkaClient,
  components: EpochComponents,
  newFetch: (requireEpoch: (sent: number) => void) => Handlers,
): Handlers {
  let current: { readonly epoch: number; readonly handlers: Handlers } | undefined;

  const endOf = async (topic: Topic | KafkaError, request: EpochRequest): Promise<number> => {
    if (topic instanceof KafkaError) throw topic;
    const name = logOf(topic, request.partition);
    client.session.permissions.requireOffsets(name);
    requireEpoch(request.currentLeaderEpoch, await leaderEpochOf(components));
    const log = await client.session.names.resolve(name, 'known');
    if (log === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no log "${name}"`);
    return (await endOfEpoch(log.id, request.leaderEpoch, components.node.system.store)) ?? notEnded;
  };

  return {
    async Fetch(request, context) {
      const epoch = await leaderEpochOf(components);
      if (current?.epoch !== epoch) current = { epoch, handlers: newFetch((sent) => requireEpoch(sent, epoch)) };
      const response = await current.handlers.Fetch!(request, context);
      if (epoch === noEpoch || !request.topics.some(({ partitions }) => partitions.some(hasEpoch))) return response;
      for (const { partitions = [] } of response.responses ?? []) {
        for (const { records } of partitions) for (const batch of [records ?? []].flat()) setLeaderEpoch(batch, epoch);
      }
      // The request may have waited through a recovery.
      const latest = await leaderEpochOf(components);
      return latest === epoch ? response : withoutRecords(request, latest);
    },

    async OffsetForLeaderEpoch({ topics }) {
      const found = await client.topics.findEach(topics.map(({ topic }) => topic));
      const answerOf = async (topic: string, request: EpochRequest) => {
        const { partition, leaderEpoch } = request;
        try {
          return { partition, leaderEpoch, endOffset: await endOf(found.get(topic)!, request) };
        } catch (error) {
          return { partition, errorCode: errorCodes[readErrorOf(error).code] };
        }
      };
      const answers = [];
      for (const { topic, partitions: wanted } of topics) {
        const partitions = [];
        for (const request of wanted) partitions.push(await answerOf(topic, request));
        answers.push({ topic, partitions });
      }
      return { topics: answers };
    },
  };
}

function hasEpoch({ currentLeaderEpoch }: { readonly currentLeaderEpoch: number }): boolean {
  return currentLeaderEpoch > noEpoch;
}

function refusalOf(sent: number, epoch: number): 'FENCED_LEADER_EPOCH' | 'UNKNOWN_LEADER_EPOCH' | undefined {
  if (sent <= noEpoch || epoch === noEpoch || sent === epoch) return undefined;
  return sent < epoch ? 'FENCED_LEADER_EPOCH' : 'UNKNOWN_LEADER_EPOCH';
}

function requireEpoch(sent: number, epoch: number): void {
  const refusal = refusalOf(sent, epoch);
  if (refusal !== undefined) throw new KafkaError(refusal, `expected the leader epoch ${epoch}, found ${sent}`);
}

function withoutRecords({ topics }: RequestOf<'Fetch'>, epoch: number): ResponseOf<'Fetch'> {
  const responses = topics.map(({ topic, topicId, partitions }) => ({
    ...{ topic, topicId },
    partitions: partitions.map(({ partition: partitionIndex, currentLeaderEpoch }) => {
      const refusal = refusalOf(currentLeaderEpoch, epoch);
      return { partitionIndex, records: [], ...(refusal && { errorCode: errorCodes[refusal] }) };
    }),
  }));
  return { responses };
}
