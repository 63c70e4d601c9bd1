import { Buffer } from 'node:buffer';
import type { Random } from '@commitlog/runtime';
import { type Bucket, type RequestOptions, urlOf } from './bucket.js';
import { damagedError, isBucketError } from './errors.js';
import { isKey } from './limits.js';
import { type BucketComponents, patienceOf, withRetries } from './retries.js';

/** The keys of the checks' objects begin with this. */
export const probePrefix = 'probe-';

export interface AccessOptions extends RequestOptions {
  /** `read` lists and reads. `write` lists, and then stores, reads and deletes a small object. */
  readonly access: 'read' | 'write';
}

/**
 * Finds wrong settings before any work begins. Each request gets two attempts of 4 s, instead of
 * the bucket's own retries. Only its `patience` applies, because throttling is no wrong setting.
 *
 * @throws BucketError `settings`, or `temporary` if the endpoint does not answer
 */
export async function checkAccess(
  bucket: Bucket,
  { access, signal }: AccessOptions,
  components: BucketComponents,
): Promise<void> {
  const settings = { attempts: 2, requestMs: 4000, bytesPerSecondMin: Infinity, patience: patienceOf(bucket) };
  const quick = withRetries(bucket, settings, components);
  // This comes first, because some servers create a missing bucket at the first write.
  const { objects } = await quick.list({ limit: 10, signal });
  if (access === 'write') {
    await checkWrites(quick, { signal }, components.random);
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
 * All callers share one small object. It stays, because its deletion would mislead another caller.
 *
 * @throws BucketError if a request fails for another reason
 */
export async function hasConditionalPut(bucket: Bucket, { signal }: RequestOptions): Promise<boolean> {
  const key = `${probePrefix}condition`;
  try {
    // They differ, because a retry that finds its own content succeeds.
    for (const content of ['first', 'second']) await bucket.put(key, Buffer.from(content), { ifAbsent: true, signal });
  } catch (error) {
    if (!isBucketError(error, 'conflict', 'unsupported')) throw error;
    return error.code === 'conflict';
  }
  await bucket.delete(key, { signal });
  return false;
}

/**
 * Stores an object, and reads it back unless the bucket `verifiesUploads`.
 *
 * @throws BucketError `damaged` or `missing` if the server does not return what it has accepted
 */
export async function putAndCompare(
  bucket: Bucket,
  key: string,
  content: Buffer,
  options: RequestOptions,
): Promise<void> {
  await bucket.put(key, content, options);
  if (!bucket.verifiesUploads) await compare(bucket, key, content, options);
}

async function compare(bucket: Bucket, key: string, content: Buffer, options: RequestOptions): Promise<void> {
  // One more byte shows whether the stored object is too long.
  const stored = await bucket.getRange(key, { at: 0, bytes: content.length + 1 }, options);
  if (!stored.equals(content)) throw damagedError(urlOf(bucket, key), 'it differs from what was just uploaded');
}

async function checkWrites(bucket: Bucket, options: RequestOptions, random: Random): Promise<void> {
  const key = probePrefix + Buffer.from(random.bytes(12)).toString('hex');
  try {
    await bucket.put(key, Buffer.from(key), options);
    await compare(bucket, key, Buffer.from(key), options);
  } catch (error) {
    // The first error names the cause, so a failure to clean up must not replace it.
    await bucket.delete(key, options).catch(() => {});
    throw error;
  }
  await bucket.delete(key, options);
}
