import { setMaxListeners } from 'node:events';
import {
  type Bucket,
  BucketError,
  isBucketError,
  patienceOf,
  type RetrySettings,
  withRetries,
} from '@commitlog/bucket';
import { type Clock, type Logger, type Random, untilAborted } from '@commitlog/runtime';
import { closed, ReplicatedLogError } from '../errors.js';
import { BucketWaits } from './bucket-waits.js';
import { nextOffsetInKey } from './object-format.js';

export interface ArchiveBucketComponents {
  /** Rejects while the node has no bucket, or does not know that it is the right one. */
  readonly bucket: () => Promise<Bucket>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger?: Pick<Logger, 'error'> | undefined;
}

/** Since the node's start. */
export interface ArchiveCounts {
  uploadedBytes: number;
  /** Size of the batches that were downloaded for readers. */
  readBytes: number;
  deletedObjects: number;
  /** Number of requests that have failed, also if their retry has succeeded. */
  failures: number;
}

/** What the node's recent requests have shown. */
export interface ArchiveProblems {
  readonly unreachable?: string;
  /** The addresses of up to 8 objects that are missing or damaged. */
  readonly damaged: readonly string[];
}

type ReadRequest<T> = (bucket: Bucket, signal: AbortSignal) => Promise<T>;

interface Finding {
  readonly text: string;
  readonly atMs: number;
}

interface Damage extends Finding {
  /** Reads the part again, and notes the result. */
  readonly retry: () => Promise<unknown>;
}

/** Reads and writes fail separately: for example, credentials may allow only reads. */
interface Lane {
  readonly retries: RetrySettings;
  opened?: { readonly given: Bucket; readonly retrying: Bucket };
  failure?: Finding | undefined;
}

/** After an outage has shown, reads fail for this time without a request. */
const pauseMs = 1000;
const slowFailureMs = 5000;
/** A finding that no request repeats is forgotten, because its cause may be gone. */
const findingMs = { failure: 2 * 60_000, damage: 60 * 60_000 } as const;
const damagedMax = 8;
/** Damage that no reader has met for this time is checked again. */
const recheckMs = 60_000;

/** Makes a node's requests to the bucket, converts their errors, and notes them for the status. */
export class ArchiveBucket {
  readonly counts: ArchiveCounts = { uploadedBytes: 0, readBytes: 0, deletedObjects: 0, failures: 0 };
  readonly #with: ArchiveBucketComponents;
  readonly #stopped = new AbortController();
  readonly #reads: Lane;
  readonly #writes: Lane;
  readonly #waits: BucketWaits;
  /** The addresses of objects, by their damaged parts. */
  readonly #damaged: Map<string, Damage> = new Map();
  /** With a key, it concerns only that object. */
  #outage: (Finding & { readonly key: string | undefined }) | undefined;

