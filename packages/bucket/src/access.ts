import { Buffer } from 'node:buffer';
import type { Random } from '@commitlog/runtime';
import { type Bucket, type RequestOptions, urlOf } from './bucket.js';
import { damagedError, isBucketError } from './errors.js';
import { isKey } from './limits.js';
import { type BucketComponents, withRetries } from './retries.js';

/** The keys of temporary objects begin with this. A killed check can leave one behind. */
export const probePrefix = 'probe-';

export interface AccessOptions extends RequestOptions {
  /** `read` lists and reads. `write` lists, and then stores, reads and deletes a small object. */
  readonly access: 'read' | 'write';
}

/**
 * Finds wrong settings before any work begins. Each request gets two attempts of 4 s, instead of
 * the bucket's own retries.
 *
 * @throws BucketError `settings`, or `temporary` if the endpoint does not answer
 */
export async function checkAccess(
  bucket: Bucket,
  { access, signal }: AccessOptions,
  components: BucketComponents,
): Promise<void> {
  const quick = withRetries(bucket, { attempts: 2, requestMs: 4000, bytesPerSecondMin: Infinity }, components);
  // This comes first, because some servers create a missing bucket at the first write.
  const { objects } = await quick.list({ limit: 10, signal });
  if (access === 'write') {
    await withProbeKey(quick, { signal }, components.random, async (key) => {
      await putAndCompare(quick, key, Buffer.from(key), { signal });
    });
    return;
  }
  const object = objects.find(({ key }) => isKey(key));
  if (object === undefined) return;
  await quick.getRange(object.key, { at: 0, bytes: 1 }, { signal }).catch((error: unknown) => {
    // Another process may have deleted it since the listing.
    if (!isBucketError(error, 'missing')) throw error;
  });
}

/**
 * Whether the server obeys `ifAbsent`. It cannot tell whether the server also does so in a race.
 *
 * @throws BucketError if a request fails for another reason
 */
export async function hasConditionalPut(
  bucket: Bucket,
  { signal }: RequestOptions,
  { random }: Pick<BucketComponents, 'random'>,
): Promise<boolean> {
  return await withProbeKey(bucket, { signal }, random, async (key) => {
    await bucket.put(key, Buffer.from('first'), { signal });
    try {
      await bucket.put(key, Buffer.from('second'), { ifAbsent: true, signal });
      return false;
    } catch (error) {
      if (!isBucketError(error, 'conflict', 'unsupported')) throw error;
      return error.code === 'conflict';
    }
  });
}

/** @throws BucketError `damaged` or `missing` if the server does not return what it has accepted */
export async function putAndCompare(
  bucket: Bucket,
  key: string,
  content: Buffer,
  options: RequestOptions,
): Promise<void> {
  await bucket.put(key, content, options);
  // One more byte shows whether the stored object is too long.
  const stored = await bucket.getRange(key, { at: 0, bytes: content.length + 1 }, options);
  if (!stored.equals(content)) throw damagedError(urlOf(bucket, key), 'it differs from what was just uploaded');
}

async function withProbeKey<T>(
  bucket: Bucket,
  options: RequestOptions,
  random: Random,
  probe: (key: string) => Promise<T>,
): Promise<T> {
  const key = probePrefix + Buffer.from(random.bytes(12)).toString('hex');
  const result = await probe(key).catch(async (error: unknown) => {
    // The first error names the cause, so a failure to clean up must not replace it.
    await bucket.delete(key, options).catch(() => {});
    throw error;
  });
  await bucket.delete(key, options);
  return result;
}
