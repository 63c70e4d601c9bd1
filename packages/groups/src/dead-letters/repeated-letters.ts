import type { groupsV1 } from '@commitlog/api';
import type { Session } from '@commitlog/broker';
import { deadLetterHeaders, isDeadLetterOf, letterChecksumOf } from '@commitlog/record';
import { remainingOf } from '../state/superseded-letters.js';
import type { CountedLog, PendingRange } from './letter-counts.js';
import { offsetIn, rangeReader } from './letter-pages.js';
import { lettersMax } from './letter-writer.js';

interface RepeatedSearch extends PendingRange {
  readonly group: string;
  readonly log: CountedLog;
  /** The first record of the source that the group gets again. */
  readonly repeatedFrom: number;
  readonly isLate: () => boolean;
}

/**
 * Finds the pending letters that a member will supersede. If they are many, or time runs out, the
 * result says where the next call continues.
 *
 * @throws ApiError
 */
export async function findRepeated(
  { group, log, first, end, superseded, repeatedFrom, isLate }: RepeatedSearch,
  session: Pick<Session, 'read'>,
): Promise<groupsV1.RepeatedLetters> {
  const records: groupsV1.GivenUpRecord[] = [];
  const found = { lettersId: log.id, recovery: log.recovery ?? '', records };
  const partial = (next: number): groupsV1.RepeatedLetters => ({
    ...found,
    isPartial: true,
    nextLetterOffset: BigInt(next),
  });
  const read = rangeReader(session, log, end);
  for (const [start, partEnd] of remainingOf([first, end], superseded)) {
    let afterOwn = start;
    for (let next = start; next < partEnd;) {
      if (next > first && isLate()) return partial(next);
      const page = await read([next, partEnd]);
      if (page.next === next) break;
      ({ next } = page);
      for (const letter of page.records.filter(({ headers }) => isDeadLetterOf(group, headers))) {
        if (records.length >= lettersMax) return partial(afterOwn);
        const [letterOffset, othersBefore] = [BigInt(letter.offset), BigInt(letter.offset - afterOwn)];
        afterOwn = letter.offset + 1;
        const offset = offsetIn(letter, group, deadLetterHeaders.offset);
        if (offset === undefined || offset < repeatedFrom) continue;
        records.push({ offset: BigInt(offset), checksum: letterChecksumOf(letter), letterOffset, othersBefore });
      }
    }
  }
  return { ...found, isPartial: false };
}
