/**
 * Answers the requests of Kafka's clients with the logs and consumer groups of a cluster.
 *
 * @packageDocumentation
 */

export { Brokers, brokerTags, type KafkaBroker, type Side } from './brokers.js';
export type { TopicCreation } from './first-use.js';
export type { KafkaNode } from './kafka-node.js';
export {
  type ConnectedClient,
  KafkaRequests,
  type KafkaRequestsComponents,
  type KafkaRequestsSettings,
} from './kafka-requests.js';
export type { AppendObserver } from './produce.js';
export { answerBytesMax } from './read-ahead.js';
