/**
 * Appends to and reads from the logs of a cluster, on any node and for any protocol.
 *
 * @packageDocumentation
 */

export type {
  CatalogEntry,
  CatalogLog,
  LogFork,
  LogInBackup,
  LogPurpose,
  LogSettings,
  LogStream,
  PartitionedLog,
  WantedRestore,
} from '@commitlog/catalog';
export {
  contentTypeOf,
  defaultSettings,
  isForksOnly,
  isPlaced,
  NodeLogs,
  partitionedNameOf,
  scheduleObstacleOf,
  startOf,
} from '@commitlog/catalog';
export type { Marker } from '@commitlog/replicated-log';
export { Broker, type BrokerComponents } from './broker.js';
export type {
  Appended,
  AppendOptions,
  WaitObserver,
  WaitReason,
} from './calls/append-types.js';
export type { Call, Caller } from './calls/call.js';
export { toStoreError, withCatalog } from './calls/catalog-errors.js';
export type { FeedPage } from './calls/feed-types.js';
export { traitsOf } from './calls/log-traits.js';
export type { Action, GroupNeed, Permissions } from './calls/permissions.js';
export {
  anyAction,
  groupActions,
  groupPermissionsText,
  namesIn,
  partitionPermissionsText,
} from './calls/permissions.js';
export type {
  LogBounds,
  LogLocation,
  ReadOptions,
  Slice,
  WantedTime,
} from './calls/read-types.js';
export { isSourceDenied } from './calls/source-denials.js';
export type { LogAdministration } from './log-administration.js';
export type { ThrottleObserver } from './quotas/rates.js';
export type { Throttle, Traffic } from './quotas/throttle.js';
export { isBlocked, stableEndOf } from './reads/stable-end.js';
export { batchOf } from './requests/replica-appends.js';
export { MissingStream } from './requests/streams.js';
export { gapsRefused, toApiError, withAddress } from './routing/errors.js';
export type { NamedLogs, NameResolver } from './routing/name-resolver.js';
export type { ScheduleStatus } from './schedules/schedulers.js';
export type { Session } from './session.js';
