/** How often a process sends a request, in ms. */
const everyMs = 1000;
/** Time between two moments at which requests are due, in ms. */
const stepMs = 100;
/**
 * Maximum number of requests that are due at the same moment. More would delay the other work of
 * this node.
 */
const togetherMax = 64;
/** The first moment of each second, in ms. Requests arrive a few ms early or late. */
const firstMs = stepMs / 2;

/**
 * When the next requests of members are due. Those of up to 64 processes arrive together, once a
 * second, and share a round.
 */
export class DueTimes {
  #second = 0;
  /** Number of requests in this second. */
  #requests = 0;

  /**
   * Takes note of a request.
   *
   * @returns when the next one of the same process is due, in ms: usually after a second
   */
  next(arrivedMs: number): number {
    const second = Math.floor(arrivedMs / everyMs);
    if (second !== this.#second) {
      this.#second = second;
      this.#requests = 0;
    }
    // Requests keep their order, and thereby their moment.
    const moment = Math.floor(this.#requests / togetherMax) % (everyMs / stepMs);
    this.#requests += 1;
    return (second + 1) * everyMs + firstMs + moment * stepMs;
  }
}
