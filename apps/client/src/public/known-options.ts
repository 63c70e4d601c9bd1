import { inspect } from 'node:util';
import { nameAdvice } from '@commitlog/runtime';
import type { CommitlogError } from '../errors.js';
import { invalidCall } from '../failures.js';
import { type Call, type OptionKind, type OptionTable, optionTables } from './option-table.js';
import { isPlain } from './options.js';

/**
 * Refuses the options that a call would ignore: unknown names, and values of the wrong type. It
 * runs for every append, so it allocates nothing for valid options.
 *
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function requireOptions(call: Call, options: unknown): void {
  if (options === undefined) return;
  if (!isPlain(options)) throw invalidCall(`${call}: expected an object with options, got ${shown(options)}`);
  requireKnown(call, optionTables[call], options);
}

/** @param path the call, and the option that has these */
function requireKnown(path: string, table: OptionTable, options: object): void {
  for (const name in options) {
    const value = (options as Record<string, unknown>)[name];
    if (value === undefined) continue;
    if (!Object.hasOwn(table, name)) throw unknownOption(path, table, name);
    const kind = table[name]!;
    if (kind === 'value') continue;
    if (typeof kind !== 'object') requireKind(name, kind, value);
    else if (isPlain(value)) requireKnown(`${path}: ${name}`, kind, value);
  }
}

function requireKind(name: string, kind: Exclude<OptionKind, 'value' | OptionTable>, value: unknown): void {
  const refuse = (expected: string): never => {
    throw invalidCall(`${name}: expected ${expected}, got ${shown(value)}`);
  };
  if (kind === 'signal') {
    if (!(value instanceof AbortSignal)) refuse('an AbortSignal');
  } else if (kind === 'callback') {
    if (typeof value !== 'function') refuse('a function');
  } else if (typeof value !== 'boolean') refuse('true or false');
}

function unknownOption(path: string, table: OptionTable, name: string): CommitlogError {
  const names = Object.keys(table).filter((each) => table[each] !== 'hidden');
  const advice =
    adviceFor.get(`${path}.${name}`) ??
    adviceFor.get(name) ??
    durationAdvice(name, names) ??
    (/append|write/.test(path) ? scheduleAdvice(name) : undefined) ??
    nameAdvice(name, names);
  return invalidCall(`${path} has no option ${JSON.stringify(name.slice(0, 64))}: ${advice}`);
}

/** Other libraries delay and repeat a job by an option of their usual call. */
export function scheduleAdvice(name: string): string | undefined {
  if (!['delay', 'delayMs', 'after', 'at', 'cron', 'repeat', 'schedule', 'cancel'].includes(name)) return undefined;
  return "to append a record later, use log.schedule(value, { after: '24h' }), or `schedule` in a transaction";
}

/** Other libraries take numbers of milliseconds, under names such as `delayMs`. */
function durationAdvice(name: string, names: readonly string[]): string | undefined {
  const duration = names.find((each) => `${each}Ms` === name);
  if (duration === undefined) return undefined;
  return `write a duration with a unit, as in ${duration}: ${duration === 'retry' ? "{ first: '1s', max: '1min' }" : "'30s'"}`;
}

/** Where the nearest name would mislead. */
const adviceFor: ReadonlyMap<string, string> = new Map([
  ['value', "pass the value as the first argument, as in client.log('orders').append(value, { key })"],
  ['expectedOffset', 'use `log.append`, `log.appendBatch` or `log.delete`, or put it into a part of a transaction'],
  ['connect.log', "get each log from the client, as in client.log('orders')"],
  ['groups.reset: to.log', "name the log in `logs`, as in { to: { offset }, logs: ['orders'] }"],
  ['groups.reset: to.partition', "name the partition in `logs`, as in { to: { offset }, logs: ['orders/3'] }"],
  ['schedule.delay', "write after: '24h'"],
  ['record.schedule.delay', "write after: '24h'"],
  ['dryRun', 'only `groups.reset` has a dry run'],
  ['offset', 'give a position, as in read({ from: { offset } }) or reset(group, { to: { offset } })'],
  ['offsets', 'only a read of `client.partitioned(name)` takes an offset for each partition'],
]);

function shown(value: unknown): string {
  return inspect(value, { depth: 0, maxArrayLength: 5, maxStringLength: 40, breakLength: Number.POSITIVE_INFINITY });
}
