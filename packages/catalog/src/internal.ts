/**
 * Names that only the other packages of Commitlog use. They may change with any release.
 *
 * @internal
 */

export { canShare, newCarrier } from './logs/activation.js';
export { contentTypeOf } from './logs/deletion.js';
export { logsMax } from './logs/log-count.js';
export { defaultSettings } from './logs/log-settings.js';
export { type NameSearch, searchNames } from './logs/name-search.js';
export { partitionNames } from './logs/partitions.js';
export { balancingMoves, leaderChanges } from './placement/balance.js';
export { CopyLimit } from './placement/copy-limit.js';
export { examplesMax, type LogRisk } from './placement/logs-health.js';
export { preferredLeader } from './placement/preferred-leader.js';
export { notFound } from './records/catalog-error.js';
export {
  decodeLog,
  decodeReplica,
  encodeLog,
  encodeReplica,
  entryOf,
  isForksOnly,
  isPlaced,
  keys,
  logsPerTurn,
  memberOf,
  ownCopy,
  prefixes,
  readEntry,
  startOf,
} from './records/catalog-records.js';
export {
  decodePartitioned,
  type PartitionedRecord,
  parsePartition,
  partitionedNameOf,
  partitionedPrefixes,
  partitionedRecords,
  partitionsText,
  placeIn,
} from './records/partitioned-records.js';
export { sealsPrefix } from './records/pending-seals.js';
export { transact } from './records/transact.js';
export { Inspection, type InspectionComponents, type Inspector } from './recovery/inspection.js';
export { LogRecovery, type LogRecoveryComponents } from './recovery/log-recovery.js';
export { verifyLogs } from './recovery/verify-logs.js';
export { CatchUp } from './replicas/catch-up.js';
export { deleteDirectory } from './replicas/delete-directory.js';
export type { SharedLogSettings } from './replicas/hosted-log.js';
export { LogChanges } from './replicas/log-changes.js';
export { carrierSegmentBytesMax } from './replicas/replica-settings.js';
export { isSealed, mayLackSeal } from './replicas/seal.js';
export { SealDelivery, type SendSeal } from './replicas/seal-delivery.js';
export { Sealer } from './replicas/sealer.js';
export { sealSender } from './replicas/send-seal.js';
