/** Whether a handler is still running. Some libraries return promises of their own. */
export function isThenable<R>(result: R | PromiseLike<R>): result is PromiseLike<R> {
  return typeof (result as PromiseLike<R> | undefined)?.then === 'function';
}
