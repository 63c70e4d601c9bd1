import { inspect } from 'node:util';
import {
  type groupsV1,
  isLogName,
  isNativeGroupName,
  lanesMax,
  lettersNameOf,
  logNameProblem,
} from '@commitlog/api/client';
import { invalid } from '../failures.js';
import { type Codec, requireCodec } from '../public/codec.js';
import type {
  BatchOptions,
  ConsumeFrom,
  ConsumerCallbacks,
  RetryBackoff,
  TransformTarget,
  WorkerSettings,
} from '../public/consumer.js';
import { durationSetting, msWithin } from '../public/duration.js';
import { requireOptions } from '../public/known-options.js';
import type { Call } from '../public/option-table.js';
import { isPlain, requireAtMostOne, requireWithin } from '../public/options.js';
import { requireSettings } from '../public/settings.js';
import type { BatchSettings } from './batch-processor.js';
import { attemptsMax, type RetryWaits } from './dead-letters/attempts.js';
import type { HandlerLimits } from './handlers/handler-calls.js';
import type { LaneSettings } from './lanes/lanes.js';

/** The settings of a consumer, checked and complete. */
export interface CheckedSettings<T> {
  readonly group: string;
  readonly logs: readonly string[];
  readonly codec: Codec<T>;
  readonly from: groupsV1.GroupMember['from'];
  /** `undefined`: the records of a log are processed in order. */
  readonly lanes: LaneSettings | undefined;
  readonly maxHandlers: number | undefined;
  readonly delayMs: number;
  readonly prefetchBytes: number;
  /** `undefined`: it depends on the order of each record. */
  readonly maxAttempts: number | undefined;
  readonly slowHandlerMs: number;
  readonly handlerTimeoutMs: number | undefined;
  readonly closeTimeoutMs: number | undefined;
  readonly retryMs: RetryWaits;
  readonly deadLetterLog: string | false | undefined;
  readonly readsDeadLetters: boolean;
  readonly on: ConsumerCallbacks;
}

/** What a consumer reads. */
type Reads = Pick<CheckedSettings<unknown>, 'logs' | 'readsDeadLetters'>;

const mebibyte = 1024 * 1024;
const logsMax = 100;
/** Number of running handlers of one log with `concurrency: 'key'`. */
const runningDefault = 64;
const retryDefault = { first: 100, max: 60_000 };
const retryWaitsMax = 100;
/** Each key is remembered for this long after its last start. */
const startIntervalMsMax = 60_000;
/** The size of a call of `runBatches` without limits. Each log may hold one, so it is small. */
const mergedDefault = { maxRecords: 1000, maxBytes: 256 * 1024 };
/** The other limit, if a program sets only one. */
const limitsDefault = { maxRecords: 100_000, maxBytes: 16 * mebibyte };

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function checkedSettings<T>(settings: WorkerSettings<T>, defaultCodec: Codec<T>): CheckedSettings<T> {
  requireSettings(settings, "{ group: 'billing', logs: 'orders/*' }");
  requireOptions('consumer', settings);
  const { group, from = 'start', concurrency = 1, deadLetterLog, on = {}, codec = defaultCodec } = settings;
  const { maxAttempts, prefetchBytes = 16 * mebibyte } = settings;
  requireGroupName('group', group);
  const logs = listOf(settings.logs ?? []);
  if (logs.length === 0 || logs.length > logsMax) {
    throw invalid(`logs: expected 1 to ${logsMax} names or patterns such as 'orders/*', got ${logs.length}`);
  }
  for (const log of logs) requirePattern(log);
  const { maxHandlers } = settings;
  const delayMs = durationSetting(settings, 'delay', 0, 2 ** 46) ?? 0;
  if (maxHandlers !== undefined) requireWithin('maxHandlers', maxHandlers, 1, 1_000_000);
  requireWithin('prefetchBytes', prefetchBytes, 1, 2 ** 40);
  if (maxAttempts !== undefined && maxAttempts !== Number.POSITIVE_INFINITY) {
    requireWithin('maxAttempts', maxAttempts, 1, attemptsMax);
  }
  const slowHandlerMs = durationSetting(settings, 'slowHandler', 1) ?? 30_000;
  const handlerTimeoutMs = durationSetting(settings, 'handlerTimeout', 1);
  const closeTimeoutMs = durationSetting(settings, 'closeTimeout', 0);
  const retryMs = retryMsOf(settings.retry);
  if (deadLetterLog !== undefined && deadLetterLog !== false && !isLogName(deadLetterLog)) {
    throw invalid(`deadLetterLog: ${logNameProblem(String(deadLetterLog))}`);
  }
  const { readsDeadLetters = false } = settings;
  if (deadLetterLog) requireUnread('deadLetterLog', deadLetterLog, { logs, readsDeadLetters });
  requireCodec(codec, 'decode');
  if (!isPlain(on)) throw invalid(`on: expected an object with callbacks, got ${inspect(on)}`);
  return {
    group,
    logs,
    codec,
    maxAttempts,
    prefetchBytes,
    retryMs,
    deadLetterLog,
    readsDeadLetters,
    on,
    slowHandlerMs,
    handlerTimeoutMs,
    closeTimeoutMs,
    from: wireFrom(from),
    lanes: lanesOf(concurrency),
    maxHandlers,
    delayMs,
  };
}

