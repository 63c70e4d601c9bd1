import {
  inspectLog,
  type Journal,
  type JournalSettings,
  LogError,
  openJournal,
  readJournal,
  type StoredJournal,
} from '@commitlog/log';
import { Reserve } from '@commitlog/replicated-log';
import { type Files, hasErrorCode, readIfThere } from '@commitlog/runtime';
import { type DataDirectory, type NodeGroup, readIdentity, storageIdIn } from '../identity/data-directory.js';
import { readQuarantine } from '../quarantine/findings.js';
import type { NodeComponents } from './node-parts.js';

export type NodeJournalComponents = Pick<
  NodeComponents,
  'files' | 'clock' | 'logger' | 'metrics' | 'directory' | 'quarantine' | 'onFailed'
>;

/**
 * Opens the journal that the named logs of a node share, and replays what a crash has left in it.
 * Call this before any log is opened or set aside.
 *
 * A damaged journal makes the directory an older copy of itself: any replica may lack entries that
 * it has acknowledged, so none may vote. Quarantine has the rules for that.
 */
export async function openNodeJournal(
  settings: Pick<JournalSettings, 'bytes' | 'overlapsMin'>,
  { files, clock, logger, metrics, directory, quarantine, onFailed }: NodeJournalComponents,
): Promise<Journal> {
  const onUse = async (isInUse: boolean): Promise<void> => {
    await directory.change({ hasJournal: isInUse || undefined });
    if (isInUse) logger.info({}, 'small appends share their fsyncs in the journal from now on');
  };
  const open = (): Promise<Journal> =>
    openJournal(
      { ...settings, dir: directory.path, isExpected: directory.identity!.hasJournal },
      {
        files,
        clock,
        onUse,
        onFailed,
        onDamage: (damage) => quarantine.addLoss(lossBy(damage)),
        onProblem: (error) => {
          metrics.problem('journal-unavailable');
          logger.warn({ error }, 'cannot use the journal: each log syncs its own file, which is slower');
        },
      },
    );
  await requireLogs(directory, files);
  return await new Reserve(directory.path, files).spend(open);
}

/** The journal of a node, for a tool. */
export interface NodeJournal {
  readonly journal: StoredJournal;
  /** Why logs may lack records, also after a start has set the damaged journal aside. */
  readonly loss: string | undefined;
}

/**
 * Reads the journal of a data directory, and changes nothing.
 *
 * @throws LogError as `readJournal` does
 */
export async function readNodeJournal(dir: string, { files }: { readonly files: Files }): Promise<NodeJournal> {
  // The logs may be a copy without these files, and tools report damaged ones themselves.
  const identity = await readIdentity(dir, { files }).catch(() => undefined);
  const findings = await readQuarantine(dir, { files }).catch(() => []);
  const journal = await readJournal({ dir, isExpected: identity?.hasJournal }, { files });
  const found = findings.find(({ isJournalLoss }) => isJournalLoss);
  return { journal, loss: journal.damage === undefined ? found?.message : lossBy(journal.damage) };
}

function lossBy(damage: string): string {
  return `${damage}, so any log may lack its last records`;
}

/** A replay skips missing files and foreign logs. After a wrong mount, it would drop batches. */
async function requireLogs(directory: DataDirectory, files: Files): Promise<void> {
  const journalBytes = await readIfThere(files, `${directory.path}/JOURNAL`, (file) => file.size());
  if (!journalBytes) return;
  const identity = directory.identity!;
  const paths = new Map<NodeGroup, string>([['default', directory.logPath('default')]]);
  if (identity.hasSystem) paths.set('system', `${directory.systemPath}/raft`);
  for (const [group, path] of paths) {
    if (await hasLogOf(storageIdIn(group, identity), `${path}/log`, files)) continue;
    const message = `${path} is missing or from another disk, so the logs for which the journal has records may be too: mount or restore it before the next start. If it is lost, join again with an empty directory`;
    throw new LogError('wrong-directory', message, { path });
  }
}

/** A log that is too damaged to name its disk counts, because the start may repair it. */
async function hasLogOf(storageId: string, dir: string, files: Files): Promise<boolean> {
  const names = await files.list(dir).catch((error: unknown): string[] => {
    if (!hasErrorCode(error, 'ENOENT')) throw error;
    return [];
  });
  if (names.length === 0) return false;
  const log = await inspectLog({ dir }, { files }).catch(() => undefined);
  return (log?.hardState?.storageId ?? storageId) === storageId;
}
