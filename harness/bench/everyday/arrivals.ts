/** The jobs that handlers have got. */
export class Arrivals {
  /** By `performance.now()`. */
  firstMs = 0;
  lastMs = 0;
  readonly #first: number;
  readonly #seen: Uint8Array;
  readonly #all = Promise.withResolvers<void>();
  #left: number;
  #fault: Error | undefined;

  /** Expects each of the numbers from `first` on exactly once. */
  constructor(first: number, count: number) {
    this.#first = first;
    this.#seen = new Uint8Array(count);
    this.#left = count;
  }

  readonly note = (number: number): void => {
    this.lastMs = performance.now();
    this.firstMs ||= this.lastMs;
    const at = number - this.#first;
    if (this.#seen[at] !== 0) this.#fault ??= new Error(`expected no job ${number}, or only once`);
    this.#seen[at] = 1;
    this.#left -= 1;
    if (this.#left === 0 || this.#fault !== undefined) this.#all.resolve();
  };

  /** @throws Error if a job has come twice, or was not expected */
  async untilAll(): Promise<void> {
    await this.#all.promise;
    if (this.#fault !== undefined) throw this.#fault;
  }
}
