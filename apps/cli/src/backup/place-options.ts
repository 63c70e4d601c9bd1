import { type BackupPlace, BucketPlace, DirectoryPlace } from '@commitlog/backup';
import { type Bucket, BucketError, isBucketAddress, withRetries } from '@commitlog/bucket';
import { type Command, Option } from 'commander';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { nonEmpty } from '../kinds.js';
import { whenAborted } from '../pause.js';
import type { World } from '../world.js';

export interface PlaceOptions {
  readonly s3Endpoint?: string;
  readonly s3Region?: string;
  readonly s3Credentials?: 'environment' | 'aws';
  readonly s3CredentialsFile?: string;
  readonly s3Addressing?: 'path' | 'host';
  readonly s3Encryption?: 'AES256' | 'aws:kms';
  readonly s3KmsKey?: string;
  readonly s3UploadCheck?: 'download' | 'checksum';
  readonly s3ConditionalWrites?: 'on' | 'off';
}

/** Time for which a request waits for a server that throttles, or that has worked and now fails. */
const patienceMinutes = 15;
const warnEveryMs = 30_000;

/** Adds the flags for a backup in a bucket. */
export function withPlaceOptions(command: Command): Command {
  const sources =
    'source of the keys: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY (the default), or the whole chain of AWS, with profiles and roles';
  return command
    .option(
      '--s3-endpoint <url>',
      'server of the bucket (default: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or AWS)',
      nonEmpty,
    )
    .option(
      '--s3-region <name>',
      'region of the bucket (default: AWS_REGION, AWS_DEFAULT_REGION, or us-east-1)',
      nonEmpty,
    )
    .addOption(
      new Option('--s3-credentials <source>', sources).choices(['environment', 'aws']).conflicts('s3CredentialsFile'),
    )
    .option('--s3-credentials-file <file>', 'read the keys from an AWS credentials file with one profile', nonEmpty)
    .addOption(
      new Option('--s3-addressing <where>', 'where requests to an endpoint name the bucket (default: path)').choices([
        'path',
        'host',
      ]),
    )
    .addOption(
      new Option('--s3-encryption <kind>', 'server-side encryption that each upload asks for').choices([
        'AES256',
        'aws:kms',
      ]),
    )
    .option('--s3-kms-key <id>', 'id, alias or ARN of the key for --s3-encryption aws:kms', nonEmpty)
    .addOption(
      new Option(
        '--s3-upload-check <how>',
        "download each upload again (the default), or trust the server's test of its checksum",
      ).choices(['download', 'checksum']),
    )
    .addOption(
      new Option(
        '--s3-conditional-writes <state>',
        'off for a server that lacks or ignores If-None-Match (default: on)',
      ).choices(['on', 'off']),
    );
}

/**
 * Refuses flags for a bucket if no argument is one. Otherwise, a user who forgets `s3://` would get
 * a backup on the local disk.
 *
 * @throws CommandError `usage`
 */
export function requireBucketForFlags(named: readonly string[], options: PlaceOptions): void {
  const hasFlag = Object.entries(options).some(([name, value]) => name.startsWith('s3') && value !== undefined);
  if (!hasFlag || named.some(isBucketAddress)) return;
  throw new CommandError(
    'usage',
    `the --s3 flags need an address such as s3://BUCKET/PREFIX, but "${named[0]}" is a path`,
  );
}

/**
 * The directory or bucket that an argument names.
 *
 * @throws CommandError `usage` for an invalid address, endpoint or region
 */
export async function placeOf(named: string, options: PlaceOptions, invocation: Invocation): Promise<BackupPlace> {
  const { world, pathOf } = invocation;
  if (!isBucketAddress(named)) return new DirectoryPlace(pathOf(named), world);
  const bucket = await openBucket(named, options, invocation);
  const settings = { signal: interruptionOf(world), hasConditionalWrites: options.s3ConditionalWrites !== 'off' };
  return new BucketPlace(settings, { bucket, clock: world.clock, random: world.random });
}

/** An aborted request rejects with the reason of its signal, so that must be an expected error. */
export function interruptionOf(world: World): AbortSignal {
  const controller = new AbortController();
  void whenAborted(world.interruption()).then(() => controller.abort(new CommandError('interrupted', 'interrupted')));
  return controller.signal;
}

/** @throws CommandError `usage` for an invalid address, endpoint or region */
export async function openBucket(url: string, options: PlaceOptions, { world, pathOf }: Invocation): Promise<Bucket> {
  const { s3Endpoint: endpoint, s3Region: region, s3CredentialsFile: file } = options;
  const { s3Addressing: addressing, s3Encryption: encryption, s3KmsKey: kmsKey, s3UploadCheck: uploadCheck } = options;
  const credentials = file === undefined ? options.s3Credentials : { file: pathOf(file) };
  let hasWarned = false;
  const onRetry = ({ message }: BucketError): void => {
    if (!hasWarned) world.err.write(`commitlog: warning: retrying ${message}\n`);
    hasWarned = true;
  };
  const onStall = (waitedMs: number): void => {
    world.err.write(`commitlog: warning: still waiting for ${url}: no request has finished in ${waitedMs / 1000} s\n`);
  };
  let warnedAtMs = -Infinity;
  const onWait = ({ message }: BucketError): void => {
    if (world.clock.monotonicMs() - warnedAtMs < warnEveryMs) return;
    warnedAtMs = world.clock.monotonicMs();
    world.err.write(`commitlog: warning: waiting up to ${patienceMinutes} minutes for ${message}\n`);
  };
  const patience = { waitMs: patienceMinutes * 60_000, onWait };
  try {
    const bucket = await world.openBucket({
      url,
      endpoint,
      region,
      credentials,
      addressing,
      encryption,
      kmsKey,
      uploadCheck,
    });
    return withRetries(bucket, { growsDeadlines: true, patience, onRetry, onStall }, world);
  } catch (cause) {
    throw cause instanceof BucketError ? new CommandError('usage', cause.message, { cause }) : cause;
  }
}
