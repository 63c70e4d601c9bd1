import { Queue } from './queue.js';

/** Runs a limited number of tasks at a time. The others wait in the order of their calls. */
export class TaskLimit {
  #free: number;
  readonly #waiting = new Queue<() => void>();

  /** @param max maximum number of tasks that run at the same time */
  constructor(max: number) {
    this.#free = max;
  }

  async run<Result>(task: () => Promise<Result>): Promise<Result> {
    if (this.#free > 0) this.#free -= 1;
    else await new Promise<void>((start) => this.#waiting.push(start));
    try {
      return await task();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#free += 1;
      else next();
    }
  }
}
