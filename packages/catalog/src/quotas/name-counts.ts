import { quotasMax } from './quota-rules.js';

/** Counts names, and knows without a search how many match the patterns that were asked for. */
export class NameCounts {
  readonly #byName = new Map<string, number>();
  readonly #byPattern = new Map<string, number>();

  has(name: string): boolean {
    return this.#byName.has(name);
  }

  add(name: string, change: number): void {
    const count = (this.#byName.get(name) ?? 0) + change;
    if (count === 0) this.#byName.delete(name);
    else this.#byName.set(name, count);
    for (const [pattern, sum] of this.#byPattern) {
      if (matches(pattern, name)) this.#byPattern.set(pattern, sum + change);
    }
  }

  matching(pattern: string): number {
    let sum = this.#byPattern.get(pattern);
    if (sum !== undefined) return sum;
    sum = 0;
    for (const [name, count] of this.#byName) if (matches(pattern, name)) sum += count;
    // The patterns of deleted quotas would stay.
    if (this.#byPattern.size === quotasMax) this.#byPattern.clear();
    this.#byPattern.set(pattern, sum);
    return sum;
  }
}

/** @param pattern the beginning of names, followed by `*` */
export function matches(pattern: string, name: string): boolean {
  return name.startsWith(pattern.slice(0, -1));
}
