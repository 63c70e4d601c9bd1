import type { Caller, Session } from '@commitlog/broker';
import type { Brokers } from './brokers.js';
import type { Topics } from './topics.js';

/** An authenticated connection of a Kafka client, as the handlers of its requests see it. */
export interface KafkaClient {
  /** Its permissions are those of the policy and the token together. Ends with the connection. */
  readonly caller: Caller;
  /** Lives as long as the connection. */
  readonly session: Session;
  /** The client's IP address. */
  readonly host: string;
  readonly topics: Topics;
  /** With their addresses on the listener that the client uses. */
  readonly brokers: Brokers;
}
