import { ApiError } from '@commitlog/api';
import type { Call, ReadOptions, Session } from '@commitlog/broker';
import type { SearchedRange } from '@commitlog/console';
import type { RecordView } from '@commitlog/record';
import { readSome } from './read-some.js';

export interface ScanOptions {
  /** `undefined`: it goes back from the end. */
  readonly from: ReadOptions['from'] | undefined;
  /** The offset at which it ends. Default: the present end of the log. */
  readonly before: number | undefined;
  /** Number of offsets in the first step back. Default: 4,096. */
  readonly firstWidth?: number;
  /** Whether the first records may be in a bucket. Default: false. */
  readonly mayBeArchived?: boolean;
}

/** Limits how long one step blocks the node. A single batch may be larger. */
const step = { recordsMax: 4096, bytesMax: 1024 * 1024 };

/** Goes through one log in steps, forward or backward, and knows the range that it has covered. */
export class LogScan {
  readonly call: Call;
  /** Stands for the records before the end of the range. Absent while it is not known. */
  lineage: string | undefined;
  readonly #session: Pick<Session, 'read'>;
  readonly #isBackward: boolean;
  readonly #end: number;
  #start: number;
  /** The border between the records that are covered and the others. */
  #at: number;
  /** Number of offsets in the next step back. In a compacted log, many may have no record. */
  #width = step.recordsMax;
  #blockedBy: string | undefined;

  private constructor(
    call: Call,
    bounds: Pick<SearchedRange, 'start' | 'end'> & { readonly isBackward: boolean },
    session: Pick<Session, 'read'>,
  ) {
    this.call = call;
    this.#session = session;
    this.#isBackward = bounds.isBackward;
    this.#start = bounds.start;
    this.#end = bounds.end;
    this.#at = bounds.isBackward ? bounds.end : bounds.start;
  }

  /** @throws ApiError */
  static async open(
    call: Call,
    { from, before, firstWidth, mayBeArchived = false }: ScanOptions,
    session: Pick<Session, 'read'>,
  ): Promise<LogScan> {
    // The newest records must not wait for the bucket.
    const place = from ?? (mayBeArchived ? 'end' : 'start');
    const first = await readSome(session, call, { from: place }, { recordsMax: 1, bytesMax: 1 });
    const start = from === undefined && mayBeArchived ? first.trimmedOffset : (first.records[0]?.offset ?? first.next);
    const end = before ?? Math.max(first.end, start);
    const bounds = { start: Math.min(start, end), end, isBackward: from === undefined };
    const scan = new LogScan({ ...call, logId: first.logId }, bounds, session);
    if (!bounds.isBackward) scan.lineage = first.lineage;
    if (before === undefined) scan.#blockedBy = first.blockedBy;
    if (firstWidth !== undefined) scan.#width = firstWidth;
    return scan;
  }

  get range(): SearchedRange {
    const [from, to] = this.#isBackward ? [this.#at, this.#end] : [this.#start, this.#at];
    const blockedBy = this.#blockedBy;
    return { start: this.#start, from, to, end: this.#end, ...(blockedBy !== undefined && { blockedBy }) };
  }

  /** Number of offsets that are not covered. */
  get remaining(): number {
    return this.#isBackward ? this.#at - this.#start : this.#end - this.#at;
  }

  /**
   * Visits the next records, in the direction of the scan.
   *
   * @param visit returns whether it wants another record
   * @returns the number of bytes that were read
   * @throws ApiError `OFFSET_OUT_OF_RANGE` if retention overtakes a forward scan
   */
  async step(visit: (record: RecordView) => boolean): Promise<number> {
    const { records, border, bytes } = await (this.#isBackward ? this.#before() : this.#read(this.#at, this.#end));
    const last = records.find((record) => !visit(record));
    if (last === undefined) this.#at = border;
    else this.#at = this.#isBackward ? last.offset : last.offset + 1;
    // A read returns more bytes than the step needs, so only its records tell their size.
    const valueBytes = records.reduce((sum, { value }) => sum + value.length, 0);
    if (valueBytes < step.bytesMax / 4 && records.length <= step.recordsMax / 2) this.#width *= 2;
    return bytes;
  }

  /** A log can only be read forward, so this reads a stretch that ends at the border. */
  async #before(): Promise<Stretch> {
    for (let bytes = 0; ;) {
      const first = Math.max(this.#at - this.#width, this.#start);
      try {
        const read = await this.#read(first, this.#at);
        bytes += read.bytes;
        if (read.border === this.#at) return { records: read.records.reverse(), border: first, bytes };
        // The records are too large or too many for one step.
        this.#width = Math.min(read.border - first, Math.ceil((this.#at - first) / 2));
      } catch (error) {
        const isTrimmed =
          error instanceof ApiError && error.code === 'OFFSET_OUT_OF_RANGE' && Number(error.metadata.start) > first;
        if (!isTrimmed) throw error;
        this.#start = Math.min(Number(error.metadata.start), this.#at);
        return { records: [], border: this.#at, bytes };
      }
    }
  }

  async #read(offset: number, end: number): Promise<Stretch> {
    const limits = { ...step, recordsMax: Math.min(end - offset, step.recordsMax), before: end };
    const { records, next, bytes, lineage } = await readSome(this.#session, this.call, { from: { offset } }, limits);
    if (next <= offset) {
      const message = `expected records of "${this.call.log}" before offset ${end}, but its replica ends at ${next}: try again`;
      throw new ApiError('UNAVAILABLE', message);
    }
    // The parts of a fork have different lineages, so the last record of the range decides.
    if (!this.#isBackward || end === this.#end) this.lineage = lineage;
    return { records: records.filter((record) => record.offset < end), border: Math.min(next, end), bytes };
  }
}

/** Records that follow each other, and where the scan stands after them. */
interface Stretch {
  readonly records: RecordView[];
  readonly border: number;
  readonly bytes: number;
}
