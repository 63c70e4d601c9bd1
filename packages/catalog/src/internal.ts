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
export { TaskSweeper } from './partitioned/task-sweeper.js';
export { balancingMoves, leaderChanges } from './placement/balance.js';
export { CopyLimit } from './placement/copy-limit.js';
export { type DrainProgress, drainProgress } from './placement/drain-progress.js';
export {
  examplesMax,
  healthOf,
  isUnderReplicated,
  isVoting,
  type LogRisk,
  type LogsHealth,
  onlyCopiesOn,
  riskOf,
  spareVoters,
} from './placement/logs-health.js';
export { NodeRecords } from './placement/node-records.js';
export { NodeStates } from './placement/node-states.js';
export { type NodeState, nextChange, promisedVoters, type Zones } from './placement/placement.js';
export { preferredLeader } from './placement/preferred-leader.js';
export { notFound } from './records/catalog-error.js';
export {
  decodeLog,
  decodeReplica,
  encodeLog,
  encodeReplica,
  entryChange,
  entryOf,
  findStored,
  isForksOnly,
  isPlaced,
  keys,
  logsPerTurn,
  memberOf,
  ownCopy,
  prefixes,
  putReplica,
  readEntry,
  type StoredEntry,
  servedEntry,
  startOf,
} from './records/catalog-records.js';
export type { ChangeOptions, DeletedLog, NameOptions } from './records/catalog-types.js';
export {
  decodePartitioned,
  findPartitioned,
  type PartitionedRecord,
  parsePartition,
  partitionedNameOf,
  partitionedPrefixes,
  partitionedRecords,
  partitionsText,
  placeIn,
} from './records/partitioned-records.js';
export { decodeSeal, isPending, nameOf, type PendingSeal, sealsPrefix } from './records/pending-seals.js';
export { ReplicaRegister } from './records/replica-register.js';
export { transact } from './records/transact.js';
