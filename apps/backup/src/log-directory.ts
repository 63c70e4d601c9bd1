import { join } from 'node:path';
import { type Files, hasErrorCode } from '@commitlog/runtime';

/**
 * Where the log may be below a directory that a user names: there, in a replica, or in the data
 * directory of an agent.
 */
const inDataDirectory = 'logs/default/log';
const places = ['', 'log', inDataDirectory];

/**
 * The directory of the log in or below `dir`; `dir` itself if there is none, so that opening it
 * reports the error.
 */
export async function logDirectoryIn(dir: string, { files }: { readonly files: Files }): Promise<string> {
  for (const place of places) {
    const candidate = join(dir, place);
    try {
      if ((await files.list(candidate)).includes('MANIFEST')) return candidate;
    } catch (error) {
      if (!hasErrorCode(error, 'ENOENT', 'ENOTDIR')) return dir;
    }
  }
  return dir;
}

/** Whether `dir` is the data directory of an agent whose log is at `logDirectory`. */
export function isDataDirectory(dir: string, logDirectory: string): boolean {
  return logDirectory === join(dir, inDataDirectory);
}
