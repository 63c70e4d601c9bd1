import type { ApiError } from '@commitlog/api/client';
import { Queue } from '@commitlog/runtime';
import { Changes } from '../waiting/changes.js';

/** The responses to one log of several that share a call. They wait here until they are taken. */
export class Inbox<T> {
  readonly #items = new Queue<T>();
  readonly #changes = new Changes();
  #end: { readonly error: ApiError | undefined } | undefined;

  get isEmpty(): boolean {
    return this.#items.length === 0;
  }

  get isOver(): boolean {
    return this.#end !== undefined;
  }

  push(item: T): void {
    this.#items.push(item);
    this.#changes.notify();
  }

  /** No further items arrive. Those that wait can still be taken. */
  end(error?: ApiError): void {
    this.#end ??= { error };
    this.#changes.notify();
  }

  /** @returns the next item; `undefined` after the last one @throws the error of the end */
  async next(): Promise<T | undefined> {
    for (;;) {
      const item = this.#items.shift();
      if (item !== undefined) return item;
      if (this.#end?.error !== undefined) throw this.#end.error;
      if (this.#end !== undefined) return undefined;
      await this.#changes.next();
    }
  }
}
