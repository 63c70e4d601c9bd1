import type { ByName } from '../by-name.js';

/** A map that forgets each value once nothing else refers to it. */
export class WeakValues<Value extends object> implements ByName<Value> {
  readonly #references: Map<string, WeakRef<Value>> = new Map();
  readonly #collected: FinalizationRegistry<string> = new FinalizationRegistry((key) => {
    // The key may have a newer value.
    if (this.get(key) === undefined) this.#references.delete(key);
  });

  get(key: string): Value | undefined {
    return this.#references.get(key)?.deref();
  }

  set(key: string, value: Value): void {
    if (this.get(key) === value) return;
    this.#references.set(key, new WeakRef(value));
    this.#collected.register(value, key);
  }

  values(): readonly Value[] {
    return [...this.#references.values()].flatMap((reference) => reference.deref() ?? []);
  }
}
