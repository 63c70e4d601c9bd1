/**
 * The coordinator of consumer groups: members, assignments and cursors.
 *
 * @packageDocumentation
 */

export type { GroupAdministration } from './administration.js';
export { GroupCoordinator, type GroupCoordinatorComponents } from './coordinator.js';
export { DeadLetters, type DeadLettersComponents } from './dead-letters/dead-letters.js';
export type { From } from './group.js';
export type { KafkaGroups } from './kafka-groups.js';
export type { MemberConnection } from './lease.js';
export type { LogPosition, LogPositions } from './log-positions.js';
