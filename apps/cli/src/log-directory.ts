import { join } from 'node:path';
import type { NodeJournal } from '@commitlog/agent';
import { dataDirectoryOf } from '@commitlog/backup/internal';
import type { Files } from '@commitlog/runtime';

/** The journal of its agent, if the log is in a data directory. It has the last batches. */
export async function journalOf(
  logDirectory: string,
  { files }: { readonly files: Files },
): Promise<Partial<NodeJournal>> {
  const dir = dataDirectoryOf(files.absolute(logDirectory));
  if (dir === undefined) return {};
  // Loaded late: the agent's package takes longer to load than all others together.
  const { readNodeJournal } = await import('@commitlog/agent');
  return await readNodeJournal(dir, { files });
}

/** One of several logs in a directory. */
export interface LogPlace {
  readonly dir: string;
  /** The same, as it stands before the names of files: relative to the directory, with a `/`. */
  readonly path: string;
}

/** The logs other than `default` in the data directory of an agent. */
export async function otherLogsIn(dir: string, { files }: { readonly files: Files }): Promise<LogPlace[]> {
  const names = await files.list(join(dir, 'logs'));
  return names
    .filter((name) => name !== 'default')
    .map((name) => ({ dir: join(dir, 'logs', name, 'log'), path: `logs/${name}/log/` }));
}
