import type { Buffer } from 'node:buffer';
import { Backoff, type Clock, childController, type Random, sleep, type Timer, untilAborted } from '@commitlog/runtime';
import {
  type Bucket,
  type ByteRange,
  type ListOptions,
  type Page,
  type PutOptions,
  type RequestOptions,
  urlOf,
} from './bucket.js';
import { BucketError, isBucketError } from './errors.js';
import { objectBytesMax } from './limits.js';
import { readRepeated } from './repeated-read.js';
import { StallWatch } from './stall-watch.js';

export interface RetrySettings {
  /** Maximum number of attempts for one call. Default: 8. */
  readonly attempts?: number | undefined;
  /** Deadline of an attempt, without the time for its bytes. Default: 10 s. */
  readonly requestMs?: number | undefined;
  /** The slowest link that meets the deadlines. Concurrent requests share it. Default: 256 KiB. */
  readonly bytesPerSecondMin?: number | undefined;
  /**
   * For links of unknown speed: each missed deadline doubles that of the next attempt, up to three
   * times. Without `patience`, the fourth ends the call. Default: all attempts get the same time.
   */
  readonly growsDeadlines?: boolean | undefined;
  /**
   * For all `temporary` errors once a request has worked, and before that for those with
   * `needsPatience`. Default: they use up `attempts`.
   */
  readonly patience?: Patience | undefined;
  /** Called with each other error that is retried, for logs and metrics. */
  readonly onRetry?: ((error: BucketError) => void) | undefined;
  /** Called whenever a read of an object receives a part of its content. */
  readonly onBytes?: (() => void) | undefined;
  /** Called every 30 s while calls are waiting and none of them ends. */
  readonly onStall?: ((waitedMs: number) => void) | undefined;
}

export interface Patience {
  /** Time for which a call retries these errors, from the first of them. */
  readonly waitMs: number;
  /** Called before each of these retries. */
  readonly onWait?: ((error: BucketError) => void) | undefined;
}

export interface BucketComponents {
  readonly clock: Clock;
  readonly random: Random;
}

interface Request extends RequestOptions {
  readonly key: string;
  /** Size of the transfer, for the deadline. */
  readonly bytes: number;
}

type Send<T> = (signal: AbortSignal) => Promise<T>;

const delayMs = { first: 200, max: 10_000 } as const;
const doublingsMax = 3;

class MissedDeadline extends BucketError {}

/**
 * Gives each request a deadline, and retries `temporary` errors with growing delays. If `bucket` is
 * itself a result of this function, the new bucket uses only the new settings.
 */
export function withRetries(bucket: Bucket, settings: RetrySettings, components: BucketComponents): Bucket {
  return new RetryingBucket(bucket, settings, components);
}

/** The setting of a bucket that {@link withRetries} has returned. */
export function patienceOf(bucket: Bucket): Patience | undefined {
  return bucket instanceof RetryingBucket ? bucket.patience : undefined;
}

class RetryingBucket implements Bucket {
  readonly url: string;
  readonly verifiesUploads: boolean | undefined;
  readonly patience: Patience | undefined;
  readonly #bucket: Bucket;
  readonly #settings: RetrySettings;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #stalls: StallWatch | undefined;
  /** Until a request has worked, a failure may mean a wrong address. Shared by all wrappers. */
  readonly #server: { hasWorked: boolean };
  /** For each attempt in flight, the highest number of attempts that have shared the link. */
  readonly #inFlight: Set<{ sharers: number }> = new Set();

  constructor(bucket: Bucket, settings: RetrySettings, { clock, random }: BucketComponents) {
    this.url = bucket.url;
    this.verifiesUploads = bucket.verifiesUploads;
    this.patience = settings.patience;
    this.#bucket = bucket instanceof RetryingBucket ? bucket.#bucket : bucket;
    this.#server = bucket instanceof RetryingBucket ? bucket.#server : { hasWorked: false };
    this.#settings = settings;
    this.#clock = clock;
    this.#random = random;
    this.#stalls = settings.onStall && new StallWatch(settings.onStall, clock);
  }

