import { finished, type Readable } from 'node:stream';
import { ApiError } from '../errors.js';

/**
 * Number of messages to decode ahead of the reader. Node's default of 16 would be 32 MiB for each
 * stream of full batches.
 */
const messagesAheadMax = 1;

/**
 * Wraps a generator so that it can be iterated only once. A second loop would otherwise end at
 * once, like an empty stream.
 *
 * @throws TypeError at the second iteration
 */
export function once<T>(iterate: () => AsyncGenerator<T, void, void>): AsyncIterable<T> {
  let isTaken = false;
  return {
    [Symbol.asyncIterator]: () => {
      if (isTaken) throw new TypeError('a stream can be iterated only once: keep its iterator to continue later');
      isTaken = true;
      return iterate();
    },
  };
}

/**
 * Iterates over the messages of a stream, with backpressure. Leaving the loop does not end the
 * call.
 *
 * @param reason returns why the call has ended, if it has
 * @throws ApiError that reason, when the stream breaks
 */
export async function* incoming<T>(stream: Readable, reason: () => Error | undefined): AsyncGenerator<T, void, void> {
  limitReadAhead(stream);
  // Node's own iterator destroys a stream that emits an error. A server reports a handler's error
  // that way, and grpc-js would then send neither the remaining responses nor the status.
  let end: { readonly error: Error | null | undefined } | undefined;
  let wake = (): void => {};
  const onReadable = (): void => wake();
  stream.on('readable', onReadable);
  const stopWatching = finished(stream, { writable: false }, (error) => {
    end ??= { error };
    wake();
  });
  try {
    for (;;) {
      const message: T | null = stream.destroyed ? null : stream.read();
      if (message !== null) yield message;
      else if (end !== undefined) break;
      else {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
    }
  } finally {
    stream.off('readable', onReadable);
    stopWatching();
  }
  if (end.error) throw reason() ?? new ApiError('CANCELLED', 'the stream ended unexpectedly', { cause: end.error });
}

/** Node has no option for this after a stream is created. */
function limitReadAhead(stream: Readable): void {
  (stream as unknown as { _readableState: { highWaterMark: number } })._readableState.highWaterMark = messagesAheadMax;
}
