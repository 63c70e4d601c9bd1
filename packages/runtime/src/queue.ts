/**
 * A first-in, first-out queue with constant-time operations. Use it for every queue that can grow:
 * `shift` and `splice` of a long array move all its other items, which takes quadratic time.
 */
export class Queue<T> {
  #items: (T | undefined)[] = [];
  #head = 0;

  get length(): number {
    return this.#items.length - this.#head;
  }

  push(item: T): void {
    this.#items.push(item);
  }

  /** The item that has `index` others before it. Default: the first one. */
  peek(index = 0): T | undefined {
    return this.#items[this.#head + index];
  }

  shift(): T | undefined {
    if (this.length === 0) return undefined;
    const item = this.#items[this.#head];
    this.#items[this.#head] = undefined;
    this.#head += 1;
    if (this.#head * 2 > this.#items.length) {
      this.#items = this.length === 0 ? [] : this.#items.slice(this.#head);
      this.#head = 0;
    }
    return item;
  }

  /** Removes and returns the first items, at most `count`. */
  take(count: number): T[] {
    return Array.from({ length: Math.min(count, this.length) }, () => this.shift()!);
  }

  /** Removes and returns all but the first `keptCount` items. */
  truncate(keptCount: number): T[] {
    return this.#items.splice(this.#head + keptCount) as T[];
  }

  /** Do not change the queue during the iteration. */
  *[Symbol.iterator](): IterableIterator<T> {
    for (let at = this.#head; at < this.#items.length; at += 1) yield this.#items[at]!;
  }

  clear(): void {
    this.#items = [];
    this.#head = 0;
  }
}
