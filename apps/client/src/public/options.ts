import { inspect } from 'node:util';
import { invalid, invalidCall } from '../failures.js';

/** Warns of the options that a call ignores, and throws if one of them is a condition. */
export interface OptionWarnings {
  check(call: string, options: unknown): void;
}

/**
 * Creates the check for the options of a call. The check refuses `null`, and a key that differs
 * from one of `names` only by case, `_` or `-`. It accepts all other unknown keys.
 *
 * @param names options that must not be ignored, because the call would lose data or skip a guard
 * @returns a function that throws CommitlogError `INVALID_ARGUMENT`
 */
export function optionsCheck<Options>(...names: (keyof Options & string)[]): (options: Options | undefined) => void {
  const known = new Set<string>(names);
  const byPlainName = new Map(names.map((name) => [plainName(name), name]));
  return (options) => {
    if (options === null) throw invalidCall('options: expected an object or undefined, got null');
    if (typeof options !== 'object') return;
    for (const key in options) {
      if (known.has(key) || options[key] === undefined) continue;
      const meant = byPlainName.get(plainName(key));
      // Parsers of command lines return both `dry-run` and `dryRun`. The option takes effect then.
      if (meant === undefined || options[meant] !== undefined) continue;
      throw invalidCall(`unknown option "${key}": did you mean "${meant}"?`);
    }
  };
}

/** The check for calls whose options are safe to ignore. It refuses only `null`. */
export const requireOptions: (options: object | undefined) => void = optionsCheck();

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function requireSignal(signal: unknown): void {
  if (signal === undefined || signal instanceof AbortSignal) return;
  throw invalidCall(`signal: expected an AbortSignal, got ${inspect(signal, { depth: 0 })}`);
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function requireWithin(name: string, value: number, min: number, max: number): void {
  if (Number.isInteger(value) && value >= min && value <= max) return;
  throw invalid(`${name}: expected a whole number from ${min} to ${max}, got ${inspect(value)}`);
}

function plainName(key: string): string {
  return key.replace(/[-_]/g, '').toLowerCase();
}
