import { Buffer } from 'node:buffer';
import { type RecordView, records } from '@commitlog/record';
import type { BatchPlace } from '../../public/record.js';
import { singleBatchOf } from '../reading/single-batch.js';

/** What a waiting record takes besides its bytes. */
const overheadBytes = 128;

/** An unfinished record in a lane. */
export class WaitingRecord {
  readonly offset: number;
  /** When it has joined its lane, by the monotonic clock. */
  readonly sinceMs: number;
  place: BatchPlace;
  /** Its memory; 0 until it is copied. */
  bytes = 0;
  /** A copy is a batch with a character for each byte. A small `Buffer` would hold its pool. */
  #content: RecordView | string;

  constructor(view: RecordView, place: BatchPlace, sinceMs: number) {
    this.sinceMs = sinceMs;
    this.offset = view.offset;
    this.place = place;
    this.#content = view;
  }

  get view(): RecordView {
    if (typeof this.#content !== 'string') return this.#content;
    const [view] = records(Buffer.from(this.#content, 'latin1'));
    return view!;
  }

  /** Lets go of its batch, which may be a thousand times larger. */
  copy(): this {
    const view = this.#content;
    if (typeof view === 'string') return this;
    const { term, timeMs, originOffset } = this.place;
    const batch = singleBatchOf(view, this.offset, this.place);
    this.#content = batch.toString('latin1');
    this.place = originOffset === undefined ? { term, timeMs } : { term, timeMs, originOffset };
    this.bytes = overheadBytes + batch.length;
    return this;
  }
}
