/** A caller is sequential if it calls again within the same or the next period, in ms. */
const periodMs = 250;
/** More sequential callers would keep the disks of all nodes busy, so they share longer rounds. */
const callersMax = 32;

/**
 * Finds the callers that wait for each answer before they continue, such as a consumer that commits
 * every record. A delay limits their speed, while it costs a caller with a timer nothing.
 */
export class SequentialCallers {
  #period = 0;
  #current = { all: new Set<string>(), sequential: new Set<string>() };
  #previous = this.#current;

  /**
   * Takes note of a request.
   *
   * @returns whether its round should begin at once
   */
  isUrgent(caller: string, nowMs: number): boolean {
    const period = Math.floor(nowMs / periodMs);
    if (period !== this.#period) {
      const next = { all: new Set<string>(), sequential: new Set<string>() };
      this.#previous = period === this.#period + 1 ? this.#current : next;
      this.#current = next;
      this.#period = period;
    }
    const [current, previous] = [this.#current, this.#previous];
    const isSequential = current.all.has(caller) || previous.all.has(caller);
    current.all.add(caller);
    if (isSequential) current.sequential.add(caller);
    return isSequential && Math.max(current.sequential.size, previous.sequential.size) <= callersMax;
  }
}
