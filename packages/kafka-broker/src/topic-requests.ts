import { setMaxListeners } from 'node:events';
import { ApiError } from '@commitlog/api';
import type { Broker, Session } from '@commitlog/broker';
import { KafkaError } from '@commitlog/kafka';
import { type Clock, Pace, withTimeout } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { kafkaErrorOf } from './errors.js';

export interface TopicRequestComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly clock: Clock;
}

/** A request that administers several topics, each of which succeeds or fails by itself. */
export interface TopicRequest<Item, Result> {
  readonly items: readonly Item[];
  /** Items with the same key are for the same topic. They get one answer: an error. */
  readonly keyOf: (item: Item) => string;
  /** As the client has sent it, if the request has one. */
  readonly timeoutMs?: number;
  readonly handle: (item: Item, session: Session) => Promise<Result>;
}

/** Bounds for the timeout of a request. Some clients send 0, and most wait for 30 s. */
const timeoutsMs = { min: 5000, default: 20_000, max: 120_000 };

/** How long a request with this timeout may take. */
export function waitMsOf(timeoutMs: number = timeoutsMs.default): number {
  return Math.min(Math.max(timeoutMs, timeoutsMs.min), timeoutsMs.max);
}

/** Runs a request in a session that also ends after `waitMs`, with `DEADLINE_EXCEEDED`. */
export async function withDeadline<T>(
  { caller }: KafkaClient,
  waitMs: number,
  { broker, clock }: TopicRequestComponents,
  work: (session: Session, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const reason = (): ApiError => new ApiError('DEADLINE_EXCEEDED', `no answer in ${waitMs} ms`);
  return await withTimeout({ timeoutMs: waitMs, reason, signal: caller.signal }, clock, (signal) => {
    setMaxListeners(0, signal);
    return work(broker.session({ ...caller, signal, deadlineMs: clock.wallMs() + waitMs }), signal);
  });
}

/** Handles one topic after the other, so that a request cannot flood the catalog. */
export function outcomesOf<Item, Result>(
  { items, keyOf, timeoutMs, handle }: TopicRequest<Item, Result>,
  client: KafkaClient,
  components: TopicRequestComponents,
): Promise<readonly (readonly [Item, Result | KafkaError['fields']])[]> {
  const distinct = new Map<string, { readonly item: Item; readonly isRepeated: boolean }>();
  for (const item of items) distinct.set(keyOf(item), { item, isRepeated: distinct.has(keyOf(item)) });
  return withDeadline(client, waitMsOf(timeoutMs), components, async (session, signal) => {
    const pace = new Pace({ clock: components.clock, signal });
    const outcomes: (readonly [Item, Result | KafkaError['fields']])[] = [];
    for (const { item, isRepeated } of distinct.values()) {
      try {
        await pace.next();
        if (isRepeated)
          throw new KafkaError('INVALID_REQUEST', 'expected each name once in a request, found this one twice');
        outcomes.push([item, await handle(item, session)]);
      } catch (error) {
        outcomes.push([item, catalogErrorOf(error).fields]);
      }
    }
    return outcomes;
  });
}

/** Clients expect the errors of partitions only for records. After a timeout, tools try again. */
function catalogErrorOf(cause: unknown): KafkaError {
  const error = kafkaErrorOf(cause);
  const isPassing = error.code === 'NOT_LEADER_OR_FOLLOWER' || error.code === 'NOT_ENOUGH_REPLICAS';
  return isPassing ? new KafkaError('REQUEST_TIMED_OUT', error.message) : error;
}