  async put(key: string, content: Uint8Array, { ifAbsent, signal }: PutOptions = {}): Promise<void> {
    let attempts = 0;
    try {
      await this.#retry({ key, bytes: content.length, signal }, (signal) => {
        attempts += 1;
        return this.#bucket.put(key, content, { ifAbsent, signal });
      });
    } catch (error) {
      // An earlier attempt may have stored the object, and lost only its answer.
      const mayBeOurs = attempts > 1 && isBucketError(error, 'conflict');
      if (!mayBeOurs || !(await this.#hasContent(key, content, { signal }))) throw error;
    }
  }

  get(key: string, { signal }: RequestOptions = {}): Promise<Buffer> {
    return this.#read({ key, bytes: objectBytesMax, signal }, (options) => this.#bucket.get(key, options));
  }

  getRange(key: string, range: ByteRange, { signal }: RequestOptions = {}): Promise<Buffer> {
    return this.#read({ key, bytes: range.bytes, signal }, (options) => this.#bucket.getRange(key, range, options));
  }

  list(options: ListOptions = {}): Promise<Page> {
    const { prefix = '', signal } = options;
    return this.#retry({ key: prefix, bytes: 0, signal }, (signal) => this.#bucket.list({ ...options, signal }));
  }

  delete(key: string, { signal }: RequestOptions = {}): Promise<void> {
    return this.#retry({ key, bytes: 0, signal }, (signal) => this.#bucket.delete(key, { signal }));
  }

  async #hasContent(key: string, content: Uint8Array, options: RequestOptions): Promise<boolean> {
    try {
      return (await this.get(key, options)).equals(content);
    } catch (error) {
      if (isBucketError(error, 'missing')) return false;
      throw error;
    }
  }

  #read(request: Request, read: (options: RequestOptions) => Promise<Buffer>): Promise<Buffer> {
    const { onBytes } = this.#settings;
    return this.#retry(request, (signal) => readRepeated(read, { signal, onBytes }, this.#clock));
  }

  #retry<T>(request: Request, send: Send<T>): Promise<T> {
    const call = this.#makeAttempts(request, send);
    return this.#stalls?.watch(call) ?? call;
  }

  async #makeAttempts<T>(request: Request, send: Send<T>): Promise<T> {
    const { attempts = 8, growsDeadlines, patience, onRetry } = this.#settings;
    const backoff = new Backoff(this.#random, delayMs);
    let doublings = 0;
    let failures = 0;
    let waitsUntilMs: number | undefined;
    for (;;) {
      request.signal?.throwIfAborted();
      try {
        const answer = await this.#withDeadline(request, 2 ** Math.min(doublings, doublingsMax), send);
        this.#server.hasWorked = true;
        return answer;
      } catch (error) {
        if (!isBucketError(error, 'temporary')) throw error;
        if (growsDeadlines && error instanceof MissedDeadline) doublings += 1;
        if (patience !== undefined && (this.#server.hasWorked || error.needsPatience)) {
          waitsUntilMs ??= this.#clock.monotonicMs() + patience.waitMs;
          if (this.#clock.monotonicMs() >= waitsUntilMs) throw error;
          patience.onWait?.(error);
        } else {
          failures += 1;
          if (failures >= attempts || doublings > doublingsMax) throw error;
          onRetry?.(error);
        }
      }
      await sleep(backoff.nextMs(), this.#clock, request.signal);
    }
  }

  async #withDeadline<T>({ key, bytes, signal }: Request, factor: number, send: Send<T>): Promise<T> {
    const { requestMs = 10_000, bytesPerSecondMin = 256 * 1024 } = this.#settings;
    const link = { sharers: 1 };
    this.#inFlight.add(link);
    for (const each of this.#inFlight) each.sharers = Math.max(each.sharers, this.#inFlight.size);
    let timer: Timer | undefined;
    // Requests that begin later extend the deadline.
    const checkDeadline = (waitedMs: number): void => {
      const deadlineMs = factor * (requestMs + Math.floor((1000 * bytes * link.sharers) / bytesPerSecondMin));
      if (waitedMs < deadlineMs) {
        timer = this.#clock.after(deadlineMs - waitedMs, () => checkDeadline(deadlineMs));
        return;
      }
      const problem = `no complete answer within ${deadlineMs} ms: check the endpoint and the network`;
      attempt.abort(new MissedDeadline('temporary', urlOf(this, key), problem));
    };
    const attempt = childController(signal);
    checkDeadline(0);
    try {
      return await untilAborted(send(attempt.signal), attempt.signal);
    } finally {
      this.#inFlight.delete(link);
      timer?.cancel();
      attempt.abort();
    }
  }
}
