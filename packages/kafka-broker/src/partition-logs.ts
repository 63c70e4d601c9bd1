import { errorCodes, KafkaError, type KafkaErrorCode } from '@commitlog/kafka';
import type { Pace } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { throwDenial } from './errors.js';
import { logOf, type Topic } from './topics.js';

export interface Indexed {
  readonly partitionIndex: number;
}

/** The partitions of one topic in a request. */
export interface NamedPartitions<Partition extends Indexed> {
  readonly name: string;
  readonly partitions: readonly Partition[];
}

/** A partition that a request names, with its fields there. */
export type Located<Partition> = Partition & {
  readonly topic: string;
  /** The id of its log. This field and the next are empty if the log was not found. */
  readonly log: string;
  readonly logName: string;
  readonly error?: KafkaErrorCode | undefined;
};

/**
 * Only a consumer of a log changes a cursor in it, but a monitor may look at it. A producer adds
 * the log to its transaction.
 */
export type Need = 'consume' | 'describe' | 'produce';

export interface LocateOptions {
  readonly need: Need;
  readonly pace: Pace;
  /**
   * For a node that does not lead the catalog. Otherwise it could find the logs of a deleted topic
   * under the name of a new one.
   */
  readonly isCurrent: boolean;
}

/**
 * Finds the logs of partitions for which the client has the permission. The coordinator knows logs
 * by their ids.
 *
 * @throws ApiError if the catalog cannot answer
 */
export async function locatePartitions<Partition extends Indexed>(
  wanted: readonly NamedPartitions<Partition>[],
  { session, topics }: Pick<KafkaClient, 'session' | 'topics'>,
  { need, pace, isCurrent }: LocateOptions,
): Promise<readonly Located<Partition>[]> {
  const found = new Map<string, Promise<Topic>>();
  const find = async (topic: string, partition: number): Promise<{ log: string; logName: string }> => {
    if (!found.has(topic)) found.set(topic, topics.find(topic, { isCurrent }));
    const logName = logOf(await found.get(topic)!, partition);
    const log = await idOf(logName, need, session).catch(throwDenial);
    if (log === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no log "${logName}"`);
    return { log, logName };
  };
  const located = wanted.flatMap(({ name: topic, partitions }) =>
    partitions.map(async (partition): Promise<Located<Partition>> => {
      try {
        return { ...partition, topic, ...(await pace.run(() => find(topic, partition.partitionIndex))) };
      } catch (error) {
        if (error instanceof KafkaError) return { ...partition, topic, log: '', logName: '', error: error.code };
        throw error;
      }
    }),
  );
  return await Promise.all(located);
}

async function idOf(log: string, need: Need, { names }: KafkaClient['session']): Promise<string | undefined> {
  if (need === 'produce') return (await names.find(await names.requireProducer(log), 'confirmed'))?.id;
  return await (need === 'consume' ? names.readableIdOf(log) : names.describableIdOf(log));
}

/** The topic and index of a log. @returns `undefined` if Kafka's clients have no name for it */
export function partitionOfLog(
  name: string,
  partitioned: string | undefined,
): (Indexed & { readonly topic: string }) | undefined {
  const topic = partitioned ?? name;
  const partitionIndex = partitioned === undefined ? 0 : Number(name.slice(partitioned.length + 1));
  return topic.includes('/') ? undefined : { topic, partitionIndex };
}

/** The topics of a response. Each partition appears once, however often the request names it. */
export function byTopic<Partition extends Indexed & Pick<Located<Indexed>, 'topic' | 'error'>, Fields>(
  located: readonly Partition[],
  fieldsOf: (partition: Partition) => Fields,
): { name: string; partitions: (Fields & Indexed & { errorCode: number })[] }[] {
  const topics = new Map<string, Map<number, Partition>>();
  for (const each of located)
    topics.set(each.topic, (topics.get(each.topic) ?? new Map()).set(each.partitionIndex, each));
  return Array.from(topics, ([name, partitions]) => ({
    name,
    partitions: Array.from(partitions, ([partitionIndex, each]) => {
      return { ...fieldsOf(each), partitionIndex, errorCode: errorCodes[each.error ?? 'NONE'] };
    }),
  }));
}

/** The topics of a response to a request that has failed as a whole. */
export function failedTopics(
  topics: readonly NamedPartitions<Indexed>[],
  errorCode: number,
): { name: string; partitions: (Indexed & { errorCode: number })[] }[] {
  return topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  }));
}
