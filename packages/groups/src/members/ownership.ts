import { ApiError } from '@commitlog/api';
import { replayGroupOf } from '@commitlog/record';
import type { Rounds } from '../rounds/rounds.js';
import type { LetterMark, StoredCursor } from '../state/group-records.js';
import { lettersIdOf } from './replay-members.js';

/** A member that claims to have a log, or its replay, in an epoch. */
export interface Owner {
  readonly group: string;
  readonly memberId: string;
  readonly logId: string;
  readonly epoch: number;
}

/**
 * Confirms that a member has a log, and returns its cursor.
 *
 * @param mark is stored in the same step, so each later owner finds it
 * @throws ApiError `PRODUCER_FENCED`; KvError
 */
export async function ownedCursor(owner: Owner, rounds: Pick<Rounds, 'run'>, mark?: LetterMark): Promise<StoredCursor> {
  const { name, log } = cursorOf(owner);
  return await rounds.run({
    ...{ groups: [owner.group, name], isCreating: false },
    change: (find) => {
      const group = find(name);
      if (!group?.owns(owner.memberId, log, owner.epoch)) throw notOwner(owner);
      if (mark !== undefined) group.markLetter(log, mark);
      const stored = group.cursors.get(log)!;
      return () => stored;
    },
  });
}

/** The group and the log under which an owner's cursor is stored. Those of a replay differ. */
export function cursorOf({ group, logId }: Owner): { readonly name: string; readonly log: string } {
  const letters = lettersIdOf(logId);
  return letters === undefined ? { name: group, log: logId } : { name: replayGroupOf(group), log: letters };
}

export function notOwner({ group, memberId, epoch }: Owner): ApiError {
  const message = `member "${memberId}" of group "${group}" does not have this log any more, or not in epoch ${epoch}`;
  return new ApiError('PRODUCER_FENCED', message, { metadata: { group, found: epoch } });
}
