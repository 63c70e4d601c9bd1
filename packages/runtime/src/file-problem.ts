import { hasErrorCode } from './files.js';

/** Whether an error has a code of the operating system, such as `ENOENT`. */
export function isFileError(error: unknown): boolean {
  return error instanceof Error && 'code' in error && /^E[A-Z]+$/.test(String(error.code));
}

/** Says in plain words why a file cannot be read or written, for example "it does not exist". */
export function fileProblemOf(error: unknown): string {
  if (hasErrorCode(error, 'ENOENT')) return 'it does not exist';
  if (hasErrorCode(error, 'EACCES', 'EPERM')) return 'this user has no permission';
  if (hasErrorCode(error, 'EISDIR')) return 'it is a directory';
  if (hasErrorCode(error, 'EEXIST', 'ENOTDIR')) return 'there is a file in its place';
  if (hasErrorCode(error, 'ENOSPC')) return 'the disk is full';
  if (hasErrorCode(error, 'EDQUOT')) return 'the disk quota is used up';
  if (hasErrorCode(error, 'EROFS')) return 'the file system is read-only';
  if (hasErrorCode(error, 'ESPIPE')) return 'it is a pipe, but a regular file is expected';
  return error instanceof Error ? error.message : String(error);
}
