import { defaultLog, isLogName, partitionName } from '@commitlog/api';
import type { Caller } from '@commitlog/broker';
import { anyAction, partitionPermissionsText, withCatalog } from '@commitlog/broker/internal';
import type { Catalog, CatalogLog, LogSettings, PartitionedLog } from '@commitlog/catalog';
import { partitionNames } from '@commitlog/catalog/internal';
import { KafkaError } from '@commitlog/kafka';
import type { Clock } from '@commitlog/runtime';
import { readErrorOf } from './errors.js';
import { Pace } from './pace.js';

/** A partitioned log, or a plain log as a topic with one partition. Its name has no slash. */
export interface Topic {
  readonly name: string;
  /** 32 hexadecimal digits. A new topic with an old name has another id. */
  readonly id: string;
  readonly isPartitioned: boolean;
  /** The name of the log of each partition. */
  readonly logs: readonly string[];
  readonly settings: LogSettings;
}

export interface TopicsComponents {
  readonly catalog: Pick<Catalog, 'find' | 'findById' | 'list' | 'partitioned'>;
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

/**
 * The logs that one caller can use as topics. Only a caller with a permission for a topic's name or
 * one of its partitions learns whether it exists. Throws KafkaError, or ApiError if the catalog
 * cannot answer.
 */
export class Topics {
  readonly #caller: Pick<Caller, 'mayUse' | 'signal'>;
  readonly #with: TopicsComponents;

  constructor(caller: Pick<Caller, 'mayUse' | 'signal'>, components: TopicsComponents) {
    this.#caller = caller;
    this.#with = components;
  }

  /**
   * @param options with `isCurrent`, this node first learns all changes of the catalog. That always
   *   happens before a topic is called unknown
   */
  async find(name: string, { isCurrent = false }: { readonly isCurrent?: boolean } = {}): Promise<Topic> {
    requireTopicName(name);
    const mayAsk = this.#mayKnow([name, partitionName(name, 0)]);
    const topic = await this.#lookUp((options) => this.#named(name, options), isCurrent);
    if (topic === undefined && mayAsk)
      throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic "${name}"`);
    if (topic !== undefined && this.#mayKnow(topic.logs)) return topic;
    // For the audit log.
    this.#caller.mayUse(name, ['consume'], true);
    const message = `the policy does not allow the topic "${name}": ${partitionPermissionsText(name)}`;
    throw new KafkaError('TOPIC_AUTHORIZATION_FAILED', message);
  }

  async findById(id: string): Promise<Topic> {
    const topic = await this.#lookUp((options) => this.#withId(id, options), false);
    if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_ID', `there is no topic with the id ${id}`);
    if (this.#mayKnow(topic.logs)) return topic;
    this.#caller.mayUse(topic.logs[0]!, ['consume'], true);
    throw new KafkaError('TOPIC_AUTHORIZATION_FAILED', `the policy does not allow the topic with the id ${id}`);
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
    const pace = new Pace({ clock: this.#with.clock, signal: this.#caller.signal });
    const found = Array.from(new Set(names), async (name) => {
      const topic = pace.run(() => (areIds ? this.findById(name) : this.find(name, { isCurrent })));
      return [name, await topic.catch(readErrorOf)] as const;
    });
    return new Map(await Promise.all(found));
  }

  /** All topics that the caller may use, as the current catalog has them. */
  all(): Promise<readonly Topic[]> {
    const { catalog } = this.#with;
    return withCatalog(async () => {
      const topics: Topic[] = [];
      for await (const log of catalog.partitioned.list()) topics.push(ofPartitioned(log));
      for (let from = {}, hasMore = true; hasMore; ) {
        const page = await catalog.list(from);
        topics.push(...page.logs.map((log) => this.#ofLog(log)));
        const last = page.logs.at(-1)?.name;
        hasMore = page.hasMore && last !== undefined;
        // Skip the other names in the same folder, such as thousands of partitions.
        from = { after: last?.replace(/\/.*/, '/\x7f') };
      }
      return topics.filter(({ name, logs }) => isTopicName(name) && this.#mayKnow(logs));
    });
  }

  #lookUp(
    find: (options: { readonly isCurrent: boolean }) => Promise<Topic | undefined>,
    isCurrent: boolean,
  ): Promise<Topic | undefined> {
    return withCatalog(
      async () => (isCurrent ? undefined : await find({ isCurrent })) ?? (await find({ isCurrent: true })),
    );
  }

  async #named(name: string, options: { readonly isCurrent: boolean }): Promise<Topic | undefined> {
    const { catalog } = this.#with;
    const partitioned = name === defaultLog ? undefined : await catalog.partitioned.find(name, options);
    if (partitioned !== undefined) return ofPartitioned(partitioned);
    const entry = await catalog.find(name);
    return entry && this.#ofLog(entry.log);
  }

  async #withId(id: string, options: { readonly isCurrent: boolean }): Promise<Topic | undefined> {
    const { catalog, clusterId } = this.#with;
    if (id === clusterId) return await this.#named(defaultLog, options);
    const partitioned = await catalog.partitioned.findById(id, options);
    if (partitioned !== undefined) return isTopicName(partitioned.name) ? ofPartitioned(partitioned) : undefined;
    const name = (await catalog.findById(id))?.log.name;
    const topic = name !== undefined && isTopicName(name) ? await this.#named(name, { isCurrent: false }) : undefined;
    return topic?.id === id ? topic : undefined;
  }

  #ofLog({ id, name, settings }: CatalogLog): Topic {
    return { name, id: name === defaultLog ? this.#with.clusterId : id, isPartitioned: false, logs: [name], settings };
  }

  #mayKnow(logs: readonly string[]): boolean {
    return logs.some((log) => this.#caller.mayUse(log, anyAction));
  }
}

/** @throws KafkaError `INVALID_TOPIC_EXCEPTION` */
export function requireTopicName(name: string): void {
  if (isTopicName(name)) return;
  const shown = JSON.stringify(name.slice(0, 64));
  const message = `expected a topic name such as "orders", found ${shown}: it has 1 to 249 letters, digits, "-", "_" and ".", begins with a letter, a digit or "_", and has no ".."`;
  throw new KafkaError('INVALID_TOPIC_EXCEPTION', message);
}

function isTopicName(name: string): boolean {
  return !name.includes('/') && isLogName(name);
}

function ofPartitioned({ id, name, count, settings }: PartitionedLog): Topic {
  return { name, id, isPartitioned: true, logs: partitionNames(name, count), settings };
}
