import { Buffer, isUtf8 } from 'node:buffer';
import { jsonField, jsonNumberText } from './json-field.js';

/* The filters with which the console and `commitlog consume` search records. */

/** Each part may be absent or empty. */
export interface RecordFilter {
  /** A text that the key, the value or the value of a header contains, in any case. */
  readonly text?: string | undefined;
  /** Conditions on the fields of a JSON value, such as `paid = true and total > 9`. */
  readonly fields?: string | undefined;
}

export interface FilteredRecord {
  readonly key?: Buffer | undefined;
  readonly value: Buffer;
  readonly headers: readonly { readonly value?: Buffer | undefined }[];
}

/** A part of a filter is malformed or too long. */
export class FilterError extends Error {
  readonly part: keyof RecordFilter;

  constructor(part: keyof RecordFilter, message: string) {
    super(message);
    this.part = part;
  }
}

/** Bytes after this number do not decide whether a value is text. */
const sniffedBytesMax = 64 * 1024;
const lengthMax = 1000;
const conditionsMax = 10;
const quoted = String.raw`"(?:[^"\\]|\\.)*"|'[^']*'`;
const term = String.raw`${quoted}|[^\s"'=!<>]+`;
const conditionPattern = new RegExp(String.raw`(${term})\s*([=!<>]=|[=<>])\s*(${term})(?:\s+and\s+|$)`, 'giy');

/** `order` is negative if the field is less than the operand, and NaN if they have no order. */
const operators: Readonly<Record<string, (order: number) => boolean>> = {
  '=': (order) => order === 0,
  '==': (order) => order === 0,
  '!=': (order) => order !== 0,
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
};

/** @throws FilterError */
export function recordFilter({ text = '', fields = '' }: RecordFilter): (record: FilteredRecord) => boolean {
  const [hasText, hasFields] = [textFilter(text), fieldFilter(fields)];
  return (record) =>
    (hasText(record.key) || hasText(record.value) || record.headers.some(({ value }) => hasText(value))) &&
    hasFields(record.value);
}

/**
 * Whether bytes contain a text. Ignores case. Binary data is also found in hexadecimal.
 *
 * @throws FilterError
 */
export function textFilter(text: string): (bytes: Buffer | undefined) => boolean {
  const wanted = limited(text, 'text').toLowerCase();
  if (wanted === '') return () => true;
  const binary = /^([\da-f]{2} ?)+$/.test(wanted) ? Buffer.from(wanted.replaceAll(' ', ''), 'hex') : undefined;
  return (bytes) => {
    if (bytes === undefined) return false;
    if (bytes.toString().toLowerCase().includes(wanted)) return true;
    return binary !== undefined && bytes.includes(binary) && !isText(bytes);
  };
}

/** Whether bytes are UTF-8 without a "binary data byte" of WHATWG MIME Sniffing. */
export function isText(bytes: Buffer): boolean {
  const isBinary = (byte: number): boolean => byte < 0x20 && !'\t\n\f\r\u001b'.includes(String.fromCharCode(byte));
  return isUtf8(bytes) && !bytes.subarray(0, sniffedBytesMax).some(isBinary);
}

function fieldFilter(fields: string): (value: Buffer) => boolean {
  const filter = limited(fields, 'fields').trim();
  if (filter === '') return () => true;
  const matches = [...filter.matchAll(conditionPattern)];
  const rest = filter.slice(matches.reduce((sum, [whole]) => sum + whole.length, 0));
  if (rest !== '') {
    const expected = 'conditions such as customer.city = "New York" and total > 100';
    throw new FilterError('fields', `expected ${expected}, got: ${rest.slice(0, 100)}`);
  }
  if (matches.length > conditionsMax)
    throw new FilterError('fields', `expected at most ${conditionsMax} conditions, got ${matches.length}`);
  const conditions = matches.map(([, path, operator, operand]) => conditionOf(unquoted(path!), operator!, operand!));
  return (value) => {
    const text = value.toString().trimStart();
    // A failed parse is slow, so other text is not tried.
    const json = /^[[{]/.test(text) ? parsed(text) : undefined;
    return conditions.every((isMet) => isMet(json, text));
  };
}

/** An operand in quotes is a string. Any other has the type of the field. */
function conditionOf(path: string, operator: string, operand: string): (json: unknown, text: string) => boolean {
  const [string, number] = [unquoted(operand), numberOf(operand)];
  const accepts = operators[operator]!;
  const isOrdering = /[<>]/.test(operator);
  return (json, text) => {
    const field = jsonField(json, path);
    if (field === undefined) return false;
    if (typeof field === 'number') {
      const mayBeRounded = Math.abs(field) > Number.MAX_SAFE_INTEGER;
      return accepts(orderOf(mayBeRounded ? numberOf(jsonNumberText(text, path)) : field, number));
    }
    if (typeof field === 'string') {
      // Prices are often strings, and "9.50" is less than 100.
      return accepts(isOrdering && !Number.isNaN(number) ? orderOf(numberOf(field), number) : orderOf(field, string));
    }
    return accepts((field === null || typeof field === 'boolean') && `${field}` === operand ? 0 : Number.NaN);
  };
}

function orderOf<Value extends string | number | bigint>(one: Value, other: Value): number {
  if (one < other) return -1;
  if (one > other) return 1;
  return one <= other ? 0 : Number.NaN;
}

/** Long ids keep all digits. NaN for other text. */
function numberOf(text: string): number | bigint {
  if (/^-?\d{16,40}$/.test(text)) return BigInt(text);
  return /^-?[\d.]/.test(text) ? Number(text) : Number.NaN;
}

function unquoted(text: string): string {
  return /^["']/.test(text) ? ((parsed(text) as string | undefined) ?? text.slice(1, -1)) : text;
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function limited(text: string, part: keyof RecordFilter): string {
  if (text.length <= lengthMax) return text;
  throw new FilterError(part, `expected at most ${lengthMax} characters, got ${text.length}`);
}
