import { inspect } from 'node:util';
import { clearerUnit, isWithoutUnit, parseQuantity, timeUnits } from '@commitlog/runtime';
import { invalid } from '../failures.js';
import { requireAtMostOne, requireWithin } from './options.js';

type Amount = `${number}${'ms' | 's' | 'm' | 'min' | 'h' | 'd' | 'w'}`;
type AmountInWords = `${number} ${'second' | 'minute' | 'hour' | 'day' | 'week'}${'' | 's'}`;

/**
 * A duration, such as `30d`, `1h30m` or `7 days`. The settings of a log refuse `6m`, which could
 * mean months: write `6min` or `180d`.
 */
export type Duration = Amount | `${Amount}${Amount}` | AmountInWords;

/** The longest delay of a timer in Node.js: almost 25 days. */
const timerMsMax = 2 ** 31 - 1;

/**
 * Reads a duration as the command line and the nodes do, but requires a unit: `delay: '30'` must
 * not mean 30 ms.
 *
 * @param name of the setting, for the message
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function msOf(name: string, text: string): number {
  const ms = typeof text === 'string' && !isWithoutUnit(text) ? parseQuantity(text, timeUnits) : undefined;
  if (ms !== undefined && Number.isFinite(ms)) return ms;
  throw invalid(`${name}: expected a duration such as '30d' or '12h', got ${inspect(text)}`);
}

/** As {@link msOf}, for an age after which records are removed. Its unit must not be a guess. */
export function ageMsOf(name: string, text: string): number {
  const clearer = clearerUnit(String(text), timeUnits);
  if (clearer !== undefined) throw invalid(`${name}: expected ${clearer}, got ${inspect(text)}`);
  return msOf(name, text);
}

/** As {@link msOf}, for a setting with a range. */
export function msWithin(name: string, text: string, minMs: number, maxMs: number = timerMsMax): number {
  const ms = msOf(name, text);
  if (ms >= minMs && ms <= maxMs) return ms;
  throw invalid(`${name}: expected a duration from ${minMs} to ${maxMs} ms, got ${inspect(text)}, which is ${ms} ms`);
}

/**
 * Reads a setting that has two forms, such as `delay: '1s'` and `delayMs: 1000`.
 *
 * @returns the duration in ms, or `undefined` if it is not set
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function durationSetting<Settings extends object>(
  settings: Settings,
  name: keyof Settings & string,
  minMs: number,
  maxMs: number = timerMsMax,
): number | undefined {
  const text = settings[name];
  const ms = (settings as Record<string, unknown>)[`${name}Ms`];
  requireAtMostOne(settings, name, `${name}Ms`);
  if (ms === undefined) return text === undefined ? undefined : msWithin(name, text as string, minMs, maxMs);
  if (typeof ms === 'string' && !isWithoutUnit(ms)) {
    throw invalid(`${name}Ms: expected a whole number, got ${inspect(ms)}: use \`${name}\` for a duration with a unit`);
  }
  requireWithin(`${name}Ms`, ms as number, minMs, maxMs);
  return ms as number;
}
