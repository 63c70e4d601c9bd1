import { type Log, LogError, type LogPosition, type RetentionPolicy } from '@commitlog/log';
import { appendTimeOf, nextOffsetOf } from '@commitlog/record';
import { NewBytes } from '../compaction/new-bytes.js';
import { HistoryReader, offsetBeforeTime } from '../read/history-reader.js';
import { bytesOf, fieldsOf, type History, servedParts, withinHistory } from '../state/history.js';
import type { LogState } from '../state/log-state.js';

export interface RetainedHistoryComponents {
  readonly log: Pick<Log, 'read' | 'sizeOf' | 'segments'>;
  readonly state: LogState;
}

/** Finds the first record that a policy keeps in the history of a compacted log. */
export class RetainedHistory {
  readonly #state: LogState;
  readonly #reader: HistoryReader;
  readonly #newBytes: NewBytes;
  /** The append time of the first record of a history, so that no check reads it again. */
  #oldest: { readonly history: History; readonly appendTime: number } | undefined;

  constructor(components: RetainedHistoryComponents) {
    this.#state = components.state;
    this.#reader = new HistoryReader(components);
    this.#newBytes = new NewBytes(components);
  }

  /**
   * @returns the position of a trim; `undefined` if it would remove no record
   * @throws LogError if the log is trimmed or closed meanwhile
   */
  async find({ ageMsMax, bytesMax }: RetentionPolicy, nowMs: number): Promise<LogPosition | undefined> {
    const { history, start, applied } = this.#state;
    if (history === undefined || history.firstOffset === start.nextOffset) return undefined;
    const isNewest = start.nextOffset === applied.nextOffset;
    const offset = Math.max(
      ageMsMax === undefined ? 0 : await this.#afterOlder(history, nowMs - ageMsMax),
      bytesMax === undefined ? 0 : afterExcess(history, bytesMax - (await this.#newBytes.measure()), isNewest),
    );
    if (offset <= history.firstOffset || this.#state.history !== history) return undefined;
    // Without a record, the kept entries can leave the disk too.
    return offset === applied.nextOffset ? applied : withinHistory(offset);
  }

  /** The offset after the last batch that was appended before a time. */
  async #afterOlder(history: History, time: number): Promise<number> {
    if (this.#oldest?.history === history && this.#oldest.appendTime >= time) return 0;
    const offset = offsetBeforeTime(history, time);
    const part = history.parts.find((each) => fieldsOf(each).nextOffset > offset);
    if (part === undefined) return offset;
    try {
      const served = (await this.#reader.batchesOf(history, part))?.filter((batch) => nextOffsetOf(batch) > offset);
      const lastOlder = served?.findLast((batch) => appendTimeOf(batch) < time);
      if (lastOlder !== undefined) return nextOffsetOf(lastOlder);
      if (served !== undefined && offset === history.firstOffset) {
        this.#oldest = { history, appendTime: appendTimeOf(served[0]!) };
      }
    } catch (error) {
      // Damage may hide the exact start. The parts before it are still removed.
      if (!(error instanceof LogError && error.damage !== undefined)) throw error;
    }
    return offset;
  }
}

/**
 * The offset after the whole parts that must go for the others to fit into a size.
 *
 * @param isNewest whether the history has the log's newest record, whose part always stays
 */
function afterExcess(history: History, bytesMax: number, isNewest: boolean): number {
  const parts = servedParts(history);
  let [offset, bytes] = [0, bytesOf(parts)];
  for (const part of (isNewest ? parts.slice(0, -1) : parts).map(fieldsOf)) {
    if (bytes <= bytesMax) break;
    [offset, bytes] = [part.nextOffset, bytes - part.bytes];
  }
  return offset;
}
