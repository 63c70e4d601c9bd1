import { type Buffer, isUtf8 } from 'node:buffer';
import { CommandError } from '../errors.js';

/** Matches the strings of valid JSON, and captures the numbers between them. */
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|(-?\d[\d.eE+-]*)/g;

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
    throw wrong('it is not valid JSON. Put each value on one line, for example with jq -c');
  }
  const field = fieldOf(json, path);
  if (typeof field === 'string' || typeof field === 'boolean' || Number.isSafeInteger(field)) return String(field);
  // JSON.parse may have rounded the number.
  if (typeof field === 'number') return fieldOf(JSON.parse(withQuotedNumbers(text)), path) as string;
  if (field === undefined && Array.isArray(json)) {
    throw wrong(`it is an array without "${path}". Put each element on its own line, for example with jq -c '.[]'`);
  }
  throw wrong(`expected a string or a number in the field "${path}", found ${kindOf(field)}`);
}

/** The name of a field may itself contain dots, as in flattened exports. */
function fieldOf(json: unknown, path: string): unknown {
  if (typeof json !== 'object' || json === null) return undefined;
  const own = (name: string): unknown =>
    Object.prototype.propertyIsEnumerable.call(json, name) ? (json as Record<string, unknown>)[name] : undefined;
  for (let dot = path.indexOf('.'); dot !== -1; dot = path.indexOf('.', dot + 1)) {
    const nested = fieldOf(own(path.slice(0, dot)), path.slice(dot + 1));
    if (nested !== undefined) return nested;
  }
  return own(path);
}

function withQuotedNumbers(json: string): string {
  return json.replace(stringOrNumber, (match, number?: string) => (number === undefined ? match : `"${number}"`));
}

function kindOf(field: unknown): string {
  if (field === undefined) return 'no such field';
  if (field === null) return 'null';
  return Array.isArray(field) ? 'an array' : 'an object';
}
