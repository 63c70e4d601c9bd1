import type { GroupLogDescription, Groups, MovedCursor } from '@commitlog/client';
import { replayGroupOf } from '@commitlog/record';
import type { Invocation } from '../invocation.js';
import { some } from '../presentation/quantity.js';

/** A reset delivers records again, but leaves their dead letters pending. */
export async function warnOfPendingLetters(
  groups: Groups,
  { group, moved }: { readonly group: string; readonly moved: readonly MovedCursor[] },
  { world }: Invocation,
): Promise<void> {
  const rewound = new Set(moved.filter(({ oldCursor = 0, newCursor }) => newCursor < oldCursor).map(({ log }) => log));
  if (rewound.size === 0) return;
  // The reset has succeeded, so a failure to count must not fail the command.
  const logs = await logsWithLetters(groups, group, rewound).catch(() => []);
  for (const { log, deadLetterLog, deadLetters } of logs) {
    if (!deadLetters) continue;
    world.err.write(
      `commitlog: warning: group "${group}" keeps ${some(deadLetters, 'pending dead letter')} of "${log}", so a replay would repeat records that the reset delivers again. To give up all of them, also those before the new cursor: commitlog group reset ${replayGroupOf(group)} --log ${deadLetterLog} --to end\n`,
    );
  }
}

async function logsWithLetters(
  groups: Groups,
  group: string,
  names: ReadonlySet<string>,
): Promise<readonly GroupLogDescription[]> {
  const isWanted = ({ log, deadLetterLog }: GroupLogDescription): boolean =>
    names.has(log) && deadLetterLog !== undefined;
  // Counts come only with the lags, which wait for the leaders of all logs of the group.
  if (!(await groups.describe(group, { lag: false })).logs.some(isWanted)) return [];
  return (await groups.describe(group)).logs.filter(isWanted);
}
