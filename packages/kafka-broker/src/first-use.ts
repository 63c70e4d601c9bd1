import { ApiError, type ApiErrorCode, sourceNameOf } from '@commitlog/api';
import type { LogSettings } from '@commitlog/broker';
import { KafkaError } from '@commitlog/kafka';
import { type Clock, type Logger, sleep } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import type { Topic } from './topics.js';

/** How a node creates topics. */
export interface TopicCreation {
  /** What the first use of a name creates. */
  readonly atFirstUse: 'partitioned' | 'plain' | 'nothing';
  /** Number of partitions, unless the client chooses it. */
  readonly partitions: number;
  /** The retention of a topic, unless the client chooses one. */
  readonly retention: LogSettings['retention'];
}

type Client = Pick<KafkaClient, 'session' | 'topics'>;

/** Tools would take a topic with one of these names for Kafka's own, and parse its records. */
const internalTopics = ['__consumer_offsets', '__transaction_state', '__share_group_state', '__cluster_metadata'];
/** After these errors of a creation, the client should simply ask again. */
const passing: readonly ApiErrorCode[] = ['UNAVAILABLE', 'OUTCOME_UNKNOWN'];
/** These need an operator, unless another client has just created the topic. */
const lasting: readonly ApiErrorCode[] = [
  'LOG_EXISTS',
  'DELETION_PENDING',
  'RESOURCE_EXHAUSTED',
  'INVALID_REQUEST',
  'FAILED_PRECONDITION',
];
/** How long a request waits for all its new topics. Its connection serves nothing meanwhile. */
const waitMsMax = 4000;
/** A creation waits for the pending deletion of its name, so it is repeated only this often. */
const pendingMs = 30_000;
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
  /** The names whose deletion was pending at the last attempt. */
  readonly #pending = new Map<string, { readonly why: string; readonly untilMs: number }>();
  #pausesUntilMs = 0;

  constructor(creation: TopicCreation, { clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#creation = creation;
    this.#clock = clock;
    this.#logger = logger;
  }

  /**
   * @param requestedMs when the request arrived, by the monotonic clock
   * @throws KafkaError if there is no such topic afterwards; ApiError without a catalog
   */
  async findOrCreate(name: string, client: Client, requestedMs: number): Promise<Topic> {
    const known = await client.topics.find(name).catch(ignoreMissing);
    if (known !== undefined) return known;
    const refusal = await this.#refusalOf(name, client);
    if (refusal !== undefined) throw this.#refuse(name, refusal);
    const leftMs = requestedMs + waitMsMax - this.#clock.monotonicMs();
    const failure = leftMs > 0 ? await this.#within(leftMs, this.#create(name, client)) : undefined;
    // Also after a failure: the topic of a faster client is as good, also as a plain log.
    const created = await client.topics.find(name).catch(ignoreMissing);
    if (created !== undefined) return created;
    if (failure !== undefined) throw this.#refuse(name, failure);
    throw new KafkaError('LEADER_NOT_AVAILABLE', `the topic "${name}" is being created or deleted`);
  }

  /** Why this client cannot create the topic, with the remedy. */
  async #refusalOf(name: string, client: Client): Promise<string | undefined> {
    const { atFirstUse, partitions } = this.#creation;
    if (internalTopics.includes(name)) return "Commitlog does not have Kafka's internal topics";
    const create = `create it with \`commitlog log create ${name} --partitions ${partitions} --hash murmur2\``;
    const count = atFirstUse === 'partitioned' ? partitions : undefined;
    const source = await sourceOfLetters(name, client);
    const mayProduce = client.session.permissions.may('produce', { name, count });
    if (atFirstUse === 'nothing' || !mayProduce) {
      if (await wasDeleted(name, client))
        return `it was deleted, and \`commitlog log undelete ${name}\` brings it back`;
      if (source?.partitioned !== undefined) {
        return 'it stands for the dead letters of all partitions, which Kafka clients cannot read. A topic with this name would hide them from the SDK and the command line';
      }
      if (atFirstUse === 'nothing') return `${create}, or turn on the setting kafka.auto-create`;
      return `${create}, or allow the client to produce to "${count === undefined ? name : `${name}/*`}"`;
    }
    if (count !== undefined && source !== undefined && source.partitioned === undefined) {
      return `its name is kept for dead letters, and the first one creates it. For a topic of your own, ${create}`;
    }
    const nowMs = this.#clock.monotonicMs();
    for (const [each, { untilMs }] of this.#pending) if (untilMs <= nowMs) this.#pending.delete(each);
    return this.#pending.get(name)?.why;
  }

  /** @returns why the topic cannot be created, if that needs an operator */
  async #create(name: string, client: Client): Promise<string | undefined> {
    const { atFirstUse, partitions: count } = this.#creation;
    const { session } = client;
    const replaces = await wasDeleted(name, client);
    try {
      if (atFirstUse === 'partitioned')
        await session.logs.partitioned.createForAppend(name, { count, hash: 'murmur2' });
      else {
        const [location] = await session.locate([name], { isForAppend: true });
        if (location instanceof ApiError) return this.#failureOf(name, location);
      }
    } catch (error) {
      if (!(error instanceof ApiError && [...passing, ...lasting].includes(error.code))) throw error;
      return this.#failureOf(name, error);
    }
    if (!replaces) return undefined;
    const remedy = `\`commitlog log undelete ${name} --as NAME\` brings back the one that was deleted last`;
    this.#logger.warn({ topic: name }, `a Kafka client has created the deleted topic "${name}" again: ${remedy}`);
    return undefined;
  }

  #failureOf(name: string, { code, message }: ApiError): string | undefined {
    const untilMs = this.#clock.monotonicMs() + pendingMs;
    if (code === 'DELETION_PENDING') this.#pending.set(name, { why: message, untilMs });
    return lasting.includes(code) ? message : undefined;
  }

  /** Work that takes longer continues, and its result is dropped. */
  async #within<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
    const ended = new AbortController();
    const late = sleep(ms, this.#clock, ended.signal).then(() => undefined);
    return await Promise.race([work, late]).finally(() => ended.abort());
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

async function wasDeleted(name: string, { session }: Client): Promise<boolean> {
  return (await session.logs.partitioned.find(name, { hasDeleted: true }))?.deletedMs !== undefined;
}

/** The topic whose dead letters have this name, if the client may use it. */
async function sourceOfLetters(name: string, { topics }: Client): Promise<Topic | undefined> {
  const source = sourceNameOf(name);
  if (source === undefined) return undefined;
  const found = (await topics.findEach([source])).get(source)!;
  return found instanceof KafkaError ? undefined : found;
}

function ignoreMissing(error: unknown): undefined {
  if (error instanceof KafkaError && error.code === 'UNKNOWN_TOPIC_OR_PARTITION') return undefined;
  throw error;
}