function lanesOf(concurrency: NonNullable<WorkerSettings<unknown>['concurrency']>): LaneSettings | undefined {
  if (concurrency === 'key') return lanesOf({ by: 'key' });
  if (typeof concurrency === 'number' || !isPlain(concurrency)) {
    requireWithin('concurrency', concurrency, 1, lanesMax);
    return concurrency === 1 ? undefined : lanesOf({ running: concurrency });
  }
  const { by, unfinished, shared = true, running = Math.min(runningDefault, unfinished ?? lanesMax) } = concurrency;
  if (by !== undefined && by !== 'key' && by !== 'record') {
    throw invalid(`concurrency: expected { by: 'key' or 'record', running, unfinished }, got ${inspect(concurrency)}`);
  }
  if (unfinished !== undefined) requireWithin('concurrency.unfinished', unfinished, 1, lanesMax);
  requireWithin('concurrency.running', running, 1, unfinished ?? lanesMax);
  const { rate } = concurrency;
  if (rate !== undefined && by === 'record') {
    throw invalid("concurrency.rate: it applies to each key, so expected by: 'key', got by: 'record'");
  }
  const paced = rate === undefined ? {} : { startIntervalMs: startIntervalMsOf(rate) };
  return { by: by ?? 'key-or-record', running, unfinished, isShared: shared, ...paced };
}

function startIntervalMsOf(rate: string): number {
  const [, count, unit] = (typeof rate === 'string' && /^(\d+(?:\.\d+)?)\/(s|min)$/.exec(rate)) || [];
  const intervalMs = (unit === 's' ? 1000 : 60_000) / Number(count);
  if (intervalMs <= startIntervalMsMax) return intervalMs;
  throw invalid(`concurrency.rate: expected a rate such as '10/s', and at least '1/min', got ${inspect(rate)}`);
}

