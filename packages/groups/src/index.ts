/**
 * The coordinator of consumer groups: members, assignments and cursors.
 *
 * @packageDocumentation
 */

export type { GroupAdministration } from './administration/administration.js';
export { GroupCoordinator, type GroupCoordinatorComponents } from './coordinator.js';
export { DeadLetters, type DeadLettersComponents } from './dead-letters/dead-letters.js';
export type { KafkaGroups } from './kafka/kafka-groups.js';
export type { LogPosition, LogPositions } from './logs/log-positions.js';
export type { MemberConnection } from './state/lease.js';
export type { From } from './state/member.js';
