/**
 * The coordinator of consumer groups: members, assignments and cursors.
 *
 * @packageDocumentation
 */

export type { GroupAdministration } from './administration/administration.js';
export type { CopiedGroups } from './administration/copied-groups.js';
export { cursorsIn, type GroupCursor } from './administration/group-cursors.js';
export type { GroupLag } from './administration/group-lag.js';
export { JobAdministration } from './administration/job-administration.js';
export { withoutErrorTexts } from './administration/log-statuses.js';
export type { TransactionAdministration } from './administration/transaction-administration.js';
export { GroupCoordinator, type GroupCoordinatorComponents } from './coordinator.js';
export type { PendingLetters } from './dead-letters/dead-letters.js';
export { DeadLetters, type DeadLettersComponents } from './dead-letters/dead-letters.js';
export { type CoordinatorClientComponents, callCoordinator } from './kafka/coordinator-client.js';
export { type KafkaCoordinator, remoteKafkaCoordinator, type SendKafkaCall } from './kafka/kafka-calls.js';
export type { Committed, KafkaGroups } from './kafka/kafka-groups.js';
export type { LogPosition, LogPositions } from './logs/log-positions.js';
export { NodeGroups } from './node-groups.js';
export { cursorsAhead, rewindLogs } from './restore/cursor-rewind.js';
export { currentEpoch, endOfEpoch } from './restore/log-epochs.js';
export type { GroupToRestore } from './restore/restored-cursors.js';
export { groupsIn, RestoredGroups } from './restore/restored-groups.js';
export { rewindRestored } from './restore/restored-logs.js';
export { commitsIn, type StoredCommits } from './restore/stored-commits.js';
export {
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
} from './state/group-records.js';
export { withoutRevoked } from './state/kafka-holdings.js';
export { topicsOf } from './state/kafka-plan.js';
export {
  assignors,
  type Commit,
  GroupRefusal,
  isClassic,
  kafkaLimits,
  memberEpochs,
  metadataOf,
  type Phase,
  type Profile,
  type Roster,
  type Share,
} from './state/kafka-protocol.js';
export type { MemberConnection } from './state/lease.js';
export type { From } from './state/member.js';
export type { AtomicAppends } from './transactions/atomic-appends.js';
export { abortBeforeRecovery, storedOutcome } from './transactions/direct-aborts.js';
export {
  type Added,
  type AddedLogs,
  type InitRequest,
  type Outcome,
  type PendingOffsets,
  type ProducerClaim,
  type ProducerEpoch,
  type TransactionCalls,
  TransactionError,
  type TransactionErrorCode,
  type TransactionLog,
  type TransactionState,
  type TransactionStatus,
  transactionLimits,
} from './transactions/transaction-calls.js';
export type { TransactionHealth } from './transactions/transaction-health.js';
export { transactionKeys } from './transactions/transaction-records.js';
