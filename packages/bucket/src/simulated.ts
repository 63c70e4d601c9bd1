/**
 * A bucket in memory that fails on request. The same clock and random numbers repeat a run.
 *
 * @packageDocumentation
 */
import { Buffer } from 'node:buffer';
import { type Clock, type Random, randomBelow, sleep, untilAborted } from '@commitlog/runtime';
import {
  type Bucket,
  type ByteRange,
  type ListOptions,
  type Page,
  type PutOptions,
  type RequestOptions,
  urlOf,
} from './bucket.js';
import { BucketError, conflictError, missingError } from './errors.js';
import { pageSizeMax, requireContent, requireKey, requirePageSize, requireRange } from './limits.js';
import type { BucketComponents } from './retries.js';

export type BucketFault =
  /** No effect, and no answer. */
  | 'hang'
  /** Takes effect, and never answers. */
  | 'hang-after'
  /** Fails with `temporary`, without effect. */
  | 'fail-before'
  /** Like `fail-before`, but the error has `needsPatience`. */
  | 'throttle'
  /** Takes effect, and fails with `temporary`. */
  | 'fail-after'
  /** Fails with `temporary`, and takes effect later. */
  | 'late'
  /** Flips one bit of what a put stores, or of what a read returns. */
  | 'damage'
  /** A listing returns fewer objects, or an empty page. */
  | 'short-page'
  /** Fails with `settings`, without effect. */
  | 'deny';

export interface BucketRequest {
  readonly method: 'put' | 'get' | 'getRange' | 'list' | 'delete';
  /** For a listing, its prefix. */
  readonly key: string;
}

export interface SimulatedBucketSettings {
  /** Default: `s3://simulated`. */
  readonly url?: string | undefined;
  /** Duration of a request. It takes effect at a random moment within it. Default: 0, no timers. */
  readonly latencyMs?: number | undefined;
  /** Longest delay of the fault `late`. Default: one minute. */
  readonly lateMsMax?: number | undefined;
  /** Maximum number of objects in a page. Default: 1,000. */
  readonly pageSize?: number | undefined;
  /** Whether a put with `ifAbsent` replaces an object. */
  readonly ignoresConditions?: boolean | undefined;
  /** The `objects` of another instance, for a second client with its own faults and counts. */
  readonly objects?: Map<string, Buffer> | undefined;
}

type Effect<T> = (fault: BucketFault | undefined) => T;

export class SimulatedBucket implements Bucket {
  readonly url: string;
  /** Tests may read, damage and delete them. */
  readonly objects: Map<string, Buffer>;
  /** Number of requests, including those that failed. */
  readonly requests: Record<BucketRequest['method'], number> = { put: 0, get: 0, getRange: 0, list: 0, delete: 0 };
  /** Called at the start of each request. A fault that does not fit the method has no effect. */
  faultOf: (request: BucketRequest) => BucketFault | undefined = () => undefined;
  readonly #settings: SimulatedBucketSettings;
  readonly #clock: Clock;
  readonly #random: Random;

  constructor(settings: SimulatedBucketSettings, { clock, random }: BucketComponents) {
    this.url = settings.url ?? 's3://simulated';
    this.objects = settings.objects ?? new Map();
    this.#settings = settings;
    this.#clock = clock;
    this.#random = random;
  }

  async put(key: string, content: Uint8Array, { ifAbsent, signal }: PutOptions = {}): Promise<void> {
    requireContent(content);
    await this.#request({ method: 'put', key }, signal, (fault) => {
      if (ifAbsent && !this.#settings.ignoresConditions && this.objects.has(key)) throw conflictError(urlOf(this, key));
      this.objects.set(key, this.#transfer(content, fault));
    });
  }

  async get(key: string, { signal }: RequestOptions = {}): Promise<Buffer> {
    return await this.#request({ method: 'get', key }, signal, (fault) => this.#transfer(this.#stored(key), fault));
  }

