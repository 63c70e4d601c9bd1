/**
 * Names that only the other packages of Commitlog use. They may change with any release.
 *
 * @internal
 */

export { cursorsAhead, rewindCursors } from './cursor-rewind.js';
export type { PendingLetters } from './dead-letters/dead-letters.js';
export { GroupAccess } from './group-access.js';
export { cursorsIn, type GroupCursor } from './group-cursors.js';
export { type GroupLag, groupLags } from './group-lag.js';
export {
  CursorScan,
  decodeCursor,
  decodeGroup,
  decodeLatest,
  encodeCursor,
  encodeGroup,
  firstCursor,
  groupKeys,
  type LatestCursors,
  latestOf,
  parseGroupKey,
  type StoredCursor,
  type StoredGroup,
} from './group-records.js';
export { answerKafkaCall, type KafkaCoordinator, remoteKafkaCoordinator, type SendKafkaCall } from './kafka-calls.js';
export type { Committed } from './kafka-groups.js';
export {
  type Commit,
  GroupRefusal,
  kafkaLimits,
  metadataOf,
  type Phase,
  type Profile,
  type Roster,
  type Share,
} from './kafka-protocol.js';
export { RoutedPositions } from './log-positions.js';
export { type GroupToRestore, type Input, RestoredCursors } from './restored-cursors.js';
export { RestoredLetters } from './restored-letters.js';
