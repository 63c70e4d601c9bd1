/** Tells a disk that hangs from one that is busy, by the writes of all groups of a node. */
export class DiskWatch {
  #writes = 0;
  #silentTicks = 0;

  /** Number of ticks for which writes have been in progress, and none has ended. */
  get silentTicks(): number {
    return this.#silentTicks;
  }

  began(): void {
    this.#writes += 1;
  }

  ended(): void {
    this.#writes -= 1;
    this.#silentTicks = 0;
  }

  tick(): void {
    if (this.#writes > 0) this.#silentTicks += 1;
  }
}
