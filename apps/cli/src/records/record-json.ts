import { Buffer, isUtf8 } from 'node:buffer';
import type { LogRecord, RecordOptions } from '@commitlog/client';
import { nullHeader } from '@commitlog/record';
import { bufferOf, nameAdvice } from '@commitlog/runtime';
import { CommandError } from '../errors.js';
import { visible } from '../presentation/invisible.js';
import { layoutProblem } from './json-layout.js';

/** Bytes in JSON: `value` as text if they are valid UTF-8, otherwise `valueBase64`. */
type Bytes<Name extends string> = { readonly [N in Name | `${Name}Base64`]?: string };

/** A record as one line of JSON: `consume` prints it and `produce` reads it. */
export type RecordJson = Bytes<'value'> &
  Bytes<'key'> & {
    readonly headers?: readonly (Bytes<'value'> & { readonly key: string })[];
    readonly offset?: number;
    readonly term?: number;
    readonly timeMs?: number;
    readonly producerTimeMs?: number;
    readonly tombstone?: true;
  };

export function recordJson({
  offset,
  term,
  timeMs,
  producerTimeMs,
  key,
  headers,
  value,
  isTombstone,
}: LogRecord<Uint8Array>): RecordJson {
  return {
    ...{ offset, term, timeMs, producerTimeMs },
    ...contentJson({ key, headers, value }),
    ...(isTombstone && { tombstone: true }),
  };
}

/** The fields that a scheduled record has, too. */
export function contentJson({
  key,
  headers,
  value,
}: Pick<LogRecord<Uint8Array>, 'key' | 'headers' | 'value'>): RecordJson {
  return {
    ...(key !== undefined && bytesJson('key', key)),
    ...(headers.length > 0 && {
      headers: headers.map((header) => ({
        key: header.key,
        ...(header.value !== undefined && bytesJson('value', header.value)),
      })),
    }),
    ...bytesJson('value', value),
  };
}

/**
 * The record that one line describes. Its offset, term and time are ignored: the log assigns new
 * ones.
 *
 * @returns `undefined` for a blank line
 * @throws CommandError `wrong-input` where a byte of the record would be lost or changed
 */
export function recordOfJson(
  line: Buffer,
  number: number,
): { readonly value: Buffer; readonly options: RecordOptions; readonly isTombstone?: true } | undefined {
  try {
    const text = textOf(line);
    if (text.trim() === '') return undefined;
    const json = objectOf(text);
    const isDeletion = saysTombstone(json);
    const value = bytesOf(json, 'value') ?? (isDeletion ? Buffer.alloc(0) : undefined);
    if (value === undefined && json.value === null) {
      throw new WrongLine('expected "value" to be a string, found null: to delete a key, write "tombstone":true');
    }
    if (value === undefined) throw new WrongLine('expected "value" or "valueBase64", found neither');
    requireKnownFields(json);
    const headers = headersOf(json);
    const isMarked = headers.some(({ key }) => key === nullHeader);
    if (isDeletion && !isMarked) headers.push({ key: nullHeader });
    return {
      value,
      options: { key: bytesOf(json, 'key'), headers, producerTimeMs: producerTimeOf(json) },
      ...(value.length === 0 && (isDeletion || isMarked) && { isTombstone: true }),
    };
  } catch (error) {
    if (!(error instanceof WrongLine)) throw error;
    throw new CommandError('wrong-input', `line ${number} is not a record: ${error.message}`);
  }
}

const headerFields = ['key', 'value', 'valueBase64'];
const recordFields = [...headerFields, 'keyBase64', 'headers', 'producerTimeMs', 'tombstone'];
/** `consume` also prints where a record was. The log assigns a new place. */
const placeFields = ['log', 'partition', 'offset', 'term', 'timeMs'];

function requireKnownFields(record: Readonly<Record<string, unknown>>): void {
  for (const name in record) {
    if (!recordFields.includes(name) && !placeFields.includes(name)) throw unknownField('field', name, recordFields);
  }
  for (const header of Array.isArray(record.headers) ? (record.headers as unknown[]) : []) {
    if (typeof header !== 'object') continue;
    for (const name in header) if (!headerFields.includes(name)) throw unknownField('header field', name, headerFields);
  }
}

