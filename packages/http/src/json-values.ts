import { Buffer, isUtf8 } from 'node:buffer';
import { HttpError } from './http-error.js';

/** Maximum number of records in a request. Each one costs memory in addition to its bytes. */
const valuesMax = 100_000;

/** Some editors save it at the beginning of a file. RFC 8259 section 8.1 allows to ignore it. */
const byteOrderMark = Buffer.from('\uFEFF');
const jsonNull = Buffer.from('null');
const [quote, backslash, comma, space] = [0x22, 0x5c, 0x2c, 0x20];
const [openBracket, closeBracket, openBrace, closeBrace] = [0x5b, 0x5d, 0x7b, 0x7d];

/**
 * Cuts a JSON body into records: one for each element of an array, otherwise one. They are views of
 * the body's text, so that long numbers keep their digits.
 *
 * @throws HttpError 400 if the body is not valid JSON, 413 for too many elements
 */
export function jsonValues(sent: Buffer): Buffer[] {
  const body = sent.subarray(0, 3).equals(byteOrderMark) ? sent.subarray(3) : sent;
  requireJson(body);
  const start = skipSpace(body, 0);
  if (body[start] !== openBracket) return [trimmed(body, start, body.length)];
  const values: Buffer[] = [];
  let depth = 0;
  let valueStart = start + 1;
  for (let at = start; at < body.length; at += 1) {
    const byte = body[at]!;
    if (byte === quote) at = endOfString(body, at);
    else if (byte === openBracket || byte === openBrace) depth += 1;
    else if (byte === closeBrace || (byte === closeBracket && depth > 1)) depth -= 1;
    else if (depth === 1 && (byte === comma || byte === closeBracket)) {
      const value = trimmed(body, valueStart, at);
      // Only an empty array has an empty element.
      if (value.length > 0) values.push(value);
      if (values.length > valuesMax) {
        throw new HttpError(413, `a request can have at most ${valuesMax} array elements: send several requests`);
      }
      if (byte === closeBracket) break;
      valueStart = at + 1;
    }
  }
  return values;
}

function requireJson(body: Buffer): void {
  if (!isUtf8(body)) throw new HttpError(400, 'the body is not valid UTF-8, which JSON requires');
  try {
    JSON.parse(body.toString());
  } catch (error) {
    throw new HttpError(400, `the body is not valid JSON: ${(error as Error).message}`);
  }
}

/** Position of the quotation mark that ends the string which starts at `at`. */
function endOfString(body: Buffer, at: number): number {
  let end = at + 1;
  while (body[end] !== quote) end += body[end] === backslash ? 2 : 1;
  return end;
}

/** In valid JSON, all bytes up to 0x20 outside of strings are white space. */
function skipSpace(body: Buffer, at: number): number {
  let start = at;
  while (start < body.length && body[start]! <= space) start += 1;
  return start;
}

function trimmed(body: Buffer, from: number, to: number): Buffer {
  const start = skipSpace(body, from);
  let end = to;
  while (end > start && body[end - 1]! <= space) end -= 1;
  return body.subarray(start, end);
}

/** Joins records to a JSON array. Only a tombstone has an empty value, and it becomes `null`. */
export function jsonArray(records: readonly Uint8Array[]): Buffer {
  const values = records.map((value) => (value.length === 0 ? jsonNull : value));
  const length = values.reduce((sum, value) => sum + value.length, values.length + 1);
  const array = Buffer.allocUnsafe(Math.max(length, 2));
  array[0] = openBracket;
  let at = 1;
  for (const value of values) {
    if (at > 1) {
      array[at] = comma;
      at += 1;
    }
    array.set(value, at);
    at += value.length;
  }
  array[at] = closeBracket;
  return array;
}
