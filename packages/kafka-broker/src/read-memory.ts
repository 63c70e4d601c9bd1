/** The reads of one connection. */
export interface MemoryHolder {
  readonly usedBytes: number;
  /** Frees what it can read again later, until it uses at most `bytesMax`. */
  shrink(bytesMax: number): void;
}

const shareBytesMin = 64 * 2 ** 10;

/**
 * The memory that all connections have for reads. A connection may use what is free. Once there is
 * too little, the largest users shrink to an equal share, so no connection waits for another.
 */
export class ReadMemory {
  readonly #bytesMax: number;
  readonly #holders = new Set<MemoryHolder>();
  #heldBytes = 0;
  #fixedBytes = 0;
  #shareBytes: number;
  /** The least use since the last shrinking, which cannot free what is being read or answered. */
  #lowestBytes = 0;
  #isShrinking = false;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#shareBytes = bytesMax;
  }

  get usedBytes(): number {
    return this.#heldBytes + this.#fixedBytes;
  }

  /** How much a holder may use now. */
  limitOf({ usedBytes }: MemoryHolder): number {
    return Math.max(this.#shareBytes, usedBytes + this.#holdersBytesMax - this.#heldBytes);
  }

  /** Call this after a holder's `usedBytes` has changed by `bytes`. */
  add(holder: MemoryHolder, bytes: number): void {
    this.#heldBytes += bytes;
    if (holder.usedBytes === 0) this.#holders.delete(holder);
    else this.#holders.add(holder);
    this.#check();
  }

  /** Counts memory that cannot shrink. A negative number frees it. */
  addFixed(bytes: number): void {
    this.#fixedBytes += bytes;
    this.#check();
  }

  /** Consumers that wait must leave something to those that read. */
  get #holdersBytesMax(): number {
    return Math.max(this.#bytesMax - this.#fixedBytes, this.#bytesMax / 4);
  }

  #check(): void {
    this.#lowestBytes = Math.min(this.#lowestBytes, this.usedBytes);
    const hasGrown = this.usedBytes > this.#lowestBytes + this.#bytesMax / 64;
    if (this.#isShrinking || !hasGrown || this.#heldBytes <= this.#holdersBytesMax) return;
    this.#isShrinking = true;
    // A holder must not shrink in the middle of its own step.
    queueMicrotask(() => {
      this.#shrink();
      this.#lowestBytes = this.usedBytes;
      this.#isShrinking = false;
    });
  }

  /** Holders below the share keep what they have, and the others divide the rest. */
  #shrink(): void {
    const holders = [...this.#holders].sort((one, other) => one.usedBytes - other.usedBytes);
    // With a margin, so that the next read does not cause this again.
    let leftBytes = (this.#holdersBytesMax * 7) / 8;
    for (const [at, holder] of holders.entries()) {
      const shareBytes = Math.max(Math.floor(leftBytes / (holders.length - at)), shareBytesMin);
      leftBytes -= Math.min(holder.usedBytes, shareBytes);
      if (holder.usedBytes <= shareBytes) continue;
      this.#shareBytes = shareBytes;
      holder.shrink(shareBytes);
    }
  }
}
