/**
 * The catalog of logs: their names and settings, and the nodes that store them.
 *
 * @packageDocumentation
 */

export { probeSender } from './archive/access-check.js';
export { firstClaims, isClaimOfMove } from './archive/claims.js';
export { ClusterArchive } from './archive/cluster-archive.js';
export { foundArchive, isArchiveOf } from './archive/marked-bucket.js';
export { SystemCatalog } from './catalog.js';
export { contentTypeOf } from './logs/deletion.js';
export { logsMax } from './logs/log-count.js';
export { copyAdvice, defaultSettings } from './logs/log-settings.js';
export { searchNames } from './logs/name-search.js';
export { partitionNames } from './logs/partitions.js';
export { scheduleObstacleOf } from './logs/schedule-logs.js';
export { isFencedForJson, withJsonFence } from './logs/stream-change.js';
export { RestoredReplicas } from './offline/restored-replicas.js';
export { logsIn } from './offline/stored-logs.js';
export { keyPlacementOf, refusesMisplacedKeys, withKeyFence } from './partitioned/key-placement.js';
export { groupOf, isOnlyOn } from './placement/logs-health.js';
export type { NodeState, Nodes, Zones } from './placement/placement.js';
export { preferredLeader } from './placement/preferred-leader.js';
export type { RateKind } from './quotas/quota-rules.js';
export { CatalogError, type CatalogErrorCode } from './records/catalog-error.js';
export {
  decodeLog,
  isForksOnly,
  isPlaced,
  keys,
  logsPerTurn,
  memberOf,
  ownCopy,
  prefixes,
  startOf,
} from './records/catalog-records.js';
export type {
  Catalog,
  CatalogEntry,
  CatalogLog,
  CatalogReplica,
  ChangeOptions,
  DeletedLog,
  KeyPlacement,
  LogArchive,
  LogFork,
  LogInBackup,
  LogPartition,
  LogPurpose,
  LogSettings,
  LogStream,
  NameOptions,
  OpenedPartitions,
  PartitionedEntry,
  PartitionedLog,
  WantedGrowth,
  WantedPartitions,
  WantedRestore,
} from './records/catalog-types.js';
export { type CopiedCatalog, catalogIn } from './records/copied-catalog.js';
export {
  parsePartition,
  partitionedNameOf,
  partitionedPrefixes,
  partitionsText,
} from './records/partitioned-records.js';
export type { PendingSeal } from './records/pending-seals.js';
export { transact } from './records/transact.js';
export { recoveryServices } from './recovery/replicas-service.js';
export { memberAsker } from './replicas/ask-member.js';
export { enforcedPartitioning } from './replicas/fence.js';
export { LogChanges } from './replicas/log-changes.js';
export type { NodeLogsInit } from './replicas/node-logs.js';
export { NodeLogs } from './replicas/node-logs.js';
export type { SharedLogSettings, SmallLogLimits } from './replicas/replica-opener.js';
export { isSealed, mayLackSeal } from './replicas/seal.js';
export { sealSender } from './replicas/send-seal.js';
