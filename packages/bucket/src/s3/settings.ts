import { type BucketAddress, parseAddress } from '../address.js';
import { BucketError } from '../errors.js';

export interface S3Settings {
  /** `s3://bucket` or `s3://bucket/prefix`. */
  readonly url: string;
  /** Default: `AWS_ENDPOINT_URL_S3`, `AWS_ENDPOINT_URL`, or AWS. */
  readonly endpoint?: string | undefined;
  /** Default: `AWS_REGION`, `AWS_DEFAULT_REGION`, or `us-east-1`. */
  readonly region?: string | undefined;
  /**
   * AWS's environment variables (the default), a file with the same names, or AWS's whole chain.
   * Only the chain can contact a metadata service.
   */
  readonly credentials?: 'environment' | { readonly file: string } | 'aws' | undefined;
}

export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export interface S3Components {
  /** Usually `process.env`. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Replaces AWS's chain, for tests. */
  readonly credentialChain?: (() => Promise<Credentials>) | undefined;
}

/** Where requests go. It has no secrets, so errors may quote it. */
export interface Target extends BucketAddress {
  readonly endpoint: string | undefined;
  readonly region: string;
}

/** @throws BucketError `settings`. It does not quote the endpoint, which may have a password */
export function targetOf(settings: S3Settings, { environment }: S3Components): Target {
  const address = parseAddress(settings.url);
  const endpoint = settings.endpoint || environment.AWS_ENDPOINT_URL_S3 || environment.AWS_ENDPOINT_URL || undefined;
  const region = settings.region || environment.AWS_REGION || environment.AWS_DEFAULT_REGION || 'us-east-1';
  if (endpoint !== undefined && !(/^https?:\/\/[^@?#\s]+$/.test(endpoint) && URL.canParse(endpoint))) {
    const problem = 'expected an endpoint like https://HOST or http://HOST:PORT, without a user, password or query';
    throw new BucketError('settings', address.url, problem);
  }
  if (!isRegion(region)) {
    throw new BucketError('settings', address.url, 'expected a region of letters, digits and hyphens, like eu-west-1');
  }
  return { ...address, endpoint, region };
}

export function isRegion(text: string): boolean {
  return /^[a-z\d]([a-z\d-]{0,30}[a-z\d])?$/i.test(text);
}
