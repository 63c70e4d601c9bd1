import { WatchedPromise } from '../waiting/watched-promise.js';

/** A write whose promise has not settled, in a list in the order of the calls. */
interface Write {
  earlier: Write | undefined;
  later: Write | undefined;
  /** Set if it has failed, and the program has not awaited it yet. */
  reject: (() => void) | undefined;
}

/**
 * Makes the promises that a program gets for its writes. The SDK adds no handler to them, so a
 * failure that the program ignores is an unhandled rejection.
 *
 * A program may start many writes, and then await one after another. A late one can fail first, so
 * its promise is rejected only once the program awaits it, or all earlier writes have settled.
 */
export class WritePromises {
  #newest: Write | undefined;

  /** Call this in the turn in which `work` was started. */
  handOut<T>(work: Promise<T>): Promise<T> {
    const write: Write = { earlier: this.#newest, later: undefined, reject: undefined };
    if (this.#newest !== undefined) this.#newest.later = write;
    this.#newest = write;
    const promise: WatchedPromise<T> = WatchedPromise.watch(
      work.then(
        (result) => {
          this.#remove(write);
          return result;
        },
        (error: unknown) => this.#rejectInTurn(write, promise, error),
      ),
    );
    return promise;
  }

  #rejectInTurn(write: Write, promise: WatchedPromise<unknown>, error: unknown): Promise<never> {
    return new Promise((_, reject) => {
      write.reject = () => {
        promise.onAwaited = undefined;
        reject(error);
      };
      if (promise.isAwaited || write.earlier === undefined) this.#remove(write);
      else promise.onAwaited = () => this.#remove(write);
    });
  }

  /** Also removes the failed writes that have waited only for this one. */
  #remove(first: Write): void {
    const { earlier } = first;
    let next: Write | undefined = first;
    do {
      next.reject?.();
      next = next.later;
    } while (earlier === undefined && next?.reject !== undefined);
    if (earlier !== undefined) earlier.later = next;
    if (next === undefined) this.#newest = earlier;
    else next.earlier = earlier;
  }
}
