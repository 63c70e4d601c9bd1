// Clients of the HTTP gateway that continue when a node crashes, in a browser or in Node.js.
import { DurableStream, IdempotentProducer, stream } from '@durable-streams/client';

const pause = (msMin = 0) => new Promise((resolve) => setTimeout(resolve, msMin + 100 + Math.random() * 200));

/**
 * Passes the values of a JSON stream to a function, until the stream is closed. After a broken
 * connection it continues after the last values that the function has taken.
 *
 * @param {import('@durable-streams/client').StreamOptions} options
 * @param {(values: readonly any[]) => unknown} take May be async. If it fails, it gets the same
 *   values again.
 */
export async function follow(options, take) {
  let { offset = '-1' } = options;
  let isClosed = false;
  while (!isClosed && !options.signal?.aborted) {
    const response = await stream({ live: 'sse', ...options, offset });
    if (response.streamClosed && response.contentType?.includes('application/json')) {
      // `response.closed` would resolve before a subscriber gets these last values.
      try {
        await take(await response.json());
        return;
      } catch {
        await pause();
        continue;
      }
    }
    let isBroken = false;
    let taken = Promise.resolve();
    const disconnect = response.subscribeJson((batch) => {
      taken = (async () => {
        // The next connection will deliver it.
        if (isBroken) return;
        // The response has ended before its control event. The next one repeats these values.
        if (batch.items.length > 0 && batch.offset === offset) return;
        await take(batch.items);
        offset = batch.offset;
        isClosed = batch.streamClosed;
      })();
      return taken;
    });
    await response.closed.catch(() => pause());
    isBroken = true;
    // If `take` has failed, the connection is still open.
    disconnect();
    // If the connection has failed, `take` may still be running.
    await taken.catch(() => pause());
  }
}

/**
 * Appends values to a JSON stream, each once and in order. It stops at the first refusal, which
 * `append` and `flush` then throw. The `flush` of `IdempotentProducer` would succeed.
 *
 * @param {import('@durable-streams/client').DurableStreamOptions} options
 * @param {{ maxBatchBytes?: number, lingerMs?: number }} batching One batch is sent at a time. For
 *   many values, set `lingerMs` to the duration of a request.
 * @returns {{ append: (value: unknown) => void, flush: () => Promise<void> }}
 */
export function openProducer(options, batching = {}) {
  /** @type {Error | undefined} */
  let failure;
  const requireRunning = () => {
    if (failure !== undefined) throw failure;
  };
  const target = new DurableStream({ ...options, contentType: 'application/json' });
  const producer = new IdempotentProducer(target, crypto.randomUUID(), {
    ...batching,
    // With more requests in flight, `flush` can hang after a refusal.
    maxInFlight: 1,
    ...(options.signal && { signal: options.signal }),
    onError: (error) => {
      failure ??= error;
    },
    fetch: async (url, init) => {
      requireRunning();
      const response = await repeatingFetch(url, init, options.fetch);
      // The producer would take this for a missing earlier request, and retry without end.
      if (response.status === 409) throw new Error(await response.text());
      return response;
    },
  });
  return {
    append: (value) => {
      requireRunning();
      producer.append(JSON.stringify(value));
    },
    flush: () => producer.flush().then(requireRunning),
  };
}

/**
 * A `fetch` for `IdempotentProducer`, which does not repeat its requests itself.
 *
 * @param {string | URL | Request} url
 * @param {RequestInit} [init]
 * @param {typeof fetch} send
 * @returns {Promise<Response>}
 */
export async function repeatingFetch(url, init, send = fetch) {
  for (;;) {
    const response = await send(url, init).catch(() => undefined);
    if (response !== undefined && response.status !== 429 && response.status < 500) return response;
    init?.signal?.throwIfAborted();
    const seconds = Number(response?.headers.get('retry-after')) || 0;
    await pause(seconds * 1000);
  }
}