  constructor({ requestMs }: Pick<RetrySettings, 'requestMs'>, components: ArchiveBucketComponents) {
    this.#with = components;
    this.#waits = new BucketWaits(components.clock);
    // A reader has its own retries, and other replicas to ask.
    this.#reads = this.#newLane({ requestMs, attempts: 2, onBytes: () => this.#waits.noteBytes() });
    this.#writes = this.#newLane({ requestMs, attempts: 5 });
    setMaxListeners(0, this.#stopped.signal);
  }

  get problems(): ArchiveProblems {
    const failure = [this.#writes.failure, this.#reads.failure].find((each) => this.#isRecent(each, findingMs.failure));
    const found = [...this.#damaged.values()].filter((each) => this.#isRecent(each, findingMs.damage));
    const damaged = [...new Set(found.map(({ text }) => text))];
    return failure === undefined ? { damaged } : { unreachable: failure.text, damaged };
  }

  /** Only `stop` aborts the request, because readers share it. */
  read<T>(key: string, request: ReadRequest<T>): Promise<T> {
    return this.#waits.track(key, () => this.#read(key, request));
  }

  /** Waits for the result of a `read`, but only until the bucket counts as silent or too slow. */
  waitFor<T>(key: string, result: Promise<T>): Promise<T> {
    return this.#waits.limit(key, result, (problem) => {
      const { url = 'the bucket' } = this.#reads.opened?.given ?? {};
      this.#reads.failure = this.#finding(`${url}: ${problem}`);
      return unavailable(this.#reads.failure.text);
    });
  }

  async #read<T>(key: string, request: ReadRequest<T>): Promise<T> {
    const { signal } = this.#stopped;
    const isPaused = this.#isRecent(this.#outage, pauseMs) && (this.#outage!.key ?? key) === key;
    if (isPaused) throw unavailable(this.#outage!.text);
    const bucket = await this.#open(this.#reads, signal);
    const beganMs = this.#with.clock.monotonicMs();
    try {
      const result = await request(bucket, signal).catch((error: unknown) => {
        if (!isBucketError(error, 'damaged')) throw error;
        // The bytes may have changed on their way.
        this.counts.failures += 1;
        return request(bucket, signal);
      });
      this.#reads.failure = undefined;
      return result;
    } catch (error) {
      if (!(error instanceof BucketError)) throw error;
      if (error.code === 'temporary') this.#pauseAfter(error, key, beganMs);
      if (error.code !== 'missing' && error.code !== 'damaged') throw this.#failed(this.#reads, error);
      this.counts.failures += 1;
      throw damagedObject(key, error);
    }
  }

  /** A wrong read-back is not damage of the archive: the records are still on the disks. */
  async write<T>(request: (bucket: Bucket) => Promise<T>, signal: AbortSignal): Promise<T> {
    const bucket = await this.#open(this.#writes, signal);
    try {
      const result = await request(bucket);
      this.#writes.failure = undefined;
      return result;
    } catch (error) {
      throw error instanceof BucketError ? this.#failed(this.#writes, error) : error;
    }
  }

  /** Notes a part of an object that a reader needs, if `read` has found it missing or damaged. */
  noteDamage(part: string, error: unknown, retry: Damage['retry']): void {
    const cause = isDamage(error) ? error.cause : undefined;
    if (cause === undefined) return;
    // Stuck readers retry many times a second, so a full list must not turn over.
    for (const [each, found] of this.#damaged) if (!this.#isRecent(found, findingMs.damage)) this.#damaged.delete(each);
    if (!this.#damaged.has(part)) {
      if (this.#damaged.size === damagedMax) return;
      this.#with.logger?.error({ error: cause, object: cause.url }, 'an archived object is missing or damaged');
    }
    this.#damaged.set(part, { ...this.#finding(cause.url), retry });
  }

  noteIntact(part: string): void {
    this.#damaged.delete(part);
  }

  /** For the objects between two keys. The name of a part begins with its key. */
  forgetDamage(after: string, before: string): void {
    for (const part of this.#damaged.keys()) if (part > after && part < before) this.#damaged.delete(part);
  }

  /** An operator may have put an object back, and its readers may have moved to other nodes. */
  recheckDamage(prefix: string): void {
    for (const [part, damage] of this.#damaged) {
      // The status has the error.
      if (part.startsWith(prefix) && !this.#isRecent(damage, recheckMs)) damage.retry().catch(() => {});
    }
  }

  stop(): void {
    this.#stopped.abort(closed());
  }

  /**
   * A server may fail at once for one object, whose reader then retries without end. So only a slow
   * failure pauses all reads, which empties the queue that has grown meanwhile.
   */
  #pauseAfter({ message }: BucketError, key: string, beganMs: number): void {
    const finding = this.#finding(message);
    this.#outage = { ...finding, key: finding.atMs - beganMs < slowFailureMs ? key : undefined };
  }

  #newLane(settings: RetrySettings): Lane {
    const onRetry = (): void => {
      this.counts.failures += 1;
    };
    const onStall = (waitedMs: number): void => {
      lane.failure = this.#finding(`${lane.opened!.given.url}: no answer for ${Math.round(waitedMs / 1000)} s`);
    };
    const lane: Lane = { retries: { ...settings, onRetry, onStall } };
    return lane;
  }

  async #open(lane: Lane, signal: AbortSignal): Promise<Bucket> {
    const given = await untilAborted(this.#with.bucket(), signal).catch((error: unknown) => {
      signal.throwIfAborted();
      throw this.#failed(lane, error as Error);
    });
    if (lane.opened?.given !== given) {
      // A restore brings a bucket that waits for the end of throttling.
      const retries = { ...lane.retries, patience: patienceOf(given) };
      lane.opened = { given, retrying: withRetries(given, retries, this.#with) };
    }
    return lane.opened.retrying;
  }

  #failed(lane: Lane, { message }: Error): ReplicatedLogError {
    this.counts.failures += 1;
    lane.failure = this.#finding(message);
    return unavailable(message);
  }

  #finding(text: string): Finding {
    return { text, atMs: this.#with.clock.monotonicMs() };
  }

  #isRecent(finding: Finding | undefined, ageMsMax: number): boolean {
    return finding !== undefined && this.#with.clock.monotonicMs() - finding.atMs < ageMsMax;
  }
}

/** Whether `read` has found an object missing or damaged. */
export function isDamage(error: unknown): error is ReplicatedLogError & { readonly cause: BucketError } {
  return error instanceof ReplicatedLogError && isBucketError(error.cause, 'missing', 'damaged');
}

function damagedObject(key: string, cause: BucketError): ReplicatedLogError {
  const continueAt = nextOffsetInKey(key);
  // Only a listing has no offset. Without an object, the whole bucket is the problem.
  if (continueAt === undefined) return unavailable(cause.message);
  const message = `archived records cannot be read: ${cause.message}. Put a copy of the object back, or trim the log before offset ${continueAt}`;
  return new ReplicatedLogError('damaged', message, { cause, continueAt });
}

/** Never `out-of-range`, after which consumers would skip the records. */
function unavailable(problem: string): ReplicatedLogError {
  return new ReplicatedLogError('unconfirmed', `the archive is unavailable: ${problem}`, { isOfBucket: true });
}
