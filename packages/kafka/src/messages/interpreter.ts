import { Buffer } from 'node:buffer';
import type { Field } from '../schema.js';
import type { Reader } from './reader.js';
import type { Writer } from './writer.js';

/** The id of a topic that is given by its name. */
export const noTopicId = '00000000000000000000000000000000';

const noBytes = Buffer.alloc(0);
const noElements = Object.freeze([]);
const emptyValues = {
  bool: false,
  int8: 0,
  int16: 0,
  int32: 0,
  int64: 0,
  float64: 0,
  uuid: noTopicId,
  string: '',
  bytes: noBytes,
  records: noBytes,
};

/** Reads a structure. Fields that the version does not have get their defaults. */
export function readStruct(reader: Reader, fields: readonly Field[], version: number): unknown {
  const struct: Record<string, unknown> = {};
  for (const field of fields) {
    if (isIn(field, version)) {
      const value = field.isArray ? readArray(reader, field, version) : readValue(reader, field, version);
      struct[field.name] = value ?? nullOf(field, version);
    } else struct[field.name] = defaultOf(field);
  }
  reader.skipTaggedFields();
  return struct;
}

function readArray(reader: Reader, field: Field, version: number): unknown[] | null {
  const length = reader.arrayLength();
  if (length < 0) return null;
  const elements: unknown[] = [];
  // Of the types of elements, only a string has an encoding for null.
  for (let i = 0; i < length; i += 1) elements.push(readValue(reader, field, version) ?? '');
  return elements;
}

function readValue(reader: Reader, field: Field, version: number): unknown {
  const { type } = field;
  switch (type) {
    case 'bool':
      return reader.int(1) !== 0;
    case 'int8':
      return reader.int(1);
    case 'int16':
      return reader.int(2);
    case 'int32':
      return reader.int(4);
    case 'int64':
      return reader.int64();
    case 'float64':
      return reader.float64();
    case 'uuid':
      return reader.uuid();
    case 'string':
      return reader.string();
    case 'records':
      return reader.bytes();
    case 'bytes': {
      // A request with these bytes may wait for a rebalance. A view would keep the whole frame in
      // memory, and a copy from the shared pool a whole slab.
      const view = reader.bytes();
      if (view === null) return null;
      const copy = Buffer.allocUnsafeSlow(view.length);
      copy.set(view);
      return copy;
    }
    default:
      return hasPresenceByte(field, version) && reader.int(1) < 0 ? null : readStruct(reader, type, version);
  }
}

/** Writes the fields that the version has. Omitted fields get their defaults. */
export function writeStruct(writer: Writer, fields: readonly Field[], version: number, struct: unknown): void {
  for (const field of fields) {
    if (!isIn(field, version)) continue;
    const given = (struct as Record<string, unknown>)[field.name];
    const value = (given === undefined ? defaultOf(field) : given) ?? nullOf(field, version);
    if (hasPresenceByte(field, version)) {
      writer.int(value === null ? -1 : 1, 1);
      if (value !== null) writeValue(writer, field, version, value);
    } else if (value === null) writer.length(-1, field.type === 'string' && !field.isArray ? 2 : 4);
    else if (field.isArray) {
      writer.length((value as unknown[]).length, 4);
      for (const element of value as unknown[]) writeValue(writer, field, version, element);
    } else writeValue(writer, field, version, value);
  }
  writer.noTaggedFields();
}

function writeValue(writer: Writer, { type }: Field, version: number, value: unknown): void {
  if (typeof type !== 'string') writeStruct(writer, type, version, value);
  else if (type === 'int32') writer.int(value as number, 4);
  else if (type === 'int64') writer.int(value as number, 8);
  else if (type === 'int16') writer.int(value as number, 2);
  else if (type === 'int8' || type === 'bool') writer.int(Number(value), 1);
  else if (type === 'string') writer.string(value as string);
  else if (type === 'uuid') writer.uuid(value as string);
  else if (type === 'float64') writer.float64(value as number);
  else writer.bytes(value as Uint8Array | Uint8Array[]);
}

/** A single structure that may be null begins with 1, or is only −1 (KIP-893). */
function hasPresenceByte({ type, isArray, nullableFrom }: Field, version: number): boolean {
  return nullableFrom !== undefined && version >= nullableFrom && !isArray && typeof type !== 'string';
}

function isIn({ versions }: Field, version: number): boolean {
  return versions === undefined || (version >= versions[0] && version <= versions[1]);
}

function defaultOf(field: Field): unknown {
  return field.default === undefined ? emptyOf(field) : field.default;
}

/** Null, or the empty value in a version that does not allow null. */
function nullOf(field: Field, version: number): unknown {
  return field.nullableFrom !== undefined && version >= field.nullableFrom ? null : emptyOf(field);
}

function emptyOf({ type, isArray }: Field): unknown {
  return isArray || typeof type !== 'string' ? noElements : emptyValues[type];
}
