import type { Logger } from '@commitlog/runtime';
import { destination, type Level, pino, stdSerializers } from 'pino';

/**
 * Maximum size of waiting log lines. Further lines are dropped, so that a slow reader does not stop
 * the node (etcd 22214).
 */
const waitingBytesMax = 1024 * 1024;
/** How long a process that exits waits for the reader to take the last lines. */
const exitMsMax = 2000;

/** Writes lines of JSON to standard error in a thread. */
export function openLogOutput({ level }: { readonly level: Level }): Logger {
  let endMs = Number.POSITIVE_INFINITY;
  const stream = destination({
    ...{ dest: 2, sync: false, maxLength: waitingBytesMax },
    retryEAGAIN: () => performance.now() < endMs,
  });
  stream.on('error', () => {
    // The log cannot report its own failure.
  });
  // Pino calls this when the process exits, and would retry a full pipe without end.
  const flushSync = stream.flushSync.bind(stream);
  stream.flushSync = () => {
    endMs = performance.now() + exitMsMax;
    try {
      flushSync();
    } catch {
      // The remaining lines are dropped, and the exit status stays.
    }
  };
  return pino({ level, base: null, serializers: { error: stdSerializers.errWithCause } }, stream);
}
