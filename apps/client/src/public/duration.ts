import { inspect } from 'node:util';
import { clearerUnit, isWithoutUnit, parseQuantity, timeUnits } from '@commitlog/runtime';
import { invalid } from '../failures.js';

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

/** As {@link msWithin}, for a setting that may be left out. */
export function durationSetting<Name extends string>(
  settings: { readonly [Key in Name]?: Duration | undefined },
  name: Name,
  minMs: number,
  maxMs: number = timerMsMax,
): number | undefined {
  const text = settings[name];
  return text === undefined ? undefined : msWithin(name, text, minMs, maxMs);
}
