import { protocolNumbers } from '@commitlog/api/peer';
import { type Journal, type JournalSettings, openJournal } from '@commitlog/log';
import { Reserve } from '@commitlog/replicated-log';
import type { NodeComponents } from './node-parts.js';

export type NodeJournalComponents = Pick<
  NodeComponents,
  'files' | 'clock' | 'logger' | 'metrics' | 'directory' | 'quarantine' | 'onFailed'
>;

/**
 * Opens the journal that all logs of a node share, and replays what a crash has left in it. Call
 * this before any log is opened or set aside.
 *
 * A damaged journal makes the directory an older copy of itself: any replica may lack entries that
 * it has acknowledged, so none may vote. Quarantine has the rules for that.
 */
export function openNodeJournal(
  settings: Pick<JournalSettings, 'bytes' | 'overlapsMin'>,
  { files, clock, logger, metrics, directory, quarantine, onFailed }: NodeJournalComponents,
): Promise<Journal> {
  const onUse = async (isInUse: boolean): Promise<void> => {
    if (isInUse === (directory.identity!.hasJournal ?? false)) return;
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
        // Until `IDENTITY` has this number, an older release may start here, and would not replay.
        isAllowed: () => directory.identity!.protocol >= protocolNumbers.journal,
        onDamage: (damage) => quarantine.addLoss(`${damage}, so any log may lack its last records`),
        onProblem: (error) => {
          metrics.problem('journal-unavailable');
          logger.warn({ error }, 'cannot write the journal: each log syncs its own file, which is slower');
        },
      },
    );
  return new Reserve(directory.path, files).spend(open);
}