function retryMsOf(given: WorkerSettings<unknown>['retry']): RetryWaits {
  if (Array.isArray(given) && given.length > 0 && given.length <= retryWaitsMax) {
    const list = Array.from(given, (wait, at) => msWithin(`retry[${at}]`, wait, 1));
    return { first: list[0]!, max: Math.max(...list), list };
  }
  if (given !== undefined && (Array.isArray(given) || !isPlain(given))) {
    const expected = `a value such as { first: '1s', max: '1min' }, or 1 to ${retryWaitsMax} waits such as ['5s', '1h']`;
    throw invalid(`retry: expected ${expected}, got ${inspect(given)}`);
  }
  const retry = given as RetryBackoff | undefined;
  if (retry?.first === undefined && retry?.max === undefined) return retryDefault;
  const first = retry.first === undefined ? undefined : msWithin('retry.first', retry.first, 1);
  const max = retry.max === undefined ? undefined : msWithin('retry.max', retry.max, first ?? 1);
  // A default gives way to the other part, if they would be out of order.
  return { first: first ?? Math.min(retryDefault.first, max!), max: max ?? Math.max(retryDefault.max, first!) };
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function batchSettingsOf(options: BatchOptions, limits: HandlerLimits): BatchSettings {
  const splitsStored = options.maxRecords !== undefined || options.maxBytes !== undefined;
  const defaults = splitsStored ? limitsDefault : mergedDefault;
  const { maxRecords = defaults.maxRecords, maxBytes = defaults.maxBytes } = options;
  requireWithin('maxRecords', maxRecords, 1, 1_000_000);
  requireWithin('maxBytes', maxBytes, 1, 1024 * mebibyte);
  const maxWaitMs = durationSetting(options, 'maxWait', 0) ?? 0;
  const { slowHandlerMs, handlerTimeoutMs = slowHandlerMs } = limits;
  const quickMs = splitsStored || maxWaitMs > 0 ? undefined : Math.min(slowHandlerMs, handlerTimeoutMs) / 4;
  return { maxRecords, maxBytes, splitsStored, maxWaitMs, quickMs };
}

/**
 * @param setting name of the setting, for the message
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function requireGroupName(setting: string, name: string): void {
  if (typeof name === 'string' && isNativeGroupName(name)) return;
  const expected = '1 to 128 letters, digits, "-", "_" and ".", beginning with a letter or a digit';
  throw invalid(`${setting}: expected ${expected}, got ${inspect(name, { maxStringLength: 64 })}`);
}

/**
 * Checks the arguments of a call that starts a consumer. With a handler that is no function, each
 * record would fail.
 *
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function requireHandler(handler: unknown, call: Call, options: unknown): void {
  if (typeof handler !== 'function') throw invalid(`handler: expected a function, got ${inspect(handler)}`);
  requireOptions(call, options);
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function requireTarget(target: TransformTarget<unknown>, reads: Reads): void {
  const { to, toId, codec } = target ?? {};
  if (typeof to !== 'string' || !isLogName(to)) throw invalid(`to: ${logNameProblem(String(to))}`);
  if (toId !== undefined && typeof toId !== 'string') throw invalid(`toId: expected a log's id, got ${inspect(toId)}`);
  requireUnread('to', to, reads);
  requireCodec(codec, 'encode');
}

/**
 * A consumer that reads what it writes may never end. This is allowed if its logs include the name
 * in full, but not by accident.
 *
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function requireUnread(setting: string, log: string, { logs, readsDeadLetters }: Reads): void {
  const pattern = logs.find((name) => name.endsWith('*') && log.startsWith(name.slice(0, -1)));
  if (pattern === undefined || readsDeadLetters) return;
  throw invalid(`${setting}: expected a log that this consumer does not read, but '${pattern}' includes '${log}'`);
}

/** Whether the consumer can get a log with this name. */
export function canRead(log: string, reads: Reads): boolean {
  return typeof log === 'string' && isLogName(log) && (isRead(log, reads) || partitionedOf(log, reads) !== undefined);
}

/**
 * `orders` for `orders/3`, and `orders.dead` for `orders/3.dead`, if the consumer can get the log
 * only by that name.
 */
export function partitionedOf(log: string, reads: Reads): string | undefined {
  const [, name, lettersEnd] = /^(.+)\/\d+((?:\.[^/]+)?\.dead)?$/.exec(log) ?? [];
  if (name === undefined || isRead(log, reads)) return undefined;
  const names = lettersEnd === undefined ? [name] : [lettersNameOf(name), name];
  return names.find((each) => reads.logs.includes(each));
}

function isRead(log: string, { logs }: Reads): boolean {
  return logs.some((pattern) => matches(log, pattern));
}

/** @param pattern the name of a log, or the beginning of one and `*` */
export function matches(log: string, pattern: string): boolean {
  return String(pattern).endsWith('*') ? log.startsWith(pattern.slice(0, -1)) : pattern === log;
}

function listOf(logs: string | readonly string[]): string[] {
  if (typeof logs === 'string') return [logs];
  if (Symbol.iterator in Object(logs)) return [...logs];
  throw invalid(`logs: expected a name, a pattern such as 'orders/*', or a list of them, got ${inspect(logs)}`);
}

/** A name of a log, or the beginning of one and `*`. */
function requirePattern(log: string): void {
  const name = typeof log === 'string' && log.endsWith('*') ? `${log.slice(0, -1)}x` : log;
  if (typeof name === 'string' && isLogName(name)) return;
  throw invalid(`logs: ${logNameProblem(String(log))}. A pattern is the beginning of a name and "*"`);
}

/**
 * @param setting name of the setting, for the message
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function wireFrom(from: ConsumeFrom, setting = 'from'): groupsV1.GroupMember['from'] {
  if (from === 'start' || from === 'end') return { $case: from, value: true };
  if (typeof from === 'object' && from !== null) {
    requireAtMostOne(from, 'offset', 'time');
    if ('time' in from && Number.isSafeInteger(from.time)) return { $case: 'timeMs', value: BigInt(from.time) };
    if ('offset' in from && Number.isSafeInteger(from.offset) && from.offset >= 0) {
      return { $case: 'offset', value: BigInt(from.offset) };
    }
  }
  throw invalid(
    `${setting}: expected 'start', 'end', { time } or { offset }, each a whole number, got ${inspect(from)}`,
  );
}
