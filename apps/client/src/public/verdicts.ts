import { inspect } from 'node:util';
import { invalid } from '../failures.js';
import { type Duration, msOf } from './duration.js';

/** When a record is due again: after a delay, or at a time since 1970. Both are in ms. */
export type RetryTime = { readonly afterMs: number } | { readonly atMs: number };

/** What a handler has decided about its record. */
export type Verdict = RetryTime | 'give up';

/** A registered symbol, because a process may have several copies of the SDK. */
const verdict = Symbol.for('commitlog.verdict');
/** Over 2,000 years, and small enough to be stored. */
const timeMsMax = 2 ** 46;

/**
 * Throw the result in a handler to get its record again later. This uses no attempt. Records that
 * must stay in order with it wait, too. If the time is not in the future, the record waits 100 ms,
 * and twice as long with each repetition, up to a minute.
 *
 * @param time such as `{ after: '5min' }`
 * @throws CommitlogError `INVALID_ARGUMENT` for an invalid time
 */
export function retryLater(time: RetryTime | { readonly after: Duration }): Error {
  const given = (time ?? {}) as { readonly after?: Duration; readonly afterMs?: number; readonly atMs?: number };
  const { after, atMs, afterMs = typeof after === 'string' ? msOf('retryLater: after', after) : undefined } = given;
  const ms = afterMs ?? atMs;
  if (typeof ms !== 'number' || !(ms <= timeMsMax) || (afterMs !== undefined && atMs !== undefined)) {
    const expected = "{ afterMs } or { atMs } with a number of ms, or a duration such as { after: '5min' }";
    throw invalid(`retryLater: expected ${expected}, got ${inspect(time)}`);
  }
  const when: RetryTime = afterMs === undefined ? { atMs: ms } : { afterMs };
  return marked(new Error('the handler has postponed the record'), 'RetryLater', when);
}

/**
 * Throw the result in a handler to make its record a dead letter without further attempts.
 *
 * @param reason is stored with the dead letter
 */
export function giveUp(reason: string, options?: { readonly cause?: unknown }): Error {
  return marked(new Error(reason, options), 'GiveUp', 'give up');
}

/** `undefined` unless the value comes from {@link retryLater} or {@link giveUp}. */
export function verdictOf(value: unknown): Verdict | undefined {
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, verdict)) return undefined;
  return (value as { readonly [verdict]: Verdict })[verdict];
}

function marked(error: Error, name: string, value: Verdict): Error {
  error.name = name;
  return Object.defineProperty(error, verdict, { value });
}
