import { inspect } from 'node:util';
import { invalid, invalidCall } from '../failures.js';

/** A list, a map, bytes or a date have their content elsewhere than in their properties. */
export function isPlain<T>(value: T): value is T & object {
  return Object.prototype.toString.call(value) === '[object Object]';
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function requireWithin(name: string, value: number, min: number, max: number): void {
  if (Number.isInteger(value) && value >= min && value <= max) return;
  throw invalid(`${name}: expected a whole number from ${min} to ${max}, got ${inspect(value)}`);
}

/** @throws CommitlogError `INVALID_ARGUMENT` if more than one of these options is set */
export function requireAtMostOne(options: object, ...names: string[]): void {
  const given = names.filter((name) => Reflect.get(options, name) !== undefined);
  if (given.length > 1) throw invalidCall(`expected either ${given.join(' or ')}, got both: remove one of them`);
}
