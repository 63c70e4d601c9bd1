import { BucketError, type BucketErrorCode, conflictError, missingError } from '../errors.js';
import { isRegion, type Target } from './settings.js';

/*
 * Translates the library's errors. Their messages and fields can have the access key, the session
 * token and the signature, so only codes and the region are passed on, and there is no `cause`.
 */

/** The fields of the library's errors that we use. */
export interface Failure {
  /** S3's error code. */
  readonly Code?: string;
  /** The server's text, which is only searched. */
  readonly message?: string;
  readonly Region?: string;
  /** The error code of Node.js. */
  readonly code?: string;
  readonly $response?: { readonly statusCode: number; readonly headers: Readonly<Record<string, string>> };
}

export interface FailedRequest {
  readonly url: string;
  /** The permission that it needs. */
  readonly action: 's3:PutObject' | 's3:GetObject' | 's3:ListBucket' | 's3:DeleteObject';
  /** Whether an earlier request has succeeded, so that the endpoint and the keys were right. */
  readonly hasWorked: boolean;
}

type Diagnosis = readonly [code: BucketErrorCode, problem: string];

const brokenUpload: Diagnosis = ['temporary', 'the upload did not arrive intact: check the network'];

const needsHost: Diagnosis = [
  'settings',
  "the server wants the bucket's name in the host: set --s3-addressing to host",
];

const diagnoses = new Map<string | undefined, Diagnosis>([
  ['NoSuchBucket', ['settings', 'the bucket does not exist: create it, or correct its name']],
  ['InvalidBucketName', ['settings', 'the server does not allow this bucket name: correct it']],
  [
    'InvalidAccessKeyId',
    ['settings', 'the server does not know the access key: check the credentials and the endpoint'],
  ],
  ['SignatureDoesNotMatch', ['settings', 'the secret key does not match the access key: check the credentials']],
  ['ExpiredToken', ['settings', 'the session token has expired: renew the credentials']],
  ['InvalidToken', ['settings', 'the session token is invalid: check the credentials']],
  ['RequestTimeTooSkewed', ['settings', "this machine's clock differs too much from the server's: synchronize them"]],
  [
    'InvalidObjectState',
    ['settings', "the object's storage class allows no reads: restore it, and check the lifecycle rules"],
  ],
  // Alibaba's OSS, Tencent's COS and Huawei's OBS.
  ['SecondLevelDomainForbidden', needsHost],
  ['PathStyleDomainForbidden', needsHost],
  ['VirtualHostDomainRequired', needsHost],
  ['RequestTimeout', brokenUpload],
  ['IncompleteBody', brokenUpload],
  ['BadDigest', brokenUpload],
]);

/** Keys that have worked and get one of these answers may be in the middle of a rotation. */
const refusedKeys = /^(InvalidAccessKeyId|SignatureDoesNotMatch|InvalidToken|ExpiredToken)$/;

export const notS3 = 'the answer is not that of an S3 server: check the endpoint and its port';

export function errorOf(failure: Failure, request: FailedRequest, target: Target): BucketError {
  const status = failure.$response?.statusCode;
  // Any other 404 may come from a proxy or a wrong endpoint.
  if (failure.Code === 'NoSuchKey' && request.action !== 's3:ListBucket') return missingError(request.url);
  if (status === 412) return conflictError(request.url);
  const [code, problem] =
    status === undefined || failure.code === 'ECONNRESET'
      ? diagnoseConnection(failure)
      : (diagnoses.get(failure.Code) ??
        diagnoseRegion(failure, target) ??
        diagnoseKms(status, failure) ??
        diagnoseStatus(status, failure, request));
  const name = /^[A-Za-z_.]{1,48}$/.exec(failure.Code ?? failure.code ?? '')?.[0];
  const details = [target.endpoint ?? `AWS ${target.region}`, status && `HTTP ${status}`, name].filter(Boolean);
  const needsPatience = isThrottled(failure, request) || (request.hasWorked && failure.Code === 'ExpiredToken');
  const isTemporary = needsPatience || (request.hasWorked && mayPass(failure));
  const message = `${problem} (${details.join(', ')})`;
  return new BucketError(isTemporary ? 'temporary' : code, request.url, message, { needsPatience });
}

/** An answer without S3's error code comes from a proxy, for example while the server restarts. */
function mayPass({ Code, $response }: Failure): boolean {
  return Code === undefined ? $response !== undefined : refusedKeys.test(Code);
}

function isThrottled({ Code, $response }: Failure, { hasWorked }: FailedRequest): boolean {
  if (Code === 'KMS.ThrottlingException') return true;
  // An answer without S3's error code may come from a wrong endpoint.
  return [429, 503].includes($response?.statusCode ?? 0) && (Code !== undefined || hasWorked);
}

function diagnoseConnection({ code = '' }: Failure): Diagnosis {
  if (/CERT|UNABLE_TO_VERIFY/.test(code)) {
    return ['settings', "cannot verify the server's certificate: check the endpoint, or set NODE_EXTRA_CA_CERTS"];
  }
  if (/^(EPROTO|ERR_SSL_WRONG_VERSION_NUMBER|HPE_INVALID_CONSTANT)$/.test(code)) {
    return ['settings', "the server uses another protocol: check the endpoint's port, and http:// or https://"];
  }
  if (code === 'ENOTFOUND') return ['temporary', "cannot resolve the server's name: check the endpoint and the region"];
  return ['temporary', 'the connection failed: check the endpoint, and that the server is running'];
}

function diagnoseRegion({ Code, Region, $response }: Failure, { region }: Target): Diagnosis | undefined {
  if (!/^(PermanentRedirect|AuthorizationHeaderMalformed|InvalidRegion|IllegalLocation)/.test(Code ?? ''))
    return undefined;
  const actual = $response?.headers['x-amz-bucket-region'] ?? Region ?? '';
  return isRegion(actual) && actual !== region
    ? ['settings', `the bucket is not in ${region}: set the region to ${actual}`]
    : ['settings', `the server refuses a request for ${region}: check the region and the access key`];
}

function diagnoseKms(status: number, { Code = '', message = '' }: Failure): Diagnosis | undefined {
  if (status >= 500 && status !== 501) return undefined;
  if (!/^KMS|^kms:/.test(Code) && !/\bkms:[A-Z]|\bKMS\b/.test(message)) return undefined;
  return [
    'settings',
    'cannot use the KMS key: check --s3-encryption and --s3-kms-key, and that the credentials allow kms:GenerateDataKey and kms:Decrypt',
  ];
}

function diagnoseStatus(status: number, { Code }: Failure, { action }: FailedRequest): Diagnosis {
  if (status === 501) return ['unsupported', 'the server does not implement this request'];
  // 409 means that another write to this key is in progress. That one may still fail.
  if (status >= 500 || [408, 409, 429].includes(status))
    return ['temporary', 'the server is failing or busy: try again later'];
  if (status === 401 || status === 403) {
    const policy = action === 's3:PutObject' ? ". If the bucket's policy demands encryption, set --s3-encryption" : '';
    return ['settings', `access denied: check that the credentials allow ${action}${policy}`];
  }
  return [
    'settings',
    Code === undefined ? notS3 : "the server refuses the request: check the endpoint and the bucket's settings",
  ];
}
