import { join, sep } from 'node:path';
import { type OfflineComponents, readJournal } from '@commitlog/log';
import type { Files } from '@commitlog/runtime';

/** Adds the journal of its agent, if the log is in a data directory. It has the last batches. */
export async function withJournalOf(logDirectory: string, { files }: OfflineComponents): Promise<OfflineComponents> {
  const path = files.absolute(logDirectory);
  if (!/\/(logs\/[^/]+|system\/raft)\/log$/.test(path.replaceAll(sep, '/'))) return { files };
  const dir = join(path, '../../..');
  // Loaded late: the agent's package takes longer to load than all others together.
  const { readIdentity } = await import('@commitlog/agent');
  // The log may be a copy without that file, and `verify` reports a damaged one.
  const identity = await readIdentity(dir, { files }).catch(() => undefined);
  return { files, journal: await readJournal({ dir, isExpected: identity?.hasJournal }, { files }) };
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
