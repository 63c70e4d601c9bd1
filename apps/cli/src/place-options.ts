import { type BackupPlace, BucketPlace, DirectoryPlace } from '@commitlog/backup';
import { type Bucket, BucketError, isBucketAddress, withRetries } from '@commitlog/bucket';
import { type Command, Option } from 'commander';
import { CommandError } from './errors.js';
import type { Invocation } from './invocation.js';
import { nonEmpty } from './kinds.js';
import { whenAborted } from './pause.js';
import type { World } from './world.js';

export interface PlaceOptions {
  readonly s3Endpoint?: string;
  readonly s3Region?: string;
  readonly s3Credentials?: 'environment' | 'aws';
  readonly s3CredentialsFile?: string;
}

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
    .option('--s3-credentials-file <file>', 'read the keys from an AWS credentials file with one profile', nonEmpty);
}

/**
 * Refuses flags for a bucket if no argument is one. Otherwise, a user who forgets `s3://` would get
 * a backup on the local disk.
 *
 * @throws CommandError `usage`
 */
export function requireBucketForFlags(named: readonly string[], options: PlaceOptions): void {
  const flag = options.s3Endpoint ?? options.s3Region ?? options.s3Credentials ?? options.s3CredentialsFile;
  if (flag === undefined || named.some(isBucketAddress)) return;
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
  return new BucketPlace({ signal: interruptionOf(world) }, { bucket, clock: world.clock, random: world.random });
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
  const credentials = file === undefined ? options.s3Credentials : { file: pathOf(file) };
  let hasWarned = false;
  const onRetry = ({ message }: BucketError): void => {
    if (!hasWarned) world.err.write(`commitlog: warning: retrying ${message}\n`);
    hasWarned = true;
  };
  const onStall = (waitedMs: number): void => {
    world.err.write(`commitlog: warning: still waiting for ${url}: no request has finished in ${waitedMs / 1000} s\n`);
  };
  try {
    const bucket = await world.openBucket({ url, endpoint, region, credentials });
    return withRetries(bucket, { growsDeadlines: true, onRetry, onStall }, world);
  } catch (cause) {
    throw cause instanceof BucketError ? new CommandError('usage', cause.message, { cause }) : cause;
  }
}
