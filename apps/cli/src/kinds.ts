import { byteUnits, clearerUnit, parseQuantity, timeUnits, type Units } from '@commitlog/runtime';
import { InvalidArgumentError } from 'commander';

/*
 * Parsers for values on the command line, as commander expects them: each returns the value, or
 * throws what it had expected.
 */

/** A duration in ms, at least 1: `10s`, `"500 ms"`, `1h30m`. A number without a unit is in ms. */
export function duration(text: string): number {
  return quantity(text, { units: timeUnits, min: 1, example: '10s' });
}

/** As {@link duration}, but it may be 0. */
export function durationOrZero(text: string): number {
  return quantity(text, { units: timeUnits, min: 0, example: '1h' });
}

/** A number of bytes, at least 1: `64KiB`, `1MB`. */
export function bytes(text: string): number {
  return quantity(text, { units: byteUnits, min: 1, example: '64KiB' });
}

/** For an age or a size after which records are removed, whose unit must not be a guess. */
export function withClearUnit<T>(units: Units, parse: (text: string) => T): (text: string) => T {
  return (text) => {
    const clearer = clearerUnit(text, units);
    if (clearer !== undefined) throw new InvalidArgumentError(`Expected ${clearer}.`);
    return parse(text);
  };
}

/** A limit, which is `Infinity` for the text `unlimited`. */
export function limit(parse: (text: string) => number): (text: string) => number {
  return (text) => (text === 'unlimited' ? Number.POSITIVE_INFINITY : parse(text));
}

/** Text that must not be empty. `"$NODE"` is empty if the variable is not set. */
export function nonEmpty(text: string): string {
  if (text.trim() !== '') return text;
  throw new InvalidArgumentError('Expected a name, found an empty string. Is a variable not set?');
}

export interface Header {
  readonly key: string;
  readonly value: string;
}

/** The header of a record: `name=value`. */
export function header(text: string): Header {
  const at = text.indexOf('=');
  if (at < 1) throw new InvalidArgumentError('Expected name=value.');
  return { key: text.slice(0, at), value: text.slice(at + 1) };
}

/** Parsers whose option may be repeated. */
const listParsers = new WeakSet<object>();

/** An option that may be repeated: the values add up. */
export function listOf<T>(parse: (text: string) => T | T[]): (text: string, before?: readonly T[]) => T[] {
  const add = (text: string, before: readonly T[] = []): T[] => [...before, ...[parse(text)].flat()] as T[];
  listParsers.add(add);
  return add;
}

/** Whether an option with this parser may be repeated. */
export function isListParser(parse: object | undefined): boolean {
  return parse !== undefined && listParsers.has(parse);
}

/** A whole number of at least `min`. */
export function integer(min = 0): (text: string) => number {
  return (text) => {
    const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
    if (Number.isSafeInteger(value) && value >= min) return value;
    throw new InvalidArgumentError(`Expected a whole number of at least ${min}.`);
  };
}

/** The number of a port. */
export function portNumber(text: string): number {
  if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535) return Number(text);
  throw new InvalidArgumentError('Expected a port from 1 to 65535.');
}

/** `host:port`, one or more, separated by commas; an IPv6 address stands in brackets. */
export function addresses(text: string): string[] {
  const found = text.split(',').map((each) => each.trim());
  for (const each of found) {
    const [, port] = /^(?:\[[0-9A-Fa-f:.]+\]|[^\s:[\]/]+):(\d{1,5})$/.exec(each) ?? [];
    if (port !== undefined && Number(port) >= 1 && Number(port) <= 65_535) continue;
    throw new InvalidArgumentError(`Expected host:port, one or more, separated by commas; "${each}" is not.`);
  }
  return found;
}

interface Quantity {
  readonly units: Units;
  readonly min: number;
  readonly example: string;
}

function quantity(text: string, { units, min, example }: Quantity): number {
  const value = Math.round(parseQuantity(text, units) ?? Number.NaN);
  if (Number.isSafeInteger(value) && value >= min) return value;
  throw new InvalidArgumentError(
    `Expected a number and a unit, such as "${example}". Units: ${Object.keys(units.named).join(', ')}.`,
  );
}
