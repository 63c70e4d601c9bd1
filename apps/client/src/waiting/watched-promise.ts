/** A promise that notes whether a program has taken an interest in its outcome. */
export class WatchedPromise<T> extends Promise<T> {
  declare isAwaited?: boolean | undefined;
  /** Called when the program awaits it, or adds a handler. */
  declare onAwaited?: (() => void) | undefined;

  /**
   * Begins to watch a promise that has no handlers yet. Every append needs one, and a second
   * promise that follows the first would cost twice as much.
   */
  static watch<T>(promise: Promise<T>): WatchedPromise<T> {
    return Object.setPrototypeOf(promise, WatchedPromise.prototype);
  }

  /** Avoids an unhandled rejection, without counting as the program's interest. */
  allowRejection(): void {
    const { isAwaited, onAwaited } = this;
    this.onAwaited = undefined;
    this.catch(() => {});
    this.isAwaited = isAwaited;
    this.onAwaited = onAwaited;
  }
}

// `await`, `then` and `Promise.all` all read `constructor` (PromiseResolve and SpeciesConstructor
// in the standard). With this answer they treat it as a plain promise, which is faster than a
// subclass that overrides `then`.
Reflect.defineProperty(WatchedPromise.prototype, 'constructor', {
  get(this: WatchedPromise<unknown>): PromiseConstructor {
    this.isAwaited = true;
    this.onAwaited?.();
    return Promise;
  },
});
