/** With more callers within about a second, a round for each request would cost too much. */
const idleCallersMax = 8;
const idlePeriodMs = 1000;
/** A caller is sequential if it calls again within the same or the next period, in ms. */
const sequentialPeriodMs = 250;
/** More sequential callers would keep the disks of all nodes busy, so they share longer rounds. */
const sequentialCallersMax = 32;

/**
 * Decides which heartbeats and commits wait for others, to share a round. Most come from a timer,
 * and a delay costs them nothing. But a request does not say so, and a delay limits the speed of a
 * consumer that commits every record. So such sequential callers do not wait, and no caller waits
 * while there are only a few.
 */
export class TimedCallers {
  readonly #all = new RecentCallers(idlePeriodMs);
  readonly #latest = new RecentCallers(sequentialPeriodMs);
  readonly #sequential = new RecentCallers(sequentialPeriodMs);

  /**
   * Takes note of a request.
   *
   * @returns whether its round should begin at once
   */
  isUrgent(caller: string, nowMs: number): boolean {
    this.#all.add(caller, nowMs);
    if (this.#latest.add(caller, nowMs)) {
      this.#sequential.add(caller, nowMs);
      return this.#sequential.count <= sequentialCallersMax;
    }
    return this.#all.count <= idleCallersMax;
  }
}

/** The callers of the present period and of the one before. */
class RecentCallers {
  readonly #periodMs: number;
  #period = 0;
  #current = new Set<string>();
  #previous = new Set<string>();

  constructor(periodMs: number) {
    this.#periodMs = periodMs;
  }

  /** Number of callers in the busier period, as of the last {@link add}. */
  get count(): number {
    return Math.max(this.#current.size, this.#previous.size);
  }

  /** @returns whether the caller was among them already */
  add(caller: string, nowMs: number): boolean {
    const period = Math.floor(nowMs / this.#periodMs);
    if (period !== this.#period) {
      this.#previous = period === this.#period + 1 ? this.#current : new Set();
      this.#current = new Set();
      this.#period = period;
    }
    const isKnown = this.#current.has(caller) || this.#previous.has(caller);
    this.#current.add(caller);
    return isKnown;
  }
}
