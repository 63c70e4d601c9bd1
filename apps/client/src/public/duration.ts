import { inspect } from 'node:util';
import { isWithoutUnit, parseQuantity, timeUnits } from '@commitlog/runtime';
import { invalid } from '../failures.js';

type Amount = `${number}${'ms' | 's' | 'm' | 'min' | 'h' | 'd' | 'w'}`;
type AmountInWords = `${number} ${'second' | 'minute' | 'hour' | 'day' | 'week'}${'' | 's'}`;

/** A duration, such as `30d`, `1h30m` or `7 days`. */
export type Duration = Amount | `${Amount}${Amount}` | AmountInWords;

/**
 * Reads a duration as the command line and the nodes do, but requires a unit: `maxAge: '30'` must
 * not remove all records after 30 ms.
 *
 * @param name of the setting, for the message
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function msOf(name: string, text: unknown): number {
  const ms = typeof text === 'string' && !isWithoutUnit(text) ? parseQuantity(text, timeUnits) : undefined;
  if (ms !== undefined && Number.isFinite(ms)) return ms;
  throw invalid(`${name}: expected a duration such as '30d' or '12h', got ${inspect(text)}`);
}
