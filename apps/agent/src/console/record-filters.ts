import { Buffer } from 'node:buffer';
import { jsonField, jsonNumberText } from '@commitlog/runtime';
import { invalid, type Parameters } from './parameters.js';
import { isText } from './record-forms.js';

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

/**
 * Whether bytes contain the text of a parameter. Ignores case. Bytes that the page shows in
 * hexadecimal are also found in that form.
 *
 * @throws ApiError `INVALID_REQUEST`
 */
export function textFilter(parameters: Parameters, name: string): (bytes: Buffer | undefined) => boolean {
  const wanted = limited(parameters, name).toLowerCase();
  if (wanted === '') return () => true;
  const binary = /^([\da-f]{2} ?)+$/.test(wanted) ? Buffer.from(wanted.replaceAll(' ', ''), 'hex') : undefined;
  return (bytes) => {
    if (bytes === undefined) return false;
    if (bytes.toString().toLowerCase().includes(wanted)) return true;
    return binary !== undefined && bytes.includes(binary) && !isText(bytes);
  };
}

/**
 * Whether a value is JSON that meets the parameter `fields`, such as `paid = true and total > 9`.
 *
 * @throws ApiError `INVALID_REQUEST`
 */
export function fieldFilter(parameters: Parameters): (value: Buffer) => boolean {
  const filter = limited(parameters, 'fields').trim();
  if (filter === '') return () => true;
  const matches = [...filter.matchAll(conditionPattern)];
  const rest = filter.slice(matches.reduce((sum, [whole]) => sum + whole.length, 0));
  if (rest !== '') {
    const expected = 'conditions such as customer.city = "New York" and total > 100';
    throw invalid('fields', `expected ${expected}, got: ${rest.slice(0, 100)}`);
  }
  if (matches.length > conditionsMax)
    throw invalid('fields', `expected at most ${conditionsMax} conditions, got ${matches.length}`);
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

function limited(parameters: Parameters, name: string): string {
  const text = parameters[name] ?? '';
  if (text.length <= lengthMax) return text;
  throw invalid(name, `expected at most ${lengthMax} characters, got ${text.length}`);
}
