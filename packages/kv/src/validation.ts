import { inspect } from 'node:util';
import { invalid } from './errors.js';
import type { Operation, RequestId, Transaction } from './types.js';

/** Maximum length of a key in UTF-16 code units. */
const keyLengthMax = 1024;
/** Maximum number of conditions, and of operations in each branch of a transaction. */
const operationsMax = 1024;
/** Maximum number of writes of a session, from the oldest one without an answer to the newest. */
export const openWritesMax = 1024;

const none: readonly never[] = [];
const loneSurrogate = /\p{Surrogate}/u;

/** @throws KvError `invalid` */
export function requireObject(name: string, value: unknown): void {
  if (typeof value !== 'object' || value === null) throw invalid(`${name}: expected an object, got ${shown(value)}`);
}

/** @throws KvError `invalid` if it is not a whole number from `min` to `max` */
export function requireWhole(name: string, value: unknown, min: number, max: number = Number.MAX_SAFE_INTEGER): void {
  if (Number.isSafeInteger(value) && (value as number) >= min && (value as number) <= max) return;
  throw invalid(`${name}: expected a whole number from ${min} to ${max}, got ${shown(value)}`);
}

/** @throws KvError `invalid` */
export function requireDir(dir: unknown): void {
  if (typeof dir !== 'string' || dir === '') throw invalid(`dir: expected the path of a directory, got ${shown(dir)}`);
}

/** @throws KvError `invalid` */
export function requireKey(key: unknown): void {
  requireText('key', key);
  if (key === '') throw invalid('key: expected at least one character, got an empty text');
}

/** @throws KvError `invalid` */
export function requireText(name: string, text: unknown): void {
  if (typeof text !== 'string') throw invalid(`${name}: expected text, got ${shown(text)}`);
  if (text.length > keyLengthMax)
    throw invalid(`${name}: expected at most ${keyLengthMax} characters, got ${text.length}`);
  if (loneSurrogate.test(text)) throw invalid(`${name}: expected Unicode text, got half a surrogate pair`);
}

/** @throws KvError `invalid` */
export function requirePutOptions(options: object): void {
  requireObject('options', options);
  // The other writes take the request itself. Ignoring it here would apply a retry twice.
  if ('session' in options)
    throw invalid(`options: expected { request: { session, sequence } }, got ${shown(options)}`);
}

/** @throws KvError `invalid` */
export function requireRequest(request: RequestId): Required<RequestId> {
  requireObject('request', request);
  const { session, sequence, firstOpen = sequence } = request;
  requireWhole('session', session, 1);
  requireWhole('sequence', sequence, 1);
  requireWhole('firstOpen', firstOpen, Math.max(1, sequence - openWritesMax + 1), sequence);
  return { session, sequence, firstOpen };
}

/** @throws KvError `invalid` */
export function requireTransaction(transaction: Transaction): void {
  requireObject('transaction', transaction);
  // Both would succeed as an empty transaction.
  if (Array.isArray(transaction) || 'then' in transaction)
    throw invalid(`transaction: expected the operations in "do" or "else", got ${shown(transaction)}`);
  // Ignoring these would drop an operation, a condition or the request. Plain values do no harm.
  for (const [field, value] of Object.entries(transaction)) {
    const isKnown = field === 'if' || field === 'do' || field === 'else';
    if (isKnown || (field !== 'kind' && (typeof value !== 'object' || value === null))) continue;
    throw invalid(`transaction: expected the fields "if", "do" and "else", got ${shown(field)}`);
  }
  for (const condition of requireList('if', transaction.if)) {
    requireObject('condition', condition);
    requireKey(condition.key);
    if ('modRevision' in condition) requireWhole('modRevision', condition.modRevision, 0);
    else requireValue(condition.value);
  }
  for (const branch of ['do', 'else'] as const) requireOperations(requireList(branch, transaction[branch]));
}

function requireOperations(operations: readonly Operation[]): void {
  for (const operation of operations) {
    requireObject('operation', operation);
    switch (operation.kind) {
      case 'put':
        requireKey(operation.key);
        requireValue(operation.value);
        if (operation.lease !== undefined) requireWhole('lease', operation.lease, 1);
        break;
      case 'get':
      case 'delete':
        requireKey(operation.key);
        break;
      case 'delete-prefix':
        requireText('prefix', operation.prefix);
        break;
      default:
        throw invalid(`expected an operation, got ${shown(operation)}`);
    }
  }
  if (operations.length > 1) requireDistinct(operations);
}

/** A revision has one value for each key. */
function requireDistinct(operations: readonly Operation[]): void {
  const keys = new Set<string>();
  const prefixes: string[] = [];
  const twice = (what: string): never => {
    throw invalid(`a transaction can change each key once, and this one changes ${shown(what)} twice`);
  };
  for (const operation of operations) {
    if (operation.kind === 'get') continue;
    if (operation.kind === 'delete-prefix') {
      const { prefix } = operation;
      if (prefixes.some((other) => other.startsWith(prefix) || prefix.startsWith(other))) twice(prefix);
      prefixes.push(prefix);
    } else if (keys.size === keys.add(operation.key).size) twice(operation.key);
  }
  if (prefixes.length === 0) return;
  for (const key of keys) if (prefixes.some((prefix) => key.startsWith(prefix))) twice(key);
}

function requireList<Item>(name: string, list: readonly Item[] | undefined): readonly Item[] {
  if (list === undefined) return none;
  if (Array.isArray(list) && list.length <= operationsMax) return list;
  const found = Array.isArray(list) ? `${list.length}` : shown(list);
  throw invalid(`${name}: expected a list of at most ${operationsMax}, got ${found}`);
}

function requireValue(value: unknown): void {
  if (value instanceof Uint8Array) return;
  throw invalid(`value: expected a Uint8Array, got ${shown(value)}: make one of text with Buffer.from(text)`);
}

function shown(value: unknown): string {
  return inspect(value, { depth: 0, maxStringLength: 100 });
}
