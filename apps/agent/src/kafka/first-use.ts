import { ApiError, type ApiErrorCode } from '@commitlog/api';
import { KafkaError } from '@commitlog/kafka';
import type { Clock, Logger } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import type { Topic } from './topics.js';

/** How a node creates topics. */
export interface TopicCreation {
  /** What the first use of a name creates. */
  readonly atFirstUse: 'partitioned' | 'plain' | 'nothing';
  /** Number of partitions, unless the client chooses it. */
  readonly partitions: number;
}

type Client = Pick<KafkaClient, 'session' | 'topics'>;

/** Tools would take a topic with one of these names for Kafka's own, and parse its records. */
const internalTopics = ['__consumer_offsets', '__transaction_state', '__share_group_state', '__cluster_metadata'];
/** After these errors of a creation, the client should simply ask again. */
const passing: readonly ApiErrorCode[] = ['UNAVAILABLE', 'OUTCOME_UNKNOWN', 'DELETION_PENDING'];
/** These need an operator, unless another client has just created the topic. */
const lasting: readonly ApiErrorCode[] = ['LOG_EXISTS', 'RESOURCE_EXHAUSTED', 'INVALID_REQUEST', 'FAILED_PRECONDITION'];
/** Maximum number of refused names that a node remembers. Then it pauses, and forgets them. */
const refusedMax = 1000;
const pauseMs = 3_600_000;

/**
 * Creates the topics that clients use before they exist. Metadata has no room for a message, so the
 * node's log says why a topic was not created. One instance serves all connections.
 */
export class FirstUse {
  readonly #creation: TopicCreation;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #refused = new Set<string>();
  #pausesUntilMs = 0;

  constructor(creation: TopicCreation, { clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#creation = creation;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** @throws KafkaError if there is no such topic afterwards; ApiError without a catalog */
  async findOrCreate(name: string, client: Client): Promise<Topic> {
    const known = await client.topics.find(name).catch(ignoreMissing);
    if (known !== undefined) return known;
    const refusal = this.#refusalOf(name, client);
    if (refusal !== undefined) throw this.#refuse(name, refusal);
    const failure = await this.#create(name, client);
    // Also after a failure: the topic of a faster client is as good, also as a plain log.
    const created = await client.topics.find(name).catch(ignoreMissing);
    if (created !== undefined) return created;
    if (failure !== undefined && lasting.includes(failure.code)) throw this.#refuse(name, failure.message);
    throw new KafkaError('LEADER_NOT_AVAILABLE', `the topic "${name}" is being created or deleted`);
  }

  /** Why this client cannot create the topic, with the remedy. */
  #refusalOf(name: string, { session }: Client): string | undefined {
    const { atFirstUse, partitions } = this.#creation;
    const command = `create it with \`commitlog log create ${name} --partitions ${partitions} --hash murmur2\``;
    if (internalTopics.includes(name)) return "Commitlog does not have Kafka's internal topics";
    if (atFirstUse === 'nothing') return `${command}, or turn on the setting kafka.auto-create`;
    const count = atFirstUse === 'partitioned' ? partitions : undefined;
    if (session.permissions.may('produce', { name, count })) return undefined;
    return `${command}, or allow the client to produce to "${count === undefined ? name : `${name}/*`}"`;
  }

  /** @returns the error, if it concerns only this topic */
  async #create(name: string, { session }: Client): Promise<ApiError | undefined> {
    const { atFirstUse, partitions: count } = this.#creation;
    try {
      if (atFirstUse === 'partitioned') {
        await session.logs.partitioned.createForAppend(name, { count, hash: 'murmur2' });
        return undefined;
      }
      const [location] = await session.locate([name], { isForAppend: true });
      return location instanceof ApiError ? location : undefined;
    } catch (error) {
      if (error instanceof ApiError && [...passing, ...lasting].includes(error.code)) return error;
      throw error;
    }
  }

  #refuse(name: string, why: string): KafkaError {
    const nowMs = this.#clock.monotonicMs();
    if (this.#refused.size === refusedMax && nowMs >= this.#pausesUntilMs) this.#refused.clear();
    if (this.#refused.size < refusedMax && !this.#refused.has(name)) {
      this.#refused.add(name);
      this.#logger.warn({ topic: name }, `a Kafka client uses the topic "${name}", which does not exist: ${why}`);
      if (this.#refused.size === refusedMax) {
        this.#pausesUntilMs = nowMs + pauseMs;
        this.#logger.warn({}, `Kafka's clients have used ${refusedMax} missing topics: no more are logged for an hour`);
      }
    }
    return new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic "${name}"`);
  }
}

function ignoreMissing(error: unknown): undefined {
  if (error instanceof KafkaError && error.code === 'UNKNOWN_TOPIC_OR_PARTITION') return undefined;
  throw error;
}
