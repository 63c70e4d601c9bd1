/**
 * Names that only the other packages of Commitlog use. They may change with any release.
 *
 * @internal
 */

export { probeSender } from './archive/access-check.js';
export { firstClaims, isClaimOfMove } from './archive/claims.js';
export { ClusterArchive } from './archive/cluster-archive.js';
export { foundArchive, isArchiveOf } from './archive/marked-bucket.js';
export { contentTypeOf } from './logs/deletion.js';
export { logsMax } from './logs/log-count.js';
export { copyAdvice, defaultSettings } from './logs/log-settings.js';
export { searchNames } from './logs/name-search.js';
export { partitionNames } from './logs/partitions.js';
export { RestoredReplicas } from './offline/restored-replicas.js';
export { logsIn } from './offline/stored-logs.js';
export { keyPlacementOf, refusesMisplacedKeys, withKeyFence } from './partitioned/key-placement.js';
export { groupOf, isOnlyOn } from './placement/logs-health.js';
export { preferredLeader } from './placement/preferred-leader.js';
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
export {
  parsePartition,
  partitionedNameOf,
  partitionedPrefixes,
  partitionsText,
} from './records/partitioned-records.js';
export { transact } from './records/transact.js';
export { recoveryServices } from './recovery/replicas-service.js';
export { memberAsker } from './replicas/ask-member.js';
export { enforcedPartitioning } from './replicas/fence.js';
export { LogChanges } from './replicas/log-changes.js';
export type { NodeLogsInit } from './replicas/node-logs.js';
export type { SharedLogSettings, SmallLogLimits } from './replicas/replica-opener.js';
export { isSealed, mayLackSeal } from './replicas/seal.js';
export { sealSender } from './replicas/send-seal.js';
