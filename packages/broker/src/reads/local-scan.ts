import type { Clock } from '@commitlog/runtime';
import { ReadScope, type ReadWatch } from '../calls/read-scope.js';

export interface LocalScanComponents {
  /** Whether the first record of the scan is still on a disk. */
  readonly isLocal: () => boolean;
  readonly clock: Clock;
  readonly signal?: AbortSignal;
}

const checkEveryMs = 250;

/**
 * Runs a scan of local records, and ends it if they move to the archive. Its read would follow them
 * to the bucket, which may hang while other scans wait for their turn.
 *
 * @returns `undefined` if the records have moved
 */
export async function scanWhileLocal<Result>(
  scan: (signal: AbortSignal) => Promise<Result>,
  { isLocal, clock, signal = new AbortController().signal }: LocalScanComponents,
): Promise<Result | undefined> {
  if (!isLocal()) return undefined;
  const watch: ReadWatch = (abort) => {
    const check = (): void => {
      if (isLocal()) timer = clock.after(checkEveryMs, check);
      else abort(new Error('the records have left the disk'));
    };
    let timer = clock.after(checkEveryMs, check);
    return () => timer.cancel();
  };
  const scope = new ReadScope(signal, watch);
  try {
    return await scan(scope.signal);
  } catch (error) {
    if (scope.interruption === undefined) throw error;
    return undefined;
  } finally {
    scope.close();
  }
}
