/** A downloaded part of an object, and about the memory that it takes. */
export interface Loaded<Value> {
  /** A buffer must not be a part of larger memory, which the cache would keep without counting. */
  readonly value: Value;
  readonly bytes: number;
}

/** Covers the name and the objects of a small entry, and limits the number of entries. */
const entryBytesMin = 8 * 1024;

/**
 * The parts of objects that were used last, and those on their way. Objects never change, so no
 * entry becomes stale.
 */
export class ObjectCache {
  readonly #bytesMax: number;
  readonly #loading: Map<string, Promise<unknown>> = new Map();
  /** The first has been unused for the longest time. */
  readonly #loaded: Map<string, Loaded<unknown>> = new Map();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  has(part: string): boolean {
    return this.#loaded.has(part) || this.#loading.has(part);
  }

  /** The name of a part determines the type of its value. */
  get<Value>(part: string): Promise<Value> | undefined {
    const entry = this.#loaded.get(part);
    if (entry === undefined) return this.#loading.get(part) as Promise<Value> | undefined;
    this.#loaded.delete(part);
    this.#loaded.set(part, entry);
    return Promise.resolve(entry.value as Value);
  }

  /** Adds a part that the cache does not have. It forgets a failure. */
  add<Value>(part: string, loading: Promise<Loaded<Value>>): Promise<Value> {
    const added = this.#keep(part, loading);
    this.#loading.set(part, added);
    return added;
  }

  async #keep<Value>(part: string, loading: Promise<Loaded<Value>>): Promise<Value> {
    try {
      const { value, bytes } = await loading;
      const entry = { value, bytes: Math.max(bytes, entryBytesMin) };
      this.#shrinkTo(this.#bytesMax - entry.bytes);
      this.#loaded.set(part, entry);
      this.#bytes += entry.bytes;
      return value;
    } finally {
      this.#loading.delete(part);
    }
  }

  #shrinkTo(bytesMax: number): void {
    for (const [part, { bytes }] of this.#loaded) {
      if (this.#bytes <= bytesMax) return;
      this.#loaded.delete(part);
      this.#bytes -= bytes;
    }
  }
}
