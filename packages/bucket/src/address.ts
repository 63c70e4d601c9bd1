import { Buffer } from 'node:buffer';
import { BucketError } from './errors.js';
import { isKey, keyBytesMax } from './limits.js';

export interface BucketAddress {
  readonly bucket: string;
  /** Empty, or with a final slash, so that `a` does not include the objects of `ab`. */
  readonly prefix: string;
  /** The address without a final slash. */
  readonly url: string;
}

/**
 * Whether a user means a bucket, and not a directory. That includes mistakes such as `s3:/acme` and
 * `gs://acme`, so that {@link parseAddress} explains them.
 */
export function isBucketAddress(text: string): boolean {
  return /^(s3:|[a-z][a-z\d+]+:\/\/)/i.test(text);
}

/**
 * Parses `s3://bucket` or `s3://bucket/prefix`. As in AWS's tools, `%` has no special meaning.
 *
 * @throws BucketError `settings`
 */
export function parseAddress(text: string): BucketAddress {
  if (/[@?]/.test(text)) {
    // The text may contain a secret, so the error does not repeat it.
    const problem = 'expected an address without "@" and "?": credentials, endpoint and region are separate settings';
    throw new BucketError('settings', 's3://...', problem);
  }
  const invalid = (problem: string): BucketError => new BucketError('settings', text, problem);
  const [, bucket, path = ''] = /^s3:\/\/([^/]*)(?:\/(.+?))?\/?$/is.exec(text) ?? [];
  if (bucket === undefined || bucket.includes(':')) {
    throw invalid('expected s3://BUCKET or s3://BUCKET/PREFIX. For a server other than AWS, also set the endpoint');
  }
  if (!/^[a-z\d][a-z\d._-]{1,61}[a-z\d]$/.test(bucket)) {
    throw invalid(`expected a bucket name of 3 to 63 lowercase letters, digits, dots and hyphens, found "${bucket}"`);
  }
  if (/--xa?-s3$/.test(bucket)) {
    throw invalid('a directory bucket does not sort its listings: use a general purpose bucket');
  }
  if (path === '') return { bucket, prefix: '', url: `s3://${bucket}` };
  if (!isKey(path) || Buffer.byteLength(path) === keyBytesMax) {
    throw invalid(
      `expected a prefix of under ${keyBytesMax} bytes, without backslashes, control characters, and parts that are empty, "." or ".."`,
    );
  }
  return { bucket, prefix: `${path}/`, url: `s3://${bucket}/${path}` };
}
