import type { RecordsAnswer, ShownRecord } from '../answers.js';
import { type Parameters, type Server, withLogId } from './server.js';
import { countText, heldBackText, recordsText } from './shown.js';

/** Number of records that are shown before the visitor asks for more. */
export const pageRecords = 100;
/** A reader of the newest records skips ahead if more than this number are unread. */
const unreadMax = 1000;

/** Reads a log from a place on. Each request continues after the previous one. */
export class RecordReader {
  readonly #log: string;
  readonly #server: Server;
  readonly #readsNewest: boolean;
  #place: Parameters;
  #answer: Omit<RecordsAnswer, 'records'> | undefined;
  /** End of the requested last records. In a compacted log, they span any number of offsets. */
  #lastEnd = 0;

  /** @param from where to begin; `undefined` for the newest records */
  constructor(log: string, from: Parameters | undefined, server: Server) {
    this.#log = log;
    this.#server = server;
    this.#readsNewest = from === undefined;
    this.#place = from ?? { last: String(pageRecords) };
  }

  get hasMore(): boolean {
    return this.#answer === undefined || this.#answer.next < this.#answer.end;
  }

  /** Whether a live reader may pause. A busy log is never read to its very end. */
  get isNearEnd(): boolean {
    const { next = 0, end = 0 } = this.#answer ?? {};
    return end - next < pageRecords || this.#isBehind;
  }

  get partitions(): number {
    return this.#answer?.offsets?.length ?? 1;
  }

  /** @param shown the number of records on the page */
  summary(shown: number): string {
    if (this.#answer === undefined) return '';
    const { offsets, end, blockedBy } = this.#answer;
    const extent = offsets ? ` from ${countText(offsets.length, 'partition')}` : `; end offset ${countText(end)}`;
    return `${recordsText(shown)}${extent}${blockedBy === undefined ? '' : `.${heldBackText([blockedBy])}`}`;
  }

  /**
   * @param maySkip a busy log has more new records than a person can read, so a live page shows only
   * some of them
   */
  async next(
    signal: AbortSignal,
    maySkip = false,
  ): Promise<{ readonly records: readonly ShownRecord[]; readonly skipped: number }> {
    const skippedFrom = maySkip && this.#isBehind ? this.#answer!.next : undefined;
    const place = skippedFrom === undefined ? this.#place : { ...this.#place, last: String(pageRecords) };
    const { records, ...answer } = await this.#server.get('records', { log: this.#log, ...place }, signal);
    const { next, end, logId, offsets, lineage } = answer;
    if (place.last !== undefined) this.#lastEnd = end;
    this.#answer = answer;
    this.#place = withLogId({ offset: String(offsets ?? next), ...(lineage && { lineage }) }, logId);
    return { records, skipped: skippedFrom === undefined ? 0 : next - records.length - skippedFrom };
  }

  get #isBehind(): boolean {
    const { next = 0, end = 0 } = this.#answer ?? {};
    return this.#readsNewest && end - Math.max(next, this.#lastEnd) > unreadMax;
  }
}
