import { type BlockingTransaction, readBlocked } from '@commitlog/api';
import type { ServedLog, Uncommitted } from '@commitlog/replicated-log';
import type { Clock, Timer } from '@commitlog/runtime';
import type { ReadWatch } from '../calls/read-scope.js';
import type { LogBounds, Slice } from '../calls/read-types.js';

/* The stable end of a log is before the first record of its open transactions. */
import { answerMs } from '../routing/repeat.js';

type Replica = Pick<ServedLog, 'firstOffset' | 'endOffset' | 'stableEndOffset' | 'blockerOf' | 'isClosed'>;

/** The transaction that holds back records of a replica from a read. */
export function blockingOf(replica: Replica, uncommitted: Uncommitted = false): BlockingTransaction | undefined {
  const first = replica.blockerOf(uncommitted);
  return first && { id: first.id, firstOffset: first.firstOffset, deadlineMs: first.deadlineMs };
}

export function boundsOf({ firstOffset: startOffset, endOffset, stableEndOffset, isClosed }: Replica): LogBounds {
  return { startOffset, endOffset, ...(stableEndOffset < endOffset && { stableEndOffset }), isClosed };
}

/** The offset up to which a read gets without waiting for a transaction. */
export function stableEndOf({ blockedBy, endOffset }: Pick<Slice, 'blockedBy' | 'endOffset'>): number {
  return blockedBy?.firstOffset ?? endOffset;
}

/** Whether the next records of a read come only after a transaction has ended. */
export function isBlocked({ blockedBy, nextOffset }: Slice): boolean {
  return blockedBy !== undefined && nextOffset >= blockedBy.firstOffset;
}

/** Ends a read that still waits for a transaction shortly before its deadline. */
export class BlockedReadTimeout {
  readonly #replica: Replica;
  readonly #deadlineMs: number;
  readonly #clock: Clock;
  #abort: ((reason: unknown) => void) | undefined;
  #timer: Timer | undefined;

  /** @param deadlineMs by the wall clock */
  constructor(replica: Replica, { deadlineMs, clock }: { readonly deadlineMs: number; readonly clock: Clock }) {
    this.#replica = replica;
    this.#deadlineMs = deadlineMs;
    this.#clock = clock;
  }

  readonly watch: ReadWatch = (abort) => {
    this.#abort = abort;
    return () => this.#timer?.cancel();
  };

  /** Call this when the read turns out to need the records before an offset. */
  start(confirmedEnd: number, uncommitted: Uncommitted): void {
    const leftMs = Math.min(Math.max(this.#deadlineMs - answerMs - this.#clock.wallMs(), 0), 2 ** 31 - 1);
    this.#timer ??= this.#clock.after(leftMs, () => {
      const blocking = blockingOf(this.#replica, uncommitted);
      if (blocking !== undefined && blocking.firstOffset < confirmedEnd) this.#abort?.(readBlocked(blocking));
    });
  }
}
