import type { GroupLogDescription, Groups, MovedCursor } from '@commitlog/client';
import type { Invocation } from '../invocation.js';
import { some } from '../presentation/quantity.js';

/** A reset delivers records again, and their dead letters stay pending until it has done so. */
export async function warnOfPendingLetters(
  groups: Groups,
  { group, moved }: { readonly group: string; readonly moved: readonly MovedCursor[] },
  { world }: Invocation,
): Promise<void> {
  const rewound = new Set(moved.filter(({ oldCursor = 0, newCursor }) => newCursor < oldCursor).map(({ log }) => log));
  if (rewound.size === 0) return;
  // The reset has succeeded, so a failure to count must not fail the command.
  const logs = await logsWithLetters(groups, group, rewound).catch(() => []);
  for (const { log, deadLetters } of logs) {
    if (!deadLetters) continue;
    world.err.write(
      `commitlog: warning: group "${group}" has ${some(deadLetters, 'pending dead letter')} of "${log}". A letter is no longer pending once the group has handled its record again. Replay only after the group has caught up, or such records are processed twice\n`,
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
