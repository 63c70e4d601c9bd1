/**
 * For the agent's tests, which call handlers on real nodes. May change in any release.
 *
 * @packageDocumentation
 */

export type { KafkaClient } from './client.js';
export { consumerGroupHandlers } from './consumer-groups.js';
export { groupAdministrationHandlers } from './group-administration.js';
export type { GroupComponents } from './group-calls.js';
export { groupMemberHandlers } from './group-members.js';
export { groupOffsetHandlers } from './group-offsets.js';
export { monitoringHandlers } from './monitoring.js';
export { topicAdministrationHandlers } from './topic-administration.js';
export { topicConfigsHandlers } from './topic-configs.js';
export { Topics } from './topics.js';
