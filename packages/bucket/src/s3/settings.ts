import { isIP } from 'node:net';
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
  /** Where a request to an `endpoint` names the bucket. Default: in the `path`. */
  readonly addressing?: 'path' | 'host' | undefined;
  /** The encryption that each upload asks for. Default: none, so the bucket's own applies. */
  readonly encryption?: 'AES256' | 'aws:kms' | undefined;
  /** The id, alias or ARN of the key for `aws:kms`. Default: the server chooses it. */
  readonly kmsKey?: string | undefined;
  /** How an upload is checked: by a `download` (the default), or by the server's `checksum`. */
  readonly uploadCheck?: 'download' | 'checksum' | undefined;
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
  const target = { ...address, endpoint, region };
  const problem = problemOfAddressing(settings, target) ?? problemOfKmsKey(settings);
  if (problem !== undefined) throw new BucketError('settings', address.url, problem);
  return target;
}

/** In these cases, AWS's library would put the bucket into the path without a word. */
function problemOfAddressing({ addressing }: S3Settings, { endpoint, bucket }: Target): string | undefined {
  if (addressing !== 'host' || endpoint === undefined) return undefined;
  const { hostname, protocol } = new URL(endpoint);
  if (isIP(hostname) !== 0 || hostname.startsWith('[')) {
    return '--s3-addressing host needs an endpoint with a host name, but found an IP address';
  }
  const label = protocol === 'https:' ? /^[a-z\d-]{3,63}$/ : /^[a-z\d.-]{3,63}$/;
  if (label.test(bucket)) return undefined;
  return '--s3-addressing host needs a bucket name of lowercase letters, digits and hyphens';
}

function problemOfKmsKey({ kmsKey, encryption }: S3Settings): string | undefined {
  if (kmsKey === undefined) return undefined;
  if (encryption !== 'aws:kms') return '--s3-kms-key needs --s3-encryption aws:kms';
  return /^[!-~]{1,2048}$/.test(kmsKey) ? undefined : 'expected the id, alias or ARN of a key for --s3-kms-key';
}

export function isRegion(text: string): boolean {
  return /^[a-z\d]([a-z\d-]{0,30}[a-z\d])?$/i.test(text);
}
