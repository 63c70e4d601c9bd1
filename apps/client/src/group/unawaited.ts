import { WatchedPromise } from '../waiting/watched-promise.js';

/**
 * Returns a promise that settles like `work`. If it rejects while no caller awaits it, `report`
 * gets the error. If that returns true, there is no unhandled rejection.
 */
export function reportUnawaited(work: Promise<void>, report: (error: unknown) => boolean): Promise<void> {
  const watched: WatchedPromise<void> = WatchedPromise.watch(
    work.catch((error: unknown) => {
      if (!watched.isAwaited && report(error)) watched.allowRejection();
      throw error;
    }),
  );
  return watched;
}
