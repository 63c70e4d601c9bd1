/** Runs a limited number of tasks at a time. The others wait in the order of their calls. */
export class TaskLimit {
  #free: number;
  /** The tasks that start next, the first one last. `shift` would copy a long array each time. */
  #next: (() => void)[] = [];
  /** The tasks after those, in order. */
  readonly #later: (() => void)[] = [];

  /** @param max maximum number of tasks that run at the same time */
  constructor(max: number) {
    this.#free = max;
  }

  async run<Result>(task: () => Promise<Result>): Promise<Result> {
    if (this.#free > 0) this.#free -= 1;
    else await new Promise<void>((start) => this.#later.push(start));
    try {
      return await task();
    } finally {
      if (this.#next.length === 0) this.#next = this.#later.splice(0).reverse();
      const next = this.#next.pop();
      if (next === undefined) this.#free += 1;
      else next();
    }
  }
}
