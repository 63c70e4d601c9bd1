import { BucketError } from '@commitlog/bucket';
import { CommandError } from '../errors.js';

/** Turns the failure of a bucket into an expected error. Other errors stay as they are. */
export function commandError(error: unknown, code: CommandError['code']): unknown {
  return error instanceof BucketError
    ? new CommandError(code, error.message, { path: error.url, cause: error })
    : error;
}
