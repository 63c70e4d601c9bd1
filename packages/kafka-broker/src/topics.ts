import { defaultLog, isLogName, isStoredName } from '@commitlog/api';
import type { NamedLogs, NameResolver } from '@commitlog/broker';
import { traitsOf } from '@commitlog/broker';
import { KafkaError } from '@commitlog/kafka';
import { type Clock, Pace } from '@commitlog/runtime';
import { readErrorOf, throwDenial } from './errors.js';

/** A partitioned log, or a plain log as a topic with one partition. Its name has no slash. */
export type Topic = NamedLogs;

export interface TopicsComponents {
  /** Ends with the connection. */
  readonly signal: AbortSignal;
  /** Also the id of the topic `default`. */
  readonly clusterId: string;
  readonly clock: Clock;
}

/** The name of the log that is a partition. @throws KafkaError if there is no such partition */
export function logOf({ name, logs }: Topic, partition: number): string {
  const log = logs[partition];
  if (log !== undefined) return log;
  const message = `expected a partition of "${name}" from 0 to ${logs.length - 1}, found ${partition}`;
  throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', message);
}

/** The topics of one client. Throws KafkaError, or ApiError if the catalog cannot answer. */
export class Topics {
  readonly #names: NameResolver;
  readonly #with: TopicsComponents;

  constructor(names: NameResolver, components: TopicsComponents) {
    this.#names = names;
    this.#with = components;
  }

  /**
   * @param options with `isCurrent`, this node first learns all changes of the catalog. That always
   *   happens before a topic is called unknown
   */
  async find(name: string, { isCurrent = false }: { readonly isCurrent?: boolean } = {}): Promise<Topic> {
    if (!isTopicName(name)) throw invalidName(name);
    const found = await this.#names.resolve(name, isCurrent ? 'current' : 'confirmed').catch(throwDenial);
    if (found !== undefined) return this.#topicOf(found);
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic "${name}"`);
  }

  async findById(id: string): Promise<Topic> {
    if (id === this.#with.clusterId) return await this.find(defaultLog);
    const found = await this.#names.resolveId(id).catch(throwDenial);
    if (found !== undefined && isTopicName(found.name)) return found;
    throw new KafkaError('UNKNOWN_TOPIC_ID', `there is no topic with the id ${id}`);
  }

  /**
   * Finds the topics of a request.
   *
   * @returns for each name or id, its topic, or why the caller cannot use it
   */
  async findEach(
    names: readonly string[],
    { areIds = false, isCurrent = false }: { readonly areIds?: boolean; readonly isCurrent?: boolean } = {},
  ): Promise<ReadonlyMap<string, Topic | KafkaError>> {
    // Together, so that a catalog without a leader does not delay the request for each topic.
    const pace = new Pace(this.#with);
    const found = Array.from(new Set(names), async (name) => {
      const topic = pace.run(() => (areIds ? this.findById(name) : this.find(name, { isCurrent })));
      return [name, await topic.catch(readErrorOf)] as const;
    });
    return new Map(await Promise.all(found));
  }

  /** All topics that the caller may use, as the current catalog has them. */
  async all(): Promise<readonly Topic[]> {
    return (await this.#names.topLevel()).filter(({ name }) => isTopicName(name)).map((each) => this.#topicOf(each));
  }

  /** The id of a topic has 32 hexadecimal digits. */
  #topicOf(found: NamedLogs): Topic {
    return traitsOf(found.name).fixed ? { ...found, id: this.#with.clusterId } : found;
  }
}

/** For a new topic. @throws KafkaError `INVALID_TOPIC_EXCEPTION` */
export function requireTopicName(name: string): void {
  if (!isTopicName(name) || !isLogName(name)) throw invalidName(name);
}

function invalidName(name: string): KafkaError {
  const shown = JSON.stringify(name.slice(0, 64));
  const message = `expected a topic name such as "orders", found ${shown}: it has 1 to 249 letters, digits, "-", "_" and ".", begins with a letter, a digit or "_", and has no ".."`;
  return new KafkaError('INVALID_TOPIC_EXCEPTION', message);
}

/** Also that of a schedule log, which no list of topics includes. */
function isTopicName(name: string): boolean {
  return !name.includes('/') && isStoredName(name);
}
