/**
 * Waits for a promise, or until the signal is aborted. The work itself goes on. `Promise.race` with
 * a promise for the signal would keep every result in memory until the signal is aborted.
 *
 * @throws errors of the promise; the signal's reason
 */
export async function untilAborted<T>(promise: Promise<T> | T, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return await promise;
  return await new Promise<T>((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort, { once: true });
    Promise.resolve(promise)
      .finally(() => signal.removeEventListener('abort', abort))
      .then(resolve, reject);
  });
}
