import { Buffer } from 'node:buffer';
import { ApiError, type logsV1, requireLogName, scheduleNameOf } from '@commitlog/api';
import { contentTypeOf } from '@commitlog/catalog';
import {
  batchBytesMaxLargest,
  encodeBatch,
  nullHeader,
  type RecordInput,
  records,
  scheduleHeaders,
} from '@commitlog/record';
import { defaultContentType, isWithoutUnit, parseQuantity, type Random, timeUnits } from '@commitlog/runtime';
import { type Change, requireChange, scheduleLimits } from '@commitlog/schedules';
import type { Caller } from '../calls/call.js';
import { toApiError } from '../routing/errors.js';
import type { LogRouter } from '../routing/log-router.js';
import { type RepeatComponents, repeatUntilDeadline } from '../routing/repeat.js';
import type { Logs } from '../routing/routes.js';
import { requireTarget } from '../routing/schedule-targets.js';
import type { ScheduleLists } from '../schedules/schedule-lists.js';
import type { LogRequests } from './log-requests.js';

export interface ScheduleRequestsComponents extends RepeatComponents {
  readonly scheduleLists: Pick<ScheduleLists, 'page'>;
  readonly logs: Pick<Logs, 'catalog'>;
  readonly router: Pick<LogRouter, 'locate'>;
  readonly requests: Pick<LogRequests, 'append'>;
  readonly random: Random;
}

/** An entry as a user has written it. It needs one of `after`, `at` and `cron`. */
export interface WantedEntry {
  /** Default: a random one. A cron needs an id. */
  readonly id?: string | undefined;
  /** A duration with its unit. It counts from now, by this node's clock. */
  readonly after?: string | undefined;
  /** An ISO 8601 time with its zone. */
  readonly at?: string | undefined;
  readonly cron?: string | undefined;
  readonly timeZone?: string | undefined;
  readonly key?: Uint8Array | undefined;
  readonly value: Uint8Array;
}

/**
 * Schedules for clients that keep no state between requests, as those of HTTP do. This node repeats
 * a call after a fault. It lends a producer to each change, so that the change takes effect once.
 */
export class ScheduleRequests {
  readonly #with: ScheduleRequestsComponents;
  readonly #caller: Caller;

  constructor(caller: Caller, components: ScheduleRequestsComponents) {
    this.#caller = caller;
    this.#with = components;
  }

  /**
   * The type of the values that the caller may schedule in a log.
   *
   * @throws ApiError `PERMISSION_DENIED`, `LOG_NOT_FOUND`
   */
  async contentTypeOf(name: string): Promise<string> {
    const target = await this.#targetOf(name);
    return 'count' in target ? (target.contentType ?? defaultContentType) : contentTypeOf(target);
  }

  /**
   * Adds an entry, or replaces the one with its id.
   *
   * @returns for a cron, the time of its next tick
   * @throws ApiError. The entry may be stored unless `error.retry` is `yes` or `no`
   */
  async set(name: string, wanted: WantedEntry): Promise<{ readonly id: string; readonly dueMs: number }> {
    const { clock, random } = this.#with;
    const { id = random.bytes(16).toHex(), key, value } = wanted;
    const time = clock.wallMs();
    if (value.length > scheduleLimits.recordBytes) {
      const message = `expected a value of less than ${scheduleLimits.recordBytes} bytes, got ${value.length}`;
      throw new ApiError('MESSAGE_TOO_LARGE', message, { metadata: { limit: scheduleLimits.recordBytes } });
    }
    const headers = Object.entries(timingOf(wanted, time)).map(([header, text]) => ({
      key: header,
      value: Buffer.from(text),
    }));
    const ofKey = key === undefined ? [] : [{ key: scheduleHeaders.key, value: key }];
    const change = await this.#append(name, { key: Buffer.from(id), value, headers: [...headers, ...ofKey], time });
    return { id, dueMs: (change as Extract<Change, { kind: 'set' }>).dueMs };
  }

  /** Removes the entry with this id, if there is one. @throws ApiError as {@link set} */
  async cancel(name: string, id: string): Promise<void> {
    await this.#append(name, { key: Buffer.from(id), value: Buffer.alloc(0), headers: [{ key: nullHeader }] });
  }

  /** As `Session.listSchedules`, but waits while a leader is elected. */
  list(request: logsV1.ListSchedulesRequest): Promise<logsV1.ListSchedulesResponse> {
    const { scheduleLists } = this.#with;
    return repeatUntilDeadline(this.#caller, this.#with, (limited) => scheduleLists.page(request, limited));
  }

  async #append(name: string, record: RecordInput): Promise<Change> {
    const { router, requests, clock } = this.#with;
    const target = await this.#targetOf(name);
    const change = changeIn(record, clock.wallMs());
    const { log } = await router.locate(scheduleNameOf(target.name), this.#caller, { isCurrent: true });
    const { outcome } = await requests.append(log, { records: [record] }, this.#caller);
    if (outcome === 'appended') return change;
    throw new ApiError('INTERNAL', `"${log.name}" has answered a request with "${outcome}"`);
  }

  #targetOf(name: string): ReturnType<typeof requireTarget> {
    return requireTarget('produce', requireLogName(name), this.#caller, this.#with.logs.catalog);
  }
}

/** The headers for the time of an entry. */
function timingOf({ id, after, at, cron, timeZone }: WantedEntry, nowMs: number): Record<string, string> {
  const given = Object.entries({ after, at, cron }).flatMap(([name, text]) => (text === undefined ? [] : name));
  if (given.length !== 1) throw invalid(`expected one of after, at and cron, got ${given.join(' and ') || 'none'}`);
  const zone = timeZone === undefined ? {} : { [scheduleHeaders.timeZone]: timeZone };
  if (cron !== undefined) {
    if (id === undefined) throw invalid('id: a cron needs one, or each request would add another cron');
    return { [scheduleHeaders.cron]: cron, ...zone };
  }
  if (at !== undefined) {
    // Digits alone could be a year, or a date without its hyphens.
    if (/^-?\d+$/.test(at)) throw invalid(`at: expected a time such as "2030-01-31T09:00Z", got "${at.slice(0, 100)}"`);
    return { [scheduleHeaders.at]: at, ...zone };
  }
  const afterMs = isWithoutUnit(after!) ? undefined : parseQuantity(after!, timeUnits);
  if (afterMs === undefined || !(afterMs <= Number.MAX_SAFE_INTEGER))
    throw invalid(`after: expected a duration such as "30min" or "24h", got "${after!.slice(0, 100)}"`);
  return { [scheduleHeaders.at]: String(nowMs + Math.ceil(afterMs)), ...zone };
}

/** What the leader will read from a record. An invalid one then creates no schedule log. */
function changeIn(record: RecordInput, nowMs: number): Change {
  try {
    const [stored] = records(encodeBatch([record], { batchBytesMax: batchBytesMaxLargest }));
    return requireChange(stored!, nowMs);
  } catch (error) {
    throw error instanceof RangeError ? invalid(error.message) : toApiError(error);
  }
}

function invalid(message: string): ApiError {
  return new ApiError('INVALID_REQUEST', message);
}
