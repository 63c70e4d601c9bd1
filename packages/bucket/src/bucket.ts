import type { Buffer } from 'node:buffer';

export interface RequestOptions {
  /** Rejects the call with the signal's reason. An aborted write may still take effect. */
  readonly signal?: AbortSignal | undefined;
  /** A read of an object calls it whenever a part of the content arrives, if it can tell. */
  readonly onBytes?: (() => void) | undefined;
}

export interface PutOptions extends RequestOptions {
  /** Fail with `conflict` if the object exists. Some servers ignore it: see `hasConditionalPut`. */
  readonly ifAbsent?: boolean | undefined;
}

export interface ByteRange {
  /** Position of the first byte, from 0. */
  readonly at: number;
  /** At least 1. */
  readonly bytes: number;
}

export interface ListOptions extends RequestOptions {
  /** Only keys that begin with this text. */
  readonly prefix?: string | undefined;
  /** Only keys after this one, which need not exist. */
  readonly startAfter?: string | undefined;
  /** Maximum number of objects in a page: 1 to 1,000, the default. */
  readonly limit?: number | undefined;
  /** The token of the previous page. The other options must stay the same. */
  readonly token?: string | undefined;
}

export interface ListedObject {
  readonly key: string;
  readonly bytes: number;
}

export interface Page {
  /** Sorted by key. A short or empty page need not be the last. */
  readonly objects: readonly ListedObject[];
  /** `undefined` on the last page. */
  readonly token: string | undefined;
}

/**
 * The objects below one address. A key is a relative path of up to 512 bytes. Calls reject with a
 * `BucketError`, or with a `RangeError` for an invalid argument. The caller owns returned buffers.
 */
export interface Bucket {
  /** Such as `s3://acme/cluster`, without a final slash. */
  readonly url: string;
  /** Whether a `put` succeeds only if the server has checked the content against a checksum. */
  readonly verifiesUploads?: boolean | undefined;

  /** Stores the whole object or nothing. `content` has up to 256 MiB, and must not change. */
  put(key: string, content: Uint8Array, options?: PutOptions): Promise<void>;

  get(key: string, options?: RequestOptions): Promise<Buffer>;

  /** Returns fewer bytes, or an empty buffer, if the object ends before the range does. */
  getRange(key: string, range: ByteRange, options?: RequestOptions): Promise<Buffer>;

  list(options?: ListOptions): Promise<Page>;

  /** Succeeds also if the object does not exist. */
  delete(key: string, options?: RequestOptions): Promise<void>;
}

/** Iterates over the objects of all pages. It requests a page when the last one is used up. */
export async function* listAll(bucket: Bucket, options: ListOptions = {}): AsyncGenerator<ListedObject, void> {
  let { token } = options;
  do {
    const page = await bucket.list({ ...options, token });
    yield* page.objects;
    token = page.token;
  } while (token !== undefined);
}

/** The address of an object, or that of the bucket for an empty key. */
export function urlOf({ url }: Pick<Bucket, 'url'>, key: string): string {
  return key === '' ? url : `${url}/${key}`;
}
