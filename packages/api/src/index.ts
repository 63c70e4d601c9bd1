/**
 * The protocol of Commitlog: services and messages, errors in both directions, and gRPC servers and
 * channels with limits, permissions, deadlines and observers. `@commitlog/api/peer` has what only
 * nodes use.
 *
 * ```ts
 * const components = { credentials, security, onDefect: console.error };
 * const server = new ApiServer({ address: '127.0.0.1:0' }, components);
 * server.serve(logV1.LogDefinition, handlers);
 * await server.start();
 * ```
 *
 * @packageDocumentation
 */
// Exported because grpc-js must be the same copy: it does not recognise credentials and resolvers
// of another one.
export { ChannelCredentials, connectivityState, experimental, Metadata, ServerCredentials } from '@grpc/grpc-js';
export { archiveAfterMsMin, archiveAgeSyntax, archiveConflict, parseArchiveAge, sumArchives } from './archives.js';
export type { BlockingTransaction } from './blocking-transaction.js';
export { blockingText, decodeBlocking, encodeBlocking, readBlocked, trimBlocked } from './blocking-transaction.js';
export { Bundler, bundledMax } from './bundler.js';
export { fileDescriptors } from './descriptors.js';
export { type ApiErrorCode, type ErrorKind, errorTable, isApiErrorCode } from './error-table.js';
export {
  ApiError,
  type ApiErrorValues,
  internalError,
  type LeaderHint,
  notLeader,
  offsetOutOfRange,
} from './errors.js';
export * as adminV1 from './generated/commitlog/admin/v1/admin.js';
export * as replicasV1 from './generated/commitlog/admin/v1/replicas.js';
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
  type LaneProgress,
  laneKindOf,
  lanesMax,
  type Progress,
  slotCount,
  slotOf,
  slotsIn,
} from './group-progress.js';
export {
  type Ancestor,
  type AwaitedAncestor,
  ancestorsOf,
  awaitedAncestors,
  countsOf,
  generationOf,
  growthIn,
  hasMoved,
  homesOf,
  keyMoved,
  type PartitionLayout,
  type PartitionProgress,
  partitioningOf,
  type RecordPlace,
} from './growth.js';
export type { CallContext } from './grpc/call-context.js';
export { ApiChannel, type ChannelComponents, type ChannelInit } from './grpc/channel.js';
export type { CallSettings, Duplex, Method, Responses, ServiceClient } from './grpc/client.js';
export { ClientTls, type ClientTlsInit } from './grpc/client-tls.js';
export type { Defect } from './grpc/failures.js';
export type { Handler, Handlers } from './grpc/handlers.js';
export { type Limits, limitsDefault } from './grpc/limits.js';
export type { CallObserver, CallOutcome, CallStart, ObservedCall } from './grpc/observer.js';
export type { Outgoing } from './grpc/outgoing.js';
export {
  type Authenticator,
  type Authorizer,
  anonymous,
  type Principal,
  type Refusal,
  type Security,
} from './grpc/security.js';
export { ApiServer, type ServerComponents, type ServerInit } from './grpc/server.js';
export { TlsHandshakeError, type TlsHandshakeErrorCode } from './grpc/tls-handshake-error.js';
export { pemFiles, type TlsMaterial, TlsMaterialError } from './grpc/tls-material.js';
export { tracing } from './grpc/tracing.js';
export { type GrpcCodeName, grpcCodeName, grpcCodes } from './grpc-code.js';
export { requireInteger, requireOffset } from './integers.js';
export { lettersNameOf, sourceNameOf } from './letter-names.js';
export {
  defaultLog,
  hasHyphenPart,
  isClassicLogName,
  isLogName,
  isStoredName,
  logNameProblem,
  requireLogName,
  scheduleNameOf,
  scheduleTargetOf,
} from './log-name.js';
export { cutErrorText, explainWait, failingAttemptsMin, retryErrorsMax } from './log-status.js';
export { laterPlacesOf } from './outdated-records.js';
export {
  isPartitionHash,
  type PartitionHash,
  type Partitioning,
  partitionHashes,
  partitionName,
  partitionOf,
  partitionsMax,
} from './partitioning.js';
export { isRehearsalId, rehearsalId } from './rehearsal.js';
export type { RestoreCall, RestoreCalls } from './restore-calls.js';
export {
  type Codec,
  type MethodDefinition,
  pathOf,
  permissionOf,
  type RequestOf,
  type Requirement,
  type ResponseOf,
  requirementOf,
  type ServiceDefinition,
} from './service.js';
export {
  type NodeAlarm,
  replicationAlarms,
  type Standing,
  type StandingInit,
  type VoterStanding,
} from './standing.js';
export { fromStatus, toStatus } from './status.js';
export { healthName, type StatusAnswers, type SurveyedCluster, surveyCluster } from './survey.js';
export { transactionPartsMax } from './transaction-limits.js';
