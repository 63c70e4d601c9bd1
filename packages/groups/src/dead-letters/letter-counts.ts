import type { Session } from '@commitlog/broker';
import { isDeadLetterOf } from '@commitlog/record';
import type { IndexedLog } from '../logs/log-index.js';
import { type LetterRange, remainingOf } from '../state/superseded-letters.js';
import { rangeReader } from './letter-pages.js';

/** A part of a dead-letter log, and the number of a group's letters in it. */
interface Span {
  readonly first: number;
  readonly next: number;
  readonly count: number;
}

/** A dead-letter log. After a recovery, it may have other records at the same offsets. */
export type CountedLog = Pick<IndexedLog, 'id' | 'name' | 'recovery'>;

/** Where the pending letters of a group are: from `first` to before `end`. */
export interface PendingRange {
  readonly first: number;
  readonly end: number;
  readonly superseded: readonly LetterRange[];
}

/** Number of pairs of a group and a log whose counts are remembered. */
const rememberedMax = 10_000;
/** A span grows up to this number of records, or up to a hundredth of all if that is more. */
const spanRecordsMin = 1000;

/**
 * Counts the letters of a group in a dead-letter log, which all groups share. Nothing is stored, so
 * no crash or restore makes a count wrong. A repeated count reads only what has changed.
 */
export class LetterCounts {
  /** The counted spans in order, by group and log. */
  readonly #known: Map<string, readonly Span[]> = new Map();

  /**
   * The number of pending letters. After a failure, the next call continues.
   *
   * @throws ApiError
   */
  async count(
    group: string,
    log: CountedLog,
    { first, end, superseded }: PendingRange,
    session: Pick<Session, 'read'>,
  ): Promise<number> {
    const key = `${group} ${log.id} ${log.recovery}`;
    const parts = remainingOf([first, end], superseded);
    const isInPart = (span: Span): boolean => parts.some(([start, next]) => span.first >= start && span.next <= next);
    const rest = (this.#known.get(key) ?? []).filter(isInPart);
    const spans: Span[] = [];
    const read = rangeReader(session, log, end);
    const countPart = async ([start, partEnd]: LetterRange): Promise<void> => {
      for (let offset = start; offset < partEnd; offset = spans.at(-1)!.next) {
        if (rest[0]?.first === offset) {
          spans.push(rest.shift()!);
          continue;
        }
        const { records, next } = await read([offset, Math.min(rest[0]?.first ?? end, partEnd)]);
        if (next === offset) break;
        const count = records.filter(({ headers }) => isDeadLetterOf(group, headers)).length;
        const last = spans.at(-1);
        const hasRoom = last?.next === offset && next - last.first <= Math.max(spanRecordsMin, (end - first) / 100);
        if (hasRoom) spans[spans.length - 1] = { first: last.first, next, count: last.count + count };
        else spans.push({ first: offset, next, count });
      }
    };
    try {
      for (const part of parts) await countPart(part);
    } finally {
      this.#known.delete(key);
      if (this.#known.size >= rememberedMax) this.#known.delete(this.#known.keys().next().value!);
      this.#known.set(key, [...spans, ...rest]);
    }
    return spans.reduce((sum, { count }) => sum + count, 0);
  }
}