function unknownField(kind: string, name: string, known: readonly string[]): WrongLine {
  return new WrongLine(`the ${kind} "${visible(name.slice(0, 64))}" would not be stored: ${nameAdvice(name, known)}`);
}

/** Why a line is refused. */
class WrongLine extends Error {}

type Fields = Readonly<Record<string, unknown>>;

function textOf(line: Buffer): string {
  if (!isUtf8(line)) {
    throw new WrongLine('it is not valid UTF-8. Convert the input first: iconv -f WINDOWS-1252 -t UTF-8, for instance');
  }
  const text = line.toString();
  return text.startsWith('\uFEFF') ? text.slice(1) : text;
}

function objectOf(text: string): Fields {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    throw new WrongLine(layoutProblem(text) ?? `it is not JSON (${(error as Error).message})`);
  }
  if (typeof json === 'object' && json !== null && !Array.isArray(json)) return json as Fields;
  throw new WrongLine(layoutProblem(text) ?? 'expected a JSON object such as { "value": "…" }');
}

function saysTombstone(json: Fields): boolean {
  const tombstone = json.tombstone ?? false;
  if (typeof tombstone !== 'boolean') throw new WrongLine('expected "tombstone" to be true or false');
  if (tombstone && bytesOf(json, 'value')?.length)
    throw new WrongLine('expected a tombstone without a value, found one');
  return tombstone;
}

function headersOf({ headers }: Fields): { readonly key: string; readonly value?: Buffer | undefined }[] {
  if (headers === undefined || headers === null) return [];
  if (!Array.isArray(headers)) throw new WrongLine('expected "headers" to be a list of { "key", "value" }');
  return headers.map((header: Fields | null) => {
    const { key } = header ?? {};
    if (typeof key !== 'string') throw new WrongLine('expected each header to have a "key" that is a string');
    return { key: wellFormed(key, 'key'), value: bytesOf(header!, 'value') };
  });
}

function producerTimeOf({ producerTimeMs: time }: Fields): number | undefined {
  if (time === undefined || time === null) return undefined;
  if (Number.isSafeInteger(time)) return time as number;
  throw new WrongLine('expected "producerTimeMs" to be a whole number');
}

function bytesOf(json: Fields, name: 'key' | 'value'): Buffer | undefined {
  const base64Name = `${name}Base64`;
  const [text, base64] = [json[name] ?? undefined, json[base64Name] ?? undefined];
  if (text !== undefined && base64 !== undefined) {
    throw new WrongLine(`expected either "${name}" or "${base64Name}", found both`);
  }
  if (text !== undefined) {
    if (typeof text !== 'string') throw new WrongLine(`expected "${name}" to be a string`);
    return Buffer.from(wellFormed(text, name));
  }
  return base64 === undefined ? undefined : decodedBase64(base64, base64Name);
}

const loneSurrogate = /\p{Surrogate}/u;

function wellFormed(text: string, name: string): string {
  if (!loneSurrogate.test(text)) return text;
  throw new WrongLine(`"${name}" contains half a surrogate pair, which UTF-8 cannot represent`);
}

/** Node.js ignores wrong characters, so the bytes are encoded again and compared. */
function decodedBase64(text: unknown, name: string): Buffer {
  if (typeof text === 'string') {
    const bytes = Buffer.from(text, 'base64');
    // Line breaks, missing padding and the alphabet of URLs are fine.
    const digits = text.replaceAll(/\s/g, '').replace(/=+$/, '').replaceAll('-', '+').replaceAll('_', '/');
    if (bytes.toString('base64').replace(/=+$/, '') === digits) return bytes;
  }
  throw new WrongLine(`"${name}" is not valid base64`);
}

/** A field with these bytes: see {@link Bytes}. */
export function bytesJson(name: string, bytes: Uint8Array): object {
  const buffer = bufferOf(bytes);
  return isUtf8(buffer) ? { [name]: buffer.toString() } : { [`${name}Base64`]: buffer.toString('base64') };
}
