import { Queue, type Timer } from '@commitlog/runtime';
import type { WaitingRecord } from './waiting-record.js';

/** Records that are processed in order. Only the first one may run. */
export class Lane {
  readonly hash: number;
  /** That of its first record. Without one in memory, the search for it continues here. */
  offset: number;
  /** Whether the retry at `offset` is its own. A search may rest at the record of another lane. */
  hasRetry = false;
  /** Whether its last attempt has not succeeded. */
  isFailing = false;
  /** `delayed`: its first record is not due. `empty`: it must read that record again. */
  state: 'ready' | 'running' | 'delayed' | 'empty' = 'empty';
  /** When it has entered that state, by the monotonic clock. */
  sinceMs = 0;
  /** In a replay: the offset that its running record had in the source. */
  originOffset: number | undefined;
  /** Ends the state `delayed`. */
  timer: Timer | undefined;
  /** Whether it is delayed until another worker's job in this lane has ended. */
  isBlocked = false;
  /** Whether it is delayed by the rate of its key. It then needs its next records soon. */
  isPaced = false;
  /** Its first unfinished records. */
  readonly records: Queue<WaitingRecord> = new Queue();
  /** The range of the log with its further records, which are not in memory, and their number. */
  missing: { firstOffset: number; nextOffset: number; count: number } | undefined;
  /** Whether it was held up. Then it drops records instead of making the other lanes wait. */
  isLagging = false;

  constructor(hash: number, offset: number) {
    this.hash = hash;
    this.offset = offset;
  }
}

/** Lanes in the order of their offsets. Most changes are near the end, so an array is fast. */
export class SortedLanes {
  readonly all: Lane[] = [];

  add(lane: Lane): void {
    this.all.splice(this.all.findLastIndex(({ offset }) => offset <= lane.offset) + 1, 0, lane);
  }

  delete(lane: Lane): void {
    const at = this.all.indexOf(lane);
    if (at >= 0) this.all.splice(at, 1);
  }
}
