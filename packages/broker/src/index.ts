/**
 * Appends to and reads from the logs of a cluster, on any node and for any protocol.
 *
 * @packageDocumentation
 */

export type {
  CatalogEntry,
  CatalogLog,
  LogFork,
  LogPurpose,
  LogSettings,
  LogStream,
  PartitionedLog,
} from '@commitlog/catalog';
export { NodeLogs } from '@commitlog/catalog';
export type { Marker, OpenTransaction, Transaction } from '@commitlog/replicated-log';
export { Broker, type BrokerComponents } from './broker.js';
export type {
  AppendCall,
  Appended,
  AppendOptions,
  MarkedLog,
  ProducerAnswer,
  ProducerRequest,
  WaitObserver,
  WaitReason,
} from './calls/append-types.js';
export type { Call, Caller } from './calls/call.js';
export type { FeedOptions, FeedPage, FeedRecord } from './calls/feed-types.js';
export type { Action, GroupNeed, LogName, Permissions } from './calls/permissions.js';
export type {
  Compacting,
  FoundKey,
  LogBounds,
  LogInfo,
  LogLocation,
  ReadOptions,
  Slice,
  TimedOffset,
  TimeSearchOptions,
  WantedTime,
} from './calls/read-types.js';
export type { LogAdministration } from './log-administration.js';
export type { ThrottleObserver } from './quotas/rates.js';
export { MissingStream, type Streams } from './requests/streams.js';
export { withAddress } from './routing/errors.js';
export type { NamedLogs, NameResolver } from './routing/name-resolver.js';
export type { Session } from './session.js';
