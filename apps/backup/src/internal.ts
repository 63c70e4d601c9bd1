/** Names that only the command line and its tests use. They may change with any release. */

export { decodeList, encodeList } from './bucket/bucket-list.js';
export { listKeys } from './bucket/keys.js';
export { isCompactedBackup } from './compacted-copy.js';
export { readContents } from './directory/list-files.js';
export { backupError } from './errors.js';
export { copyInBackup, storedIn } from './log-copy.js';
export { dataDirectoryOf, isDataDirectory, logDirectoryIn } from './log-directory.js';
export { missingInWords } from './restore/losses.js';
export { BackupLog } from './run/backup-log.js';
export { identify } from './run/log-identity.js';
export { verifyEach } from './verify-backup.js';
export { listed } from './words.js';
