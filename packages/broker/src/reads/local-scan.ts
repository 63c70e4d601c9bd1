import type { ServedLog } from '@commitlog/replicated-log';
import { ReadScope } from '../calls/read-scope.js';

export interface LocalScanComponents {
  /** Whether the first record of the scan is still on a disk. */
  readonly isLocal: () => boolean;
  /** Reports each applied entry, including those of uploads. Without it, `isLocal` is constant. */
  readonly replica: Pick<ServedLog, 'watchAppends'> | undefined;
  readonly signal?: AbortSignal;
}

/**
 * Runs a scan of local records, and ends it if they move to the archive. Its read would follow them
 * to the bucket, which may hang while other scans wait for their turn.
 *
 * @returns `undefined` if the records have moved
 */
export async function scanWhileLocal<Result>(
  scan: (signal: AbortSignal) => Promise<Result>,
  { isLocal, replica, signal = new AbortController().signal }: LocalScanComponents,
): Promise<Result | undefined> {
  if (!isLocal()) return undefined;
  if (replica === undefined) return await scan(signal);
  const scope = new ReadScope(signal, (abort) =>
    replica.watchAppends(() => {
      if (!isLocal()) abort(new Error('the records have left the disk'));
    }),
  );
  try {
    return await scan(scope.signal);
  } catch (error) {
    if (scope.interruption === undefined) throw error;
    return undefined;
  } finally {
    scope.close();
  }
}
