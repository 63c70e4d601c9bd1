import type { SystemStore } from '@commitlog/cluster';

/** Number of decoded records that one cache keeps. */
const sizeMax = 4096;
/** Clients choose the keys. */
const keyLengthMax = 256;

/** The results of reads from this node's copy of the catalog, until that copy changes. */
export class ReadCache<Value> {
  readonly #store: Pick<SystemStore, 'version'>;
  readonly #values: Map<string, Value> = new Map();
  #version: symbol | undefined;

  constructor(store: Pick<SystemStore, 'version'>) {
    this.#store = store;
  }

  get(key: string): Value | undefined {
    return this.#version === this.#store.version?.() ? this.#values.get(key) : undefined;
  }

  /**
   * Returns the known result, or makes the read. It keeps a result unless that is `undefined`, or
   * the copy has changed meanwhile.
   *
   * @param options with `isCurrent`, it always makes the read
   */
  async read<Found extends Value | undefined>(
    key: string,
    { isCurrent }: { readonly isCurrent: boolean },
    read: () => Promise<Found>,
  ): Promise<Value | Found> {
    const known = isCurrent ? undefined : this.get(key);
    if (known !== undefined) return known;
    const version = this.#store.version?.();
    const value = await read();
    const isUnchanged = version !== undefined && version === this.#store.version?.();
    if (value === undefined || !isUnchanged || key.length > keyLengthMax) return value;
    if (version !== this.#version || this.#values.size === sizeMax) this.#values.clear();
    this.#version = version;
    this.#values.set(key, value);
    return value;
  }
}
