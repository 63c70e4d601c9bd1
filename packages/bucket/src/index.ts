/**
 * Record batches in a bucket. This module is pure. The stores are in `@commitlog/bucket/s3` and
 * `@commitlog/bucket/simulated`.
 *
 * @packageDocumentation
 */
export { type AccessOptions, checkAccess, hasConditionalPut, probePrefix, putAndCompare } from './access.js';
export { type BucketAddress, isBucketAddress, parseAddress } from './address.js';
export {
  type Bucket,
  type ByteRange,
  type ListedObject,
  type ListOptions,
  listAll,
  type Page,
  type PutOptions,
  type RequestOptions,
  urlOf,
} from './bucket.js';
export { BucketError, type BucketErrorCode, damagedError, isBucketError } from './errors.js';
export { contentBytesMax, objectBytesMax } from './limits.js';
export { type Block, checksumOf, type StoredObject } from './objects/object-index.js';
export { ObjectReader, type ReadOptions } from './objects/object-reader.js';
export { type FinishedObject, ObjectWriter, uploadObject } from './objects/object-writer.js';
export { ObjectScan, type ScanOptions } from './objects/scan.js';
export { type BucketComponents, type Patience, patienceOf, type RetrySettings, withRetries } from './retries.js';
