/**
 * Answers the requests of Kafka's clients with the logs and consumer groups of a cluster.
 *
 * @packageDocumentation
 */

export { Brokers, brokerTags, type Side } from './brokers.js';
export type { KafkaClient } from './client.js';
export { consumerGroupHandlers } from './consumer-groups.js';
export type { TopicCreation } from './first-use.js';
export { groupAdministrationHandlers } from './group-administration.js';
export type { GroupComponents } from './group-calls.js';
export { groupMemberHandlers } from './group-members.js';
export { groupOffsetHandlers } from './group-offsets.js';
export { KafkaRequests } from './kafka-requests.js';
export { monitoringHandlers } from './monitoring.js';
export type { AppendObserver } from './produce.js';
export { answerBytesMax } from './read-ahead.js';
export { topicAdministrationHandlers } from './topic-administration.js';
export { topicConfigsHandlers } from './topic-configs.js';
export { Topics } from './topics.js';
