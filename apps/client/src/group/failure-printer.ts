import type { Clock } from '@commitlog/runtime';
import type { ConsumerObserver } from '../connection/consumer-observer.js';
import type { CommitlogError } from '../errors.js';

/** Each kind has its own limit, so that many retries do not hide a dead letter. */
type FailureKind = 'retry' | 'dead letter' | 'failing' | 'full' | 'call' | 'other';

/** These repeat while they last. Afterwards, their last message would mislead. */
const lasting: readonly FailureKind[] = ['failing', 'full', 'call'];

interface Failure extends Pick<CommitlogError, 'code' | 'message'> {
  /** Its stack is printed. */
  readonly thrown: unknown;
}

/** The time after a printed failure. */
interface Interval {
  readonly endMs: number;
  /** Number of further failures, and the last of them. */
  count: number;
  last?: Failure;
}

const intervalMs = 10_000;

/** Prints the first failure of a kind at once, and then the last one of each interval. */
export class FailurePrinter {
  readonly #clock: Clock;
  readonly #observer: Pick<ConsumerObserver, 'warn'>;
  readonly #intervals = new Map<FailureKind, Interval>();

  constructor(clock: Clock, observer: Pick<ConsumerObserver, 'warn'>) {
    this.#clock = clock;
    this.#observer = observer;
  }

  add(kind: FailureKind, failure: Failure): void {
    const interval = this.#intervals.get(kind) ?? { endMs: Number.NEGATIVE_INFINITY, count: 0 };
    interval.count += 1;
    interval.last = failure;
    if (interval.endMs <= this.#clock.monotonicMs()) this.#print(kind, interval);
  }

  /** Prints what is left of the intervals that end by this time. Call it regularly. */
  flush(untilMs: number): void {
    for (const [kind, interval] of this.#intervals) {
      if (!lasting.includes(kind) && interval.endMs <= untilMs) this.#print(kind, interval);
    }
  }

  #print(kind: FailureKind, { count, last }: Interval): void {
    if (last === undefined) return;
    this.#intervals.set(kind, { endMs: this.#clock.monotonicMs() + intervalMs, count: 0 });
    const omitted = count > 1 ? ` (and ${count - 1} more since the last warning)` : '';
    this.#observer.warn({ code: last.code, message: last.message + omitted }, last.thrown);
  }
}
