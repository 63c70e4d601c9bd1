/**
 * Runs a limited number of scans at a time. Logs take turns, so that many searches in one log do
 * not delay a search in another. The partitions of a log share one turn.
 */
export class ScanTurns {
  #free: number;
  /** The waiting scans by log. The first log has the next turn, and no set is empty. */
  readonly #waiting: Map<string, Set<() => void>> = new Map();

  constructor(scansMax: number) {
    this.#free = scansMax;
  }

  async run<Result>(log: string, scan: () => Promise<Result>): Promise<Result> {
    if (this.#free > 0) this.#free -= 1;
    else await this.#untilTurnOf(log.replace(/\/\d+$/, ''));
    try {
      return await scan();
    } finally {
      this.#startNext();
    }
  }

  #untilTurnOf(log: string): Promise<void> {
    const scans = this.#waiting.getOrInsert(log, new Set());
    return new Promise((start) => scans.add(start));
  }

  #startNext(): void {
    const [next] = this.#waiting;
    if (next === undefined) {
      this.#free += 1;
      return;
    }
    const [log, scans] = next;
    const [start] = scans;
    scans.delete(start!);
    this.#waiting.delete(log);
    if (scans.size > 0) this.#waiting.set(log, scans);
    start!();
  }
}
