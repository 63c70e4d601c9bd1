/*
 * Clients of the HTTP gateway that continue when a node crashes, in a browser or in Node.js. The
 * types import nothing, so that a page needs no other package.
 */
import { DurableStream, IdempotentProducer, stream } from '@durable-streams/client';

/** A stream of the type `application/json`. */
export interface StreamOptions {
  /** Such as `https://streams.example.com/streams/chat/42`. */
  readonly url: string | URL;
  /** A function is called for each request, so it can return a renewed token. */
  readonly headers?: Record<string, string | (() => string | Promise<string>)>;
  /** Ends all requests. */
  readonly signal?: AbortSignal;
  /** Default: the global one. */
  readonly fetch?: typeof fetch;
}

export interface FollowOptions extends StreamOptions {
  /** `-1` for the start, which is the default; `now`; or an offset that the gateway has sent. */
  readonly offset?: string;
  /** Default: `sse`. */
  readonly live?: 'sse' | 'long-poll';
}

/** One batch is sent at a time. For many values, set `lingerMs` to the duration of a request. */
export interface Batching {
  readonly maxBatchBytes?: number;
  readonly lingerMs?: number;
}

export interface StreamProducer {
  /** Adds a value to the next batch. @throws the first refusal, once there was one */
  append(value: unknown): void;
  /** Resolves when all values are stored. @throws the first refusal */
  flush(): Promise<void>;
}

/**
 * Passes the values of a stream to a function, each once and in order, until the stream is closed.
 * After a broken connection it continues after the last values that the function has taken.
 *
 * @param take may be async. If it fails, it gets the same values again
 * @throws if the gateway refuses the request, for example for an expired token
 */
export async function follow<Value = unknown>(
  options: FollowOptions,
  take: (values: readonly Value[]) => unknown,
): Promise<void> {
  let { offset = '-1' } = options;
  let isClosed = false;
  while (!isClosed && !options.signal?.aborted) {
    const response = await stream<Value>({ live: 'sse', ...options, offset });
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
 * Appends values to a stream, each once and in order. It stops at the first refusal, which the
 * `flush` of the protocol's own `IdempotentProducer` would not report.
 */
export function openProducer(options: StreamOptions, batching: Batching = {}): StreamProducer {
  let failure: Error | undefined;
  const requireRunning = (): void => {
    if (failure !== undefined) throw failure;
  };
  const target = new DurableStream({ ...options, contentType: 'application/json' });
  // A page without TLS has no `crypto.randomUUID`.
  const id = crypto.getRandomValues(new Uint32Array(4)).join('-');
  const producer = new IdempotentProducer(target, id, {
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

/** A `fetch` for `IdempotentProducer`, which does not repeat its requests itself. */
export async function repeatingFetch(
  url: string | URL | Request,
  init?: RequestInit,
  send: typeof fetch = fetch,
): Promise<Response> {
  // `fetch` reports a malformed header as it does a failure of the network.
  const checked = { ...init, ...(init?.headers && { headers: new Headers(init.headers) }) };
  for (;;) {
    const response = await send(url, checked).catch(() => undefined);
    if (response !== undefined && response.status !== 429 && response.status < 500) return response;
    init?.signal?.throwIfAborted();
    const seconds = Number(response?.headers.get('retry-after')) || 0;
    await pause(seconds * 1000);
  }
}

/** The random part keeps the clients of a failed node from returning all at once. */
function pause(msMin = 0): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, msMin + 100 + Math.random() * 200));
}
