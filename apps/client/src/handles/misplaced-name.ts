import { isLogName } from '@commitlog/api/client';
import type { LogScope } from '../connection/log-scope.js';
import { CommitlogError } from '../errors.js';

/*
 * The clients of other systems take the name of a log as the first argument of each call. Our
 * client is itself the handle of a log, so such a call succeeds on the wrong log. It must not fail,
 * because programs may mean it: `append(value, record)` copies the key and the headers of a record.
 */

/** What each call does with its first argument, and the call that the program may have meant. */
const calls = {
  append: { effect: 'stores the name as a value, and drops the second value, in', meant: 'append(value, { key })' },
  read: { effect: 'ignores the name, and reads', meant: 'read()' },
  delete: { effect: 'deletes a key with that name from', meant: 'delete(key)' },
} as const;

type Call = keyof typeof calls;

const warnedCalls = new WeakMap<LogScope, Set<Call>>();

/** Warns once for each kind of call, if it was made on the client and `name` could name a log. */
export function warnOfMisplacedName(call: Call, name: string, scope: LogScope): void {
  if (scope !== scope.first || warnedCalls.get(scope)?.has(call) || !isLogName(name)) return;
  warnedCalls.set(scope, new Set(warnedCalls.get(scope)).add(call));
  const { effect, meant } = calls[call];
  const deletion = call === 'delete' ? `. To delete that log, write client.logs.delete('${name}')` : '';
  const message = `client.${call}('${name}') ${effect} the log "${scope.init.log}". To use the log "${name}", write client.log('${name}').${meant}${deletion}`;
  scope.components.warn?.(new CommitlogError('INVALID_ARGUMENT', message));
}

/** Whether the second argument of `append` is or has another value than the first. */
export function hasOtherValue(options: unknown, value: string): boolean {
  const other = typeof options === 'object' ? (options as { readonly value?: unknown }).value : options;
  return other !== undefined && other !== value;
}
