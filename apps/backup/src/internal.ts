/**
 * Names that only the command line and its tests use. They may change with any release.
 *
 * @internal
 */

export { checkContents, withLogNames } from './backup-check.js';
export type { BackedUpLog } from './backup-contents.js';
export { deleteCopies, returnTo } from './backup-edits.js';
export {
  type BackupChange,
  type BackupPlace,
  copyNamed,
  directoriesIn,
  type FoundContents,
  onlyCopy,
} from './backup-place.js';
export { decodeList, encodeList } from './bucket/bucket-list.js';
export { BucketPlace } from './bucket/bucket-place.js';
export { listKeys } from './bucket/keys.js';
export { isCompactedBackup } from './compacted-copy.js';
export { DirectoryPlace } from './directory/directory-place.js';
export { readContents } from './directory/list-files.js';
export { unusedCopies } from './earlier-copies.js';
export { BackupError, backupError } from './errors.js';
export type { OffsetRange } from './history-parts.js';
export { copyInBackup, storedIn } from './log-copy.js';
export { isDataDirectory, logDirectoryIn } from './log-directory.js';
export type { SourceArchive } from './restore/archived-copy.js';
export type { Side } from './restore/intact-records.js';
export { type Loss, planRestore, type RestorePlan } from './restore/restore-plan.js';
export { selected } from './restore/restore-selection.js';
export { type RestoreSource, sourceIn } from './restore/restore-source.js';
export { BackupLog, type Repair } from './run/backup-log.js';
export { type UpdatedBackup, updateBackup } from './run/cluster-backup.js';
export { identify } from './run/log-identity.js';
export { updateOneLog } from './run/one-log-backup.js';
