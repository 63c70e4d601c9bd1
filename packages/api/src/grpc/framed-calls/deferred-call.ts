import type { ApiError } from '../../errors.js';
import type { Codec } from '../../service.js';
import { decode, encode } from '../codec.js';
import type { Duplex } from '../duplex.js';

type Call = Duplex<unknown, unknown>;

/**
 * A call that can be used while its connection is being chosen. Its first requests wait here.
 *
 * @param open begins the real call. Its exception becomes the error of this one
 * @param cancelled returns the error of a call that is cancelled before that
 */
export function deferredCall<Connection>(
  requestType: Codec<unknown>,
  connection: Promise<Connection>,
  open: (connection: Connection) => Call,
  cancelled: () => ApiError,
): Call {
  let call: Call | undefined;
  /** Encoded, because the caller may change a request after `write`. */
  const early: Buffer[] = [];
  let hasEnded = false;
  let cancelEarly = (): void => {};
  const opened = new Promise<Call>((resolve, reject) => {
    let isCancelled = false;
    cancelEarly = () => {
      isCancelled = true;
      reject(cancelled());
    };
    const begin = (chosen: Connection): void => {
      if (isCancelled) return;
      call = open(chosen);
      for (const bytes of early.splice(0)) void call.write(decode(requestType, bytes));
      if (hasEnded) call.end();
      resolve(call);
    };
    connection.then(begin).catch(reject);
  });
  // Avoid an unhandled rejection when the caller neither writes nor reads.
  opened.catch(() => {});
  const writeEarly = async (request: unknown): Promise<void> => {
    early.push(encode(requestType, request));
    await opened;
  };
  return {
    write(request) {
      if (call !== undefined) return call.write(request);
      const written = writeEarly(request);
      // Avoid an unhandled rejection when the caller does not await the promise.
      written.catch(() => {});
      return written;
    },
    end() {
      hasEnded = true;
      call?.end();
    },
    cancel: () => (call === undefined ? cancelEarly() : call.cancel()),
    get unsentBytes() {
      return call?.unsentBytes ?? early.reduce((sum, { length }) => sum + length, 0);
    },
    async *[Symbol.asyncIterator]() {
      yield* await opened;
    },
  };
}
