/** The kinds of values that the options in `options.ts` have. */
import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import { isLogName, isPartitionHash, logNameProblem, partitionsMax } from '@commitlog/api/client';
import { isWithoutUnit } from '@commitlog/runtime';
import { invalidCall } from '../failures.js';
import { msOf } from './duration.js';
import type { ReadFrom } from './reading.js';

export interface Kind<Value = unknown> {
  /**
   * Checks a value, and converts a duration to ms.
   *
   * @param name of the option, for the message
   * @throws CommitlogError `INVALID_ARGUMENT`
   */
  read(name: string, value: unknown): Value;
}

/** The kind of an option that takes text, and took numbers under its former name. */
export interface DurationKind<Value = unknown> extends Kind<Value> {
  readonly former: Kind<Value>;
  /** A valid value, for messages. */
  readonly example: string;
  /** Whether a value is meant for this option, even if it is invalid. */
  isMeant(value: unknown): boolean;
}

/** The first and the longest delay between attempts, in ms. */
export interface Backoff {
  readonly first: number;
  readonly max: number;
}

/** The longest delay of a timer in Node.js: almost 25 days. */
const timerMsMax = 2 ** 31 - 1;

/** @param expected describes the values that `accepts` is true for */
export function kindOf<Value>(
  expected: string,
  accepts: (value: unknown) => boolean,
  show: (value: unknown) => string = (value) => inspect(value, { depth: 0 }),
): Kind<Value> {
  return {
    read(name, value) {
      if (accepts(value)) return value as Value;
      throw invalidCall(`${name}: expected ${expected}, got ${show(value)}`);
    },
  };
}

export function wholeNumber(min: number, max: number): Kind<number> {
  return { read: (name, value) => requireWithin(name, value, min, max) };
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function requireWithin(name: string, value: unknown, min: number, max: number): number {
  if (isWithin(value, min, max)) return value;
  throw invalidCall(`${name}: expected a whole number from ${min} to ${max}, got ${inspect(value)}`);
}

function isWithin(value: unknown, min: number, max: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;
}

function isCount(value: unknown): boolean {
  return isWithin(value, 0, Number.MAX_SAFE_INTEGER);
}

export const count: Kind<number> = kindOf('a whole number from 0 to 2^53 − 1', isCount);
export const boolean: Kind<boolean> = kindOf('true or false', (value) => typeof value === 'boolean');
export const abortSignal: Kind<AbortSignal> = kindOf('an AbortSignal', (value) => value instanceof AbortSignal);
export const partitionCount: Kind<number> = wholeNumber(1, partitionsMax);
export const partitionHash: Kind = kindOf("'crc32' or 'murmur2'", (value) => isPartitionHash(value as string));

export const logName: Kind<string> = {
  read(name, value) {
    if (typeof value !== 'string') throw invalidCall(`${name}: expected a name as text, got ${inspect(value)}`);
    if (!isLogName(value)) throw invalidCall(`${name}: ${logNameProblem(value)}`);
    return value;
  },
};

/** The log accepts names of at most 256 bytes without NUL. */
export const producerName: Kind<string> = {
  read(name, value) {
    if (typeof value !== 'string') throw invalidCall(`${name}: expected text, got ${inspect(value)}`);
    const bytes = Buffer.byteLength(value);
    if (bytes >= 1 && bytes <= 256 && !value.includes('\0')) return value;
    throw invalidCall(
      `the name of a producer must have 1 to 256 bytes without NUL, got ${bytes}: ${JSON.stringify(value.slice(0, 40))}`,
    );
  },
};

export const readStart: Kind<ReadFrom> = {
  read(name, value) {
    const from = value as ReadFrom;
    if (from === 'start' || from === 'end') return from;
    if (typeof from === 'object' && from !== null) {
      if ('lineage' in from && from.lineage !== undefined && typeof from.lineage !== 'string') {
        throw invalidCall(`${name}.lineage: expected that of an earlier read, got ${inspect(from.lineage)}`);
      }
      const number = 'offset' in from ? from.offset : 'last' in from ? from.last : undefined;
      if (isCount(number) || ('time' in from && Number.isSafeInteger(from.time))) return from;
    }
    throw invalidCall(
      `${name}: expected 'start', 'end', { offset }, { time } or { last }, each a whole number, got ${JSON.stringify(from)}`,
    );
  },
};

export function duration(minMs: number, maxMs: number = timerMsMax): DurationKind<number> {
  return {
    example: "'30s'",
    isMeant: (value) => typeof value === 'string',
    read(name, text) {
      const ms = msOf(name, text);
      if (ms >= minMs && ms <= maxMs) return ms;
      const range = `from ${minMs} to ${maxMs} ms`;
      throw invalidCall(`${name}: expected a duration ${range}, got ${inspect(text)}, which is ${ms} ms`);
    },
    former: {
      read(name, ms) {
        if (typeof ms !== 'string' || isWithoutUnit(ms)) return requireWithin(name, ms, minMs, maxMs);
        const advice = `use \`${name.replace(/Ms$/, '')}\` for a duration with a unit`;
        throw invalidCall(`${name}: expected a whole number, got ${inspect(ms)}: ${advice}`);
      },
    },
  };
}

/** A missing part has its default, or the value of the other part if they would be out of order. */
export function backoff(defaults: Backoff): DurationKind<Backoff> {
  return {
    example: "{ first: '1s', max: '1min' }",
    isMeant(value) {
      if (typeof value !== 'object' || value === null) return false;
      const { first, max } = value as Record<string, unknown>;
      const isEmpty = Object.values(value).every((part) => part === undefined);
      return typeof first === 'string' || typeof max === 'string' || isEmpty;
    },
    read(name, value) {
      const given = value as Record<string, unknown>;
      const first = given.first === undefined ? undefined : duration(1).read(`${name}.first`, given.first);
      const max = given.max === undefined ? undefined : duration(first ?? 1).read(`${name}.max`, given.max);
      return {
        first: first ?? Math.min(defaults.first, max ?? defaults.max),
        max: max ?? Math.max(defaults.max, first ?? defaults.first),
      };
    },
    former: {
      read(name, value) {
        if (value === null) throw invalidCall(`${name}: expected { first, max }, got null`);
        const given = value as Record<string, unknown>;
        const first = requireWithin(`${name}.first`, given.first, 1, timerMsMax);
        return { first, max: requireWithin(`${name}.max`, given.max, first, timerMsMax) };
      },
    },
  };
}
