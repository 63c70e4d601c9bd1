import { ApiError } from '@commitlog/api';
import { type Clock, hasErrorCode, untilAborted } from '@commitlog/runtime';
import type { Caller } from '../../calls/call.js';
import { answerMs, withDeadline } from '../../routing/repeat.js';
import type { KeyIndex } from './key-index.js';

export interface Build {
  readonly log: string;
  readonly index: Pick<KeyIndex, 'lackingOffsets'> | undefined;
}

/** An index that lacks fewer offsets is no reason for a late lookup. */
const lackingOffsetsMin = 100_000;

/**
 * Runs a search. The index of a very large log takes longer to build than a call may last. So if
 * the search is late while the index catches up, its error says that waiting will help.
 *
 * @throws ApiError `DEADLINE_EXCEEDED` with the problem `indexing`
 */
export async function reportingBuild<T>(
  { log, index }: Build,
  { caller, clock }: { readonly caller: Caller; readonly clock: Clock },
  search: (caller: Caller) => Promise<T>,
): Promise<T> {
  if (index === undefined || index.lackingOffsets < lackingOffsetsMin) return await search(caller);
  const before = index.lackingOffsets;
  const deadlineMs = caller.deadlineMs - Math.min(answerMs, (caller.deadlineMs - clock.wallMs()) / 4);
  try {
    // A scan notices its signal only when it gets its turn.
    const inTime = (limited: Caller): Promise<T> => untilAborted(search(limited), limited.signal);
    return await withDeadline({ ...caller, deadlineMs }, clock, inTime);
  } catch (cause) {
    if (!hasErrorCode(cause, 'DEADLINE_EXCEEDED') || index.lackingOffsets >= before) throw cause;
    const message = `a node is indexing the keys of log "${log}", and has ${index.lackingOffsets} offsets left: try again`;
    throw new ApiError('DEADLINE_EXCEEDED', message, { metadata: { log, problem: 'indexing' }, cause });
  }
}
