/*
 * Now and then a connection to S3 stalls, while a new one is answered at once. AWS advises to
 * repeat a read after 2 s ("Timeouts and retries for latency-sensitive applications"). The first
 * request stays open meanwhile, so a slow link loses nothing.
 */
import { type Clock, childController, type Timer } from '@commitlog/runtime';
import type { RequestOptions } from './bucket.js';

const silenceMs = 2000;

/**
 * Sends a second request while the first one receives nothing, and returns the earlier result. The
 * second one is dropped when the first continues.
 *
 * @param options its signal must be aborted after the result, to end the other request
 */
export function readRepeated<T>(
  read: (options: RequestOptions) => Promise<T>,
  { signal, onBytes }: RequestOptions & { readonly signal: AbortSignal },
  clock: Clock,
): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    let timer: Timer | undefined;
    let second: AbortController | undefined;
    const repeat = (): void => {
      second = childController(signal);
      // The first request may still succeed, so only its error counts.
      read({ signal: second.signal, onBytes }).then(resolve, () => {});
    };
    const watch = (): void => {
      timer?.cancel();
      second?.abort();
      if (!signal.aborted) timer = clock.after(silenceMs, repeat);
    };
    const onFirstBytes = (): void => {
      watch();
      onBytes?.();
    };
    signal.addEventListener('abort', watch, { once: true });
    watch();
    read({ signal, onBytes: onFirstBytes }).then(resolve, reject);
  });
}
