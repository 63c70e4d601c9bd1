import type { Log, LogPosition } from '@commitlog/log';
import { appendTimeOf } from '@commitlog/record';
import type { ReclaimableEnd } from '../reclaimable.js';
import { RetainedStart } from '../retention/retained-start.js';
import type { LogState } from '../state/log-state.js';

export interface BacklogComponents {
  readonly log: Log;
  readonly state: LogState;
  readonly reclaimableEnd: ReclaimableEnd;
}

/** Committed batches on this disk, with at least one record. */
export interface DueBatches {
  readonly start: LogPosition;
  readonly end: LogPosition;
  readonly bytes: number;
  /** The append time of the first record. */
  readonly firstTime: number;
}

/** Finds the batches that are old enough for the archive. An idle log causes no disk operation. */
export class Backlog {
  readonly #log: Log;
  readonly #reclaimableEnd: ReclaimableEnd;
  readonly #retained: RetainedStart;
  #last: DueBatches | undefined;

  constructor(components: BacklogComponents) {
    this.#log = components.log;
    this.#reclaimableEnd = components.reclaimableEnd;
    this.#retained = new RetainedStart(components);
  }

  /**
   * @param start not before Raft's start
   * @throws LogError for damage, or if the log is trimmed or closed meanwhile
   */
  async after(start: LogPosition, afterMs: number, nowMs: number): Promise<DueBatches | undefined> {
    const limit = this.#reclaimableEnd('upload');
    const end = limit && (await this.#retained.find({ ageMsMax: afterMs }, nowMs, limit));
    if (end === undefined || end.nextOffset <= start.nextOffset) return undefined;
    if (this.#last?.start.index === start.index && this.#last.end.index === end.index) return this.#last;
    const first = await this.#log.read({ from: { offset: start.nextOffset }, maxBytes: 1 });
    const bytes = await this.#log.sizeOf(start.index, end.index);
    this.#last = { start, end, bytes, firstTime: appendTimeOf(first.bytes) };
    return this.#last;
  }
}
