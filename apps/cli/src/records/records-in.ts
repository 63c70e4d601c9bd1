import { Buffer } from 'node:buffer';
import type { RecordOptions } from '@commitlog/client';
import { layoutProblem } from './json-layout.js';
import { keyIn } from './key-field.js';
import { jsonLineBytesMax, recordBytesMax } from './limits.js';
import { recordOfJson } from './record-json.js';
import { type Piece, Splitter } from './splitter.js';
import { utf8Of } from './utf16.js';

const byteOrderMark = Buffer.from('\uFEFF');
const whitespace = Buffer.from(' \t\r\n');
const groupRecordsMax = 4096;

export interface RecordFormat {
  /**
   * `value`: a record is the bytes between two delimiters. `ndjson`: a line of JSON, as `consume`
   * prints it.
   */
  readonly format: 'value' | 'ndjson';
  readonly delimiter: Buffer;
  /** The values are JSON, and this field of each is its key. */
  readonly keyField?: string;
}

export interface InputRecord {
  readonly value: Buffer;
  readonly options: RecordOptions;
  /** Whether its headers make it a tombstone. Default: false. */
  readonly isTombstone?: boolean;
  /** The line of the input that it stands on, from 1. */
  readonly line: number;
}

/**
 * The records of an input, in groups of those that have arrived together.
 *
 * @param isCut asked at the end: whether the input was broken off, perhaps within a record, which
 * is then left out
 * @throws CommandError `wrong-input`, `record-too-long`
 */
export async function* recordsIn(
  chunks: AsyncIterable<Uint8Array>,
  { format, delimiter, keyField }: RecordFormat,
  isCut: () => boolean = () => false,
): AsyncGenerator<readonly InputRecord[]> {
  const isJson = format === 'ndjson';
  const isParsed = isJson || keyField !== undefined;
  const pieceBytesMax = isJson ? jsonLineBytesMax : recordBytesMax;
  const splitter = new Splitter({ delimiter, pieceBytesMax, ...(isParsed && { causeOf: layoutProblem }) });
  const recordOf = ({ bytes, line }: Piece): InputRecord | undefined => {
    if (!isParsed) return { value: bytes, options: {}, line };
    const record: Omit<InputRecord, 'line'> | undefined = isJson ? recordOfJson(bytes, line) : recordOfJsonValue(bytes);
    if (record === undefined) return undefined;
    // A tombstone has no value to take the key from.
    if (keyField === undefined || record.isTombstone) return { ...record, line };
    return { ...record, line, options: { ...record.options, key: keyIn(record.value, keyField, line) } };
  };
  for await (const chunk of isParsed ? utf8Of(chunks) : chunks) {
    yield* groupsOf(splitter.push(chunk), recordOf);
  }
  if (!isCut()) yield* groupsOf(splitter.end(), recordOf);
}

/** The records before a wrong line come before its error. */
function* groupsOf(
  pieces: Iterable<Piece>,
  recordOf: (piece: Piece) => InputRecord | undefined,
): Generator<readonly InputRecord[]> {
  const group: InputRecord[] = [];
  try {
    for (const piece of pieces) {
      const record = recordOf(piece);
      if (record !== undefined) group.push(record);
      if (group.length === groupRecordsMax) yield group.splice(0);
    }
  } catch (error) {
    yield group;
    throw error;
  }
  yield group;
}

/** A byte-order mark belongs to the file, not to the value. A blank line is no record. */
function recordOfJsonValue(line: Buffer): Omit<InputRecord, 'line'> | undefined {
  const hasMark = byteOrderMark.equals(line.subarray(0, byteOrderMark.length));
  const value = hasMark ? line.subarray(byteOrderMark.length) : line;
  return value.every((byte) => whitespace.includes(byte)) ? undefined : { value, options: {} };
}
