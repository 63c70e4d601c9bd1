import { join, sep } from 'node:path';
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

/** The data directory of an agent that has a log at this absolute path, if it is in one. */
export function dataDirectoryOf(logDirectory: string): string | undefined {
  const isInOne = /\/(logs\/[^/]+|system\/raft)\/log$/.test(logDirectory.replaceAll(sep, '/'));
  return isInOne ? join(logDirectory, '../../..') : undefined;
}

/** Whether `dir` is the data directory of an agent whose log is at `logDirectory`. */
export function isDataDirectory(dir: string, logDirectory: string): boolean {
  return logDirectory === join(dir, inDataDirectory);
}