  async getRange(key: string, range: ByteRange, { signal }: RequestOptions = {}): Promise<Buffer> {
    requireRange(range);
    return await this.#request({ method: 'getRange', key }, signal, (fault) =>
      this.#transfer(this.#stored(key).subarray(range.at, range.at + range.bytes), fault),
    );
  }

  async list({ prefix = '', startAfter = '', limit = pageSizeMax, token, signal }: ListOptions = {}): Promise<Page> {
    requirePageSize(limit);
    const after = token === undefined ? startAfter : (JSON.parse(token) as string);
    return await this.#request({ method: 'list', key: prefix }, signal, (fault) => {
      const keys = [...this.objects.keys()].filter((key) => key.startsWith(prefix) && compareKeys(key, after) > 0);
      keys.sort(compareKeys);
      const full = Math.min(keys.length, limit, this.#settings.pageSize ?? pageSizeMax);
      const page = keys.slice(0, fault === 'short-page' && full > 0 ? randomBelow(this.#random, full) : full);
      return {
        objects: page.map((key) => ({ key, bytes: this.#stored(key).length })),
        token: page.length < keys.length ? JSON.stringify(page.at(-1) ?? after) : undefined,
      };
    });
  }

  async delete(key: string, { signal }: RequestOptions = {}): Promise<void> {
    await this.#request({ method: 'delete', key }, signal, () => this.objects.delete(key));
  }

  async #request<T>(request: BucketRequest, signal: AbortSignal | undefined, effect: Effect<T>): Promise<T> {
    if (request.method !== 'list') requireKey(request.key);
    signal?.throwIfAborted();
    this.requests[request.method] += 1;
    // As on a network, an abort does not stop a request that was sent.
    return await untilAborted(this.#travel(request, effect), signal);
  }

  async #travel<T>(request: BucketRequest, effect: Effect<T>): Promise<T> {
    const fault = this.faultOf(request);
    const { latencyMs = 0 } = this.#settings;
    if (latencyMs === 0) return await this.#serve(request, fault, effect);
    const outboundMs = randomBelow(this.#random, Math.ceil(latencyMs));
    await sleep(outboundMs, this.#clock);
    try {
      return await this.#serve(request, fault, effect);
    } finally {
      await sleep(latencyMs - outboundMs, this.#clock);
    }
  }

  async #serve<T>({ key }: BucketRequest, fault: BucketFault | undefined, effect: Effect<T>): Promise<T> {
    if (fault === undefined || fault === 'damage' || fault === 'short-page') return effect(fault);
    const applyUnanswered = (): void => {
      try {
        effect(fault);
      } catch {
        // A refusal is lost like any other answer.
      }
    };
    const { lateMsMax = 60_000 } = this.#settings;
    if (fault === 'late') this.#clock.after(1 + randomBelow(this.#random, lateMsMax), applyUnanswered);
    if (fault === 'fail-after' || fault === 'hang-after') applyUnanswered();
    if (fault === 'hang' || fault === 'hang-after') await new Promise(() => {});
    const code = fault === 'deny' ? 'settings' : 'temporary';
    throw new BucketError(code, urlOf(this, key), `simulated fault "${fault}"`, {
      needsPatience: fault === 'throttle',
    });
  }

  #stored(key: string): Buffer {
    const content = this.objects.get(key);
    if (content === undefined) throw missingError(urlOf(this, key));
    return content;
  }

  #transfer(content: Uint8Array, fault: BucketFault | undefined): Buffer {
    const copy = Buffer.from(content);
    if (fault === 'damage' && copy.length > 0) {
      copy[randomBelow(this.#random, copy.length)]! ^= 1 << randomBelow(this.#random, 8);
    }
    return copy;
  }
}

/** S3 sorts keys by their bytes in UTF-8. */
function compareKeys(one: string, other: string): number {
  return Buffer.compare(Buffer.from(one), Buffer.from(other));
}
