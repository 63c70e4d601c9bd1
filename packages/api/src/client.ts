/**
 * What a client needs: channels, the messages of its services, and errors. Everything here is also
 * in `@commitlog/api`, which has servers, too.
 *
 * @packageDocumentation
 */
export { ChannelCredentials, connectivityState, experimental, Metadata } from '@grpc/grpc-js';
export { archiveConflict } from './archives.js';
export type { BlockingTransaction } from './blocking-transaction.js';
export { decodeBlocking, readBlocked } from './blocking-transaction.js';
export { Bundler } from './bundler.js';
export type { ApiErrorCode } from './error-table.js';
export { ApiError } from './errors.js';
export * as adminV1 from './generated/commitlog/admin/v1/admin.js';
export * as rpc from './generated/google/rpc/status.js';
export * as groupsV1 from './generated/log/v1/groups.js';
export * as logV1 from './generated/log/v1/log.js';
export * as logsV1 from './generated/log/v1/logs.js';
export * as manyLogsV1 from './generated/log/v1/many_logs.js';
export { anyGroupNameProblem, isAnyGroupName, isNativeGroupName } from './group-name.js';
export {
  allSlots,
  decodeProgress,
  encodeProgress,
  finishedIn,
  frontOf,
  hasSlot,
  isKeyLane,
  keptJobsMax,
  type LaneKind,
  laneHashOf,
  laneKindOf,
  lanesMax,
  type Progress,
  progressFormatOf,
  type Retry,
  slotCount,
  slotOf,
  slotsIn,
} from './group-progress.js';
export {
  type Ancestor,
  type AwaitedAncestor,
  awaitedAncestors,
  countsOf,
  generationOf,
  growthIn,
  hasFinished,
  hasMoved,
  homesOf,
  type PartitionLayout,
  type PartitionProgress,
  partitioningOf,
  type RecordPlace,
} from './growth.js';
export { ApiChannel } from './grpc/channel.js';
export type { FramedRoute, ServiceClient } from './grpc/client.js';
export { ClientTls } from './grpc/client-tls.js';
export type { CallObserver } from './grpc/observer.js';
export { TlsHandshakeError } from './grpc/tls-handshake-error.js';
export { pemFiles, type TlsMaterial } from './grpc/tls-material.js';
export { tracing } from './grpc/tracing.js';
export { requireOffset } from './integers.js';
export { lettersNameOf, sourceNameOf } from './letter-names.js';
export { isLogName, isStoredName, logNameProblem, scheduleNameOf, scheduleTargetOf } from './log-name.js';
export { cutErrorText, failingAttemptsMin, retryErrorsMax, type WaitReason } from './log-status.js';
export { laterPlacesOf } from './outdated-records.js';
export {
  isPartitionHash,
  type PartitionHash,
  type Partitioning,
  partitionName,
  partitionOf,
  partitionsMax,
} from './partitioning.js';
export { upgradeAdvice } from './protocol-numbers.js';
export type { RestoreCall, RestoreCalls } from './restore-calls.js';
export { fromStatus, toStatus } from './status.js';
export { transactionPartsMax } from './transaction-limits.js';
