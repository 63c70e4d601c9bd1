/**
 * A bucket on AWS, or on a server that is compatible with S3.
 *
 * @packageDocumentation
 */
export { S3Bucket } from './s3-bucket.js';
export type { Credentials, S3Components, S3Settings } from './settings.js';
