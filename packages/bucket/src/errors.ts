export type BucketErrorCode =
  /** The server says that the object does not exist. */
  | 'missing'
  /** The bytes are not those of the expected object. */
  | 'damaged'
  /** A put with `ifAbsent` found an object. */
  | 'conflict'
  /** A retry may succeed. A write may have taken effect, or may still do so. */
  | 'temporary'
  /** The address, credentials, permissions, region, endpoint, clock or storage class is wrong. */
  | 'settings'
  /** The server lacks a feature, or the object has a newer format. */
  | 'unsupported';

/** A failure of a bucket or of one of its objects. It contains no credentials. */
export class BucketError extends Error {
  readonly code: BucketErrorCode;
  /** The object or bucket, such as `s3://acme/cluster/lists/7.json`. The message begins with it. */
  readonly url: string;
  /** Set if a `temporary` failure may last for minutes: throttling, or an expired token. */
  readonly needsPatience?: true;

  constructor(
    code: BucketErrorCode,
    url: string,
    problem: string,
    { needsPatience = false }: { readonly needsPatience?: boolean } = {},
  ) {
    super(`${url}: ${problem}`);
    this.name = 'BucketError';
    this.code = code;
    this.url = url;
    if (needsPatience) this.needsPatience = true;
  }
}

/** Whether this is a {@link BucketError} with one of these codes. */
export function isBucketError(error: unknown, ...codes: [BucketErrorCode, ...BucketErrorCode[]]): error is BucketError {
  return error instanceof BucketError && codes.includes(error.code);
}

export function missingError(url: string): BucketError {
  return new BucketError('missing', url, 'the object does not exist');
}

export function conflictError(url: string): BucketError {
  return new BucketError('conflict', url, 'the object exists already');
}

export function damagedError(url: string, problem: string): BucketError {
  return new BucketError('damaged', url, `the object is damaged or was replaced: ${problem}`);
}
