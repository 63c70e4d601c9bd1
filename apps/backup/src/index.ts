/**
 * Backups of a cluster in a directory or an S3 bucket, and their restore.
 *
 * @packageDocumentation
 */
export { BackupError, type BackupErrorCode } from './errors.js';
