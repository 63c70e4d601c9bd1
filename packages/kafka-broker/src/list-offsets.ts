import { ApiError } from '@commitlog/api';
import type { Session } from '@commitlog/broker';
import { errorCodes, type Handlers, KafkaError } from '@commitlog/kafka';
import { Pace } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { readErrorOf } from './errors.js';
import { type KafkaUncommitted, uncommittedOf } from './isolation.js';
import { type EpochComponents, leaderEpochOf } from './leader-epochs.js';
import { type TopicRequestComponents, withDeadline } from './topic-requests.js';
import { recordRulesOf } from './topic-settings.js';
import { logOf, type Topic } from './topics.js';

interface Search {
  readonly index: number;
  readonly time: number;
  /** Whether the latest offset is after the records of open transactions. */
  readonly uncommitted: KafkaUncommitted;
}

/** Empty if no record is that new. */
interface Position {
  readonly offset?: number;
  readonly timestamp?: number;
}

/** The values of `timestamp` that are no times. */
const latest = -1;
const earliest = -2;
const highest = -3;
/** Clients wait for 30 s, and should learn before that of the partitions that have a leader. */
const waitMsMax = 10_000;
const searchesMax = 64;

/**
 * Finds offsets. Leaders confirm them: Kafka Connect reads its state up to the latest offset, and
 * would miss a part with an outdated one.
 */
export function listOffsetsHandlers(
  client: KafkaClient,
  components: TopicRequestComponents & EpochComponents,
): Handlers {
  return {
    ListOffsets: ({ topics: wanted, isolationLevel }) =>
      withDeadline(client, waitMsMax, components, async (session, signal) => {
        const uncommitted = uncommittedOf({ isolationLevel });
        const names = wanted.map(({ name }) => name);
        const topics = await client.topics.findEach(names, { isCurrent: true });
        const leaderEpoch = await leaderEpochOf(components);
        const pace = new Pace({ clock: components.clock, signal }, searchesMax);
        const answers = wanted.map(async ({ name, partitions }) => {
          const positions = partitions.map(async ({ partitionIndex, timestamp }) => {
            try {
              const search = () =>
                positionOf(topics.get(name)!, { index: partitionIndex, time: timestamp, uncommitted }, session);
              return { partitionIndex, leaderEpoch, ...(await pace.run(search)) };
            } catch (error) {
              return { partitionIndex, errorCode: errorCodes[readErrorOf(error).code] };
            }
          });
          return { name, partitions: await Promise.all(positions) };
        });
        return { topics: await Promise.all(answers) };
      }),
  };
}

async function positionOf(
  topic: Topic | KafkaError,
  { index, time, uncommitted }: Search,
  session: Session,
): Promise<Position> {
  if (topic instanceof KafkaError) throw topic;
  const log = logOf(topic, index);
  if (time === latest || time === earliest) {
    const { startOffset, endOffset, stableEndOffset = endOffset } = await session.bounds({ log });
    if (time === earliest) return { offset: startOffset };
    return { offset: uncommitted ? endOffset : stableEndOffset };
  }
  // No record has such a time.
  if (time > Number.MAX_SAFE_INTEGER) return {};
  if (time < highest) {
    throw new ApiError('INVALID_REQUEST', `expected a time, ${latest}, ${earliest} or ${highest}, found ${time}`);
  }
  const isolation = { uncommitted };
  if (recordRulesOf(topic.settings).usesLogAppendTime) {
    const appendTime = time === highest ? (await session.findBatch({ log }, { last: 1 }, isolation))?.time : time;
    const batch =
      appendTime === undefined ? undefined : await session.findBatch({ log }, { time: appendTime }, isolation);
    return batch === undefined ? {} : { offset: batch.offset, timestamp: batch.time };
  }
  const found = await session.findTime({ log }, time === highest ? 'highest' : time, isolation);
  // In Kafka, a record without a time has −1, and no search finds it.
  return found === undefined || found.time < 0 ? {} : { offset: found.offset, timestamp: found.time };
}
