import { ApiError } from './errors.js';

/** The log of requests that name none. It exists on every cluster. */
export const defaultLog = 'default';

/** Maximum length of a name. */
const charactersMax = 512;
/**
 * Parts that are separated by `/`, each as long as the name of a Kafka topic. A command would take
 * a name that begins with `-` for an option.
 */
const namePattern = /^\w[\w.-]{0,248}(?:\/[\w-][\w.-]{0,248})*$/;
/** One part of a name that {@link isClassicLogName} accepts. */
const classicPartPattern = /^[A-Za-z0-9][\w.-]{0,127}$/;

/**
 * Whether a log can have this name, such as `orders` or `shops/eu/orders`. Names contain no
 * character that is special to a shell or an access policy.
 */
export function isLogName(name: string): boolean {
  if (name.length > charactersMax || name.includes('..')) return false;
  return namePattern.test(name);
}

/** `..` is in no other name, so no log can take that of a schedule. */
const scheduleSuffix = '..schedule';

/** The name of the log with the schedule of another one, its target: `orders..schedule`. */
export function scheduleNameOf(target: string): string {
  return `${target}${scheduleSuffix}`;
}

/** `orders` for `orders..schedule`; `undefined` for any other name. */
export function scheduleTargetOf(name: string): string | undefined {
  const target = name.endsWith(scheduleSuffix) ? name.slice(0, -scheduleSuffix.length) : undefined;
  return target !== undefined && isLogName(target) ? target : undefined;
}

/** As {@link isLogName}, but also true for a schedule log, which only the cluster creates. */
export function isStoredName(name: string): boolean {
  return isLogName(name) || scheduleTargetOf(name) !== undefined;
}

/** Whether version 1 of a backup's list can store this name of a log. */
export function isClassicLogName(name: string): boolean {
  return isLogName(name) && name.split('/').every((part) => classicPartPattern.test(part));
}

/** Whether this name of a log needs version 3 of a backup's list. */
export function hasHyphenPart(name: string): boolean {
  return name.includes('/-');
}

/**
 * Returns the name of the log that a request refers to, which may be a schedule log.
 *
 * @param name as received; empty for `default`
 * @throws ApiError `INVALID_LOG_NAME`
 */
export function requireLogName(name: string): string {
  // Most requests name this log: it needs no check.
  if (name === '' || name === defaultLog) return defaultLog;
  if (isStoredName(name)) return name;
  throw new ApiError('INVALID_LOG_NAME', logNameProblem(name), { metadata: { field: 'log' } });
}

/** Says why a log cannot have this name. */
export function logNameProblem(name: string): string {
  const shown = JSON.stringify(name.length <= 64 ? name : `${name.slice(0, 63)}…`);
  return `expected a log name such as "orders" or "shops/orders", got ${shown}: each part has 1 to 249 letters, digits, "-", "_" and ".", does not begin with ".", and has no ".."; the name does not begin with "-", and has at most ${charactersMax} characters`;
}
