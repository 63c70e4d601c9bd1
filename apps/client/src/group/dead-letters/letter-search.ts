import type { groupsV1 } from '@commitlog/api/client';
import { CommitlogError } from '../../errors.js';

export interface FoundLetters extends groupsV1.FindDeadLettersResponse {
  /** `repeated` lacks the letters of the records from this offset on. Absent: it has all. */
  readonly untilOffset?: number | undefined;
}

/** Number of letters that a search keeps. The member searches again when it needs the next ones. */
const keptMax = 20_000;

/**
 * Joins the responses of `FindDeadLetters`, and keeps the letters of the earliest records. Any
 * response may have some of these, because letters are not in the order of their records.
 *
 * @throws CommitlogError
 */
export async function searchLetters(
  find: (firstLetterOffset?: bigint) => Promise<groupsV1.FindDeadLettersResponse>,
  isCancelled: () => boolean,
): Promise<FoundLetters> {
  const first = await find();
  let { repeated } = first;
  let untilOffset = Number.POSITIVE_INFINITY;
  while (repeated?.nextLetterOffset !== undefined && !isCancelled()) {
    const { repeated: next } = await find(repeated.nextLetterOffset);
    if (next?.lettersId !== repeated.lettersId || next.recovery !== repeated.recovery) {
      throw new CommitlogError('UNAVAILABLE', 'the dead-letter log was replaced during the search', {
        retryable: true,
      });
    }
    const letters = [...repeated.records, ...next.records].sort((one, other) => Number(one.offset - other.offset));
    if (letters.length > keptMax) untilOffset = Math.min(untilOffset, Number(letters[keptMax - 1]!.offset) + 1);
    repeated = { ...next, records: letters.filter(({ offset }) => offset < untilOffset) };
  }
  return { records: first.records, repeated, untilOffset };
}
