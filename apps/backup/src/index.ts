/**
 * Backups of a cluster in a directory or an S3 bucket, and their restore.
 *
 * @packageDocumentation
 */
export type { BackedUpLog } from './backup-contents.js';
export { deleteCopies } from './backup-edits.js';
export type { BackupPlace } from './backup-place.js';
export { BucketPlace, type BucketPlaceSettings } from './bucket/bucket-place.js';
export type { BackupComponents } from './components.js';
export { DirectoryPlace } from './directory/directory-place.js';
export { type ErasureOptions, eraseLogs } from './erase/erase-logs.js';
export type { Erasure, ErasureSelection } from './erase/erasure-plan.js';
export { BackupError, type BackupErrorCode } from './errors.js';
export type { OffsetRange } from './history-parts.js';
export {
  type LogRestoreOptions,
  type LogRestoreProgress,
  type RestoredLog,
  restoreLog,
} from './log-restore/restore-log.js';
export { listPoints, type PointSummary } from './points.js';
export type { Selection } from './restore/backup-source.js';
export {
  type RestoredRange,
  type RestoreOptions,
  type RestoreResult,
  restoreCluster,
} from './restore/restore-cluster.js';
export type { Loss } from './restore/restore-plan.js';
export { type BackupOptions, type BackupResult, backUp } from './run/back-up.js';
export type { ClusterUpdate } from './run/cluster-backup.js';
export type { OneLogUpdate } from './run/one-log-backup.js';
export type { Gap } from './run/removals.js';
export { type BackupVerification, verifyBackup } from './verify-backup.js';
