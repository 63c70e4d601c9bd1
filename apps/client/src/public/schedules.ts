import type { RecordHeaderView } from '@commitlog/record';
import type { Duration } from './duration.js';
import type { RecordOptions } from './record.js';

/** The entry of a schedule, and when it is due. It needs one of `after`, `at` and `cron`. */
export interface ScheduleTiming {
  /**
   * Names the entry in its log: 1 to 256 bytes of UTF-8. A pending entry with this id is replaced.
   * Default: a random one. A cron needs an id.
   */
  readonly id?: string | undefined;
  /** Counts from now, by this machine's clock. */
  readonly after?: Duration | undefined;
  /** Text needs a zone, as in `2030-01-31T09:00+01:00`. A time in the past delivers at once. */
  readonly at?: Date | string | undefined;
  /**
   * Repeats the record, as in `0 3 * * *`. With six fields, the first is the second. Setting the
   * same expression and zone again changes the value, and keeps the next tick. Needs `admin`.
   */
  readonly cron?: string | undefined;
  /** Only with `cron`, as in `Europe/Oslo`. Default: UTC. */
  readonly timeZone?: string | undefined;
}

export interface ScheduleOptions extends ScheduleTiming, Pick<RecordOptions, 'headers'> {
  /** The key of the delivered record, which selects its partition. Default: the id. */
  readonly key?: Uint8Array | string | undefined;
  /** Cancels the call, not the entry. */
  readonly signal?: AbortSignal | undefined;
}

/** In a transaction: a record that is scheduled instead of appended. */
export interface ScheduledRecord<T> extends Pick<ScheduleOptions, 'key' | 'headers'> {
  readonly value: T;
  readonly schedule: ScheduleTiming;
}

/** In a transaction: removes the pending entry with this id. */
export interface Cancellation {
  readonly cancel: string;
}

/** A pending entry. */
export interface ScheduleEntry<T> {
  readonly id: string;
  /** For a cron, its next tick. */
  readonly due: Date;
  readonly value: T;
  readonly key: Buffer;
  readonly headers: readonly RecordHeaderView[];
  readonly cron?: string;
  /** Only with `cron`. */
  readonly timeZone?: string;
  /** Only if the entry is due, and the log does not take it: the reason. */
  readonly problem?: string;
}

export interface SchedulesOptions {
  /** Only the entry with this id. */
  readonly id?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}
