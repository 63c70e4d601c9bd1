import { parseQuantity, timeUnits } from '@commitlog/runtime';
import { type Command, InvalidArgumentError } from 'commander';
import { duration, limit, withClearUnit } from '../kinds.js';
import { timeOf } from '../time.js';

export interface PointOptions {
  /** Returns the time of `--at`, in ms since 1970. */
  readonly at?: (nowMs: number) => number;
  readonly allRecords?: boolean;
  readonly retention?: number;
  readonly allowExpiry?: boolean;
}

/** Adds the flags that choose a restore point, its records, and how long these stay. */
export function withPointOptions(command: Command): Command {
  return command
    .option(
      '--at <time>',
      'use the last restore point up to this time, such as 2027-01-04T14:00Z, or 2h for two hours ago; see backup --list',
      pointTime,
    )
    .option('--all-records', 'also restore the records that a trim or retention had removed before that point')
    .option(
      '--retention <age>',
      'raise the maximum age of each restored log to at least this, such as 90d or unlimited',
      withClearUnit(timeUnits, limit(duration)),
    )
    .option('--allow-expiry', 'restore an old point although retention then removes some of its records');
}

function pointTime(text: string): NonNullable<PointOptions['at']> {
  const timeMs = timeOf(text);
  if (timeMs !== undefined) return () => timeMs;
  // A number without a unit may be meant as a year, or as seconds.
  const agoMs = /^\d.*[a-z]$/i.test(text) ? parseQuantity(text, timeUnits) : undefined;
  if (agoMs !== undefined && agoMs < 1e15) return (nowMs) => nowMs - agoMs;
  throw new InvalidArgumentError('Expected a time such as "2027-01-04 14:00", or an age such as "2h".');
}
