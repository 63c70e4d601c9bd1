import { type Buffer, isUtf8 } from 'node:buffer';
import { jsonField, jsonNumberText } from '@commitlog/runtime';
import { CommandError } from '../errors.js';
import { layoutProblem } from './json-layout.js';

/**
 * The key in a field of a JSON value: a string without its quotes, a number or a boolean.
 *
 * @param path names of fields and indexes of arrays, separated by dots
 * @throws CommandError `wrong-input`
 */
export function keyIn(value: Buffer, path: string, line: number): string {
  const wrong = (problem: string): CommandError =>
    new CommandError('wrong-input', `line ${line} has no key: ${problem}`);
  if (!isUtf8(value)) throw wrong('it is not valid UTF-8. Convert the input first, for example with iconv');
  const text = value.toString();
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    throw wrong(layoutProblem(text) ?? 'it is not valid JSON. Put each value on one line, for example with jq -c');
  }
  const field = jsonField(json, path);
  if (typeof field === 'string' || typeof field === 'boolean' || Number.isSafeInteger(field)) return String(field);
  // JSON.parse may have rounded the number.
  if (typeof field === 'number') return jsonNumberText(text, path);
  if (field === undefined && Array.isArray(json)) {
    throw wrong(
      `it is one JSON array, without "${path}". Put each element on its own line, for example with jq -c '.[]'`,
    );
  }
  throw wrong(`expected a string or a number in the field "${path}", found ${kindOf(field)}`);
}

function kindOf(field: unknown): string {
  if (field === undefined) return 'no such field';
  if (field === null) return 'null';
  return Array.isArray(field) ? 'an array' : 'an object';
}
