import { sourceNameOf } from '@commitlog/api/client';

/** Which logs of a consumer are paused. The last call that covers a log decides. */
export class Pauses {
  readonly #partitionedOf: (log: string) => string | undefined;
  #areAllPaused = false;
  /** The logs and partitioned logs that differ from what includes them. */
  readonly #exceptions = new Set<string>();

  /** @param partitionedOf the name of the partitioned log by which the consumer reads a log */
  constructor(partitionedOf: (log: string) => string | undefined) {
    this.#partitionedOf = partitionedOf;
  }

  has(log: string): boolean {
    const partitioned = this.#partitionedOf(log);
    return (partitioned === undefined ? this.#areAllPaused : this.has(partitioned)) !== this.#exceptions.has(log);
  }

  /** @param log `undefined`: all logs, including those that the consumer gets later */
  set(log: string | undefined, isPaused: boolean): void {
    if (log === undefined) {
      this.#areAllPaused = isPaused;
      this.#exceptions.clear();
      return;
    }
    for (const other of this.#exceptions) {
      const mayBePart = other.startsWith(log) || sourceNameOf(other) !== undefined;
      if (other === log || (mayBePart && this.#partitionedOf(other) === log)) this.#exceptions.delete(other);
    }
    if (this.has(log) !== isPaused) this.#exceptions.add(log);
  }
}
