export interface HeldKeysComponents {
  /** Resolves once the table has read a partition up to the end that it had at the call. */
  readonly catchUp: (partition: number) => Promise<void>;
  /** These keys of a partition may change again. */
  readonly onRelease: (keys: readonly string[], partition: number) => void;
}

/** Keys that share one wait for their own partition. */
type Round = Set<string>;

/**
 * A local tombstone uncovers a key's older values. It follows a newer record in the key's own
 * partition, but the table may read that one later. Until then, the key keeps what it shows.
 */
export class HeldKeys {
  readonly #with: HeldKeysComponents;
  /** The partitions in which a round is running. */
  readonly #running = new Set<number>();
  /** By partition: the round that has not begun yet. */
  readonly #waiting = new Map<number, Round>();
  /** The last round of each held key. */
  readonly #rounds = new Map<string, Round>();

  constructor(components: HeldKeysComponents) {
    this.#with = components;
  }

  get isIdle(): boolean {
    return this.#running.size === 0;
  }

  has(key: string): boolean {
    return this.#rounds.has(key);
  }

  /** @param key `undefined` while the table loads, and waits for {@link isIdle} */
  hold(key: string | undefined, home: number): void {
    const round = this.#waiting.get(home) ?? new Set();
    this.#waiting.set(home, round);
    if (key !== undefined) this.#rounds.set(key, round.add(key));
    if (!this.#running.has(home)) void this.#run(home);
  }

  async #run(home: number): Promise<void> {
    const round = this.#waiting.get(home)!;
    this.#waiting.delete(home);
    this.#running.add(home);
    await this.#with.catchUp(home);
    this.#running.delete(home);
    const released = [...round].filter((key) => this.#rounds.get(key) === round);
    for (const key of released) this.#rounds.delete(key);
    if (this.#waiting.has(home)) void this.#run(home);
    this.#with.onRelease(released, home);
  }
}
