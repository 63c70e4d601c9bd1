import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import {
  deliveryOf,
  isTombstone,
  localNullHeader,
  nullHeader,
  type RecordHeader,
  type RecordHeaderView,
  type RecordInput,
  type RecordView,
} from '@commitlog/record';
import { unpooledCopy } from '@commitlog/runtime';
import { invalidCall } from '../failures.js';
import { type Codec, encodeValue } from './codec.js';

/**
 * A position in a log. Acknowledgements and records are positions. It is plain data and can be sent
 * to other processes.
 */
export interface Position {
  /** 0 to 2^53 − 1. */
  readonly offset: number;
}

/** Acknowledgement: a quorum has the record on disk. */
export interface Appended extends Position {
  /** Only in a partitioned log: number of the partition, from 0. Each has its own offsets. */
  readonly partition?: number;
  /** Term of the leader that appended the record. */
  readonly term: number;
  /** Append time by the leader's clock, in ms since 1970. Never decreases within a log. */
  readonly timeMs: number;
}

/** Acknowledgement of several records. `offset` is that of the last one. */
export interface AppendedBatch extends Appended {
  /** Offset of the first record. The others follow it without a gap. */
  readonly firstOffset: number;
}

/** Key, headers and time of a record. */
export interface RecordOptions {
  /** Text is encoded as UTF-8. An empty key differs from no key. */
  readonly key?: Uint8Array | string | undefined;
  /** In list form, names may repeat and keep their order. */
  readonly headers?: HeadersInput | undefined;
  /**
   * Creation time in ms since 1970: an integer. Default: this machine's clock. It does not affect
   * the order of records.
   */
  readonly producerTimeMs?: number | undefined;
}

/** Options of an append of one record. */
export interface AppendOptions extends RecordOptions, AppendBatchOptions {}

/** Options of an append of any number of records. */
export interface AppendBatchOptions {
  /**
   * Append only if the first record gets exactly this offset, the current end of the log. Otherwise
   * the append fails with `OFFSET_MISMATCH`, and `actual` is the current end. Conditional appends
   * are sent one at a time.
   */
  readonly expectedOffset?: number | undefined;
  /**
   * Cancels the append: it fails with `ABORTED`. The outcome is `unknown` if it was sent already.
   */
  readonly signal?: AbortSignal | undefined;
}

/** A record to append. */
export interface NewRecord<T> extends RecordOptions {
  readonly value: T;
}

/** A record without a value, which deletes its key from a compacted log. */
export interface Tombstone extends RecordOptions {
  readonly key: Uint8Array | string;
  readonly tombstone: true;
}

/** `{ name: value }`, or a list of `{ key, value }`. Text is encoded as UTF-8. */
export type HeadersInput =
  | Readonly<Record<string, Uint8Array | string>>
  | readonly { readonly key: string; readonly value?: Uint8Array | string | undefined }[];

/** Values that all records of a batch share. */
export interface BatchPlace {
  /** For the batch of one replayed dead letter: the offset that the record has in its log. */
  readonly originOffset?: number;
  readonly term: number;
  readonly timeMs: number;
}

/**
 * A record that was read. Its key, headers and bytes are views of the batch and keep all of it in
 * memory: copy them to keep them for long.
 */
export class LogRecord<T> implements Appended {
  readonly offset: number;
  /** Set by `read` and `get` of a partitioned log: number of the partition, from 0. */
  declare readonly partition?: number;
  /** Decoded by the log's codec. */
  readonly value: T;
  readonly key: Buffer | undefined;
  /** Term of the leader that appended the record. */
  readonly term: number;
  /** Append time by the leader's clock, in ms since 1970. Never decreases within a log. */
  readonly timeMs: number;
  /** Creation time by the producer's clock, in ms since 1970. */
  readonly producerTimeMs: number;
  // Private, so that a printed record does not show the whole batch.
  readonly #view: RecordView;

  constructor(view: RecordView, place: BatchPlace, codec: Codec<T>) {
    this.offset = place.originOffset ?? view.offset;
    this.value = codec.decodeNull !== undefined && isTombstone(view) ? codec.decodeNull() : codec.decode(view.value);
    this.key = view.key;
    this.term = place.term;
    this.timeMs = place.timeMs;
    this.producerTimeMs = view.time;
    this.#view = view;
    if (view.mayHaveHeaders) Object.defineProperty(this, 'headers', ownHeaders);
  }

  /** Whether the record deletes its key. Its value is then empty, or `null` with `json()`. */
  get isTombstone(): boolean {
    return isTombstone(this.#view);
  }

  /** Only if a schedule has delivered the record: its entry. */
  get scheduled(): { readonly id: string; readonly due: Date } | undefined {
    const delivery = deliveryOf(this.#view.headers);
    return delivery && { id: delivery.id, due: new Date(delivery.dueMs) };
  }

  /** All headers in their order. Decoded at each access. */
  get headers(): readonly RecordHeaderView[] {
    return this.#view.headers;
  }

  /** Value of the first header with this name; `undefined` if there is none. */
  header(name: string): Buffer | undefined {
    return this.#view.headers.find(({ key }) => key === name)?.value;
  }
}

/** A copy such as `{ ...record, value }` has only own fields, and would lose the headers. */
const ownHeaders: PropertyDescriptor = {
  ...Object.getOwnPropertyDescriptor(LogRecord.prototype, 'headers'),
  enumerable: true,
};

const placeFields: ReadonlySet<string> = new Set(['offset', 'partition', 'term', 'timeMs', 'log', 'ack']);

/** Whether a field only says where a record was read, in a copy such as `{ ...record, value }`. */
export function isPlaceField(copy: object, name: string): boolean {
  return 'term' in copy && placeFields.has(name);
}

/** Records of one batch. The first and the last batch of a read may be incomplete. */
export interface RecordBatch<T> extends BatchPlace {
  readonly records: readonly LogRecord<T>[];
  /** As in {@link LogRecord}. */
  readonly partition?: number;
  /** @internal Only for the dead letters of a partitioned log: the log that has the batch. */
  readonly log?: string;
  /** Offset of the first record. */
  readonly firstOffset: number;
  /** Offset after the last record. */
  readonly nextOffset: number;
  /** Set by `Reading.batches` if the log stores the batch compressed. */
  readonly isCompressed?: boolean;
  /** @internal Only for an undecoded read: it tells which transaction a batch belongs to. */
  readonly producerId?: number;
  /** @internal Only for an undecoded read: the stored batch, which may have further offsets. */
  readonly bytes?: Buffer;
}

/**
 * Converts a value and its options to a record for a batch.
 *
 * @throws CommitlogError `INVALID_ARGUMENT` for an invalid value or invalid headers
 */
export function recordOf<T>(codec: Codec<T>, value: T, options: RecordOptions | undefined, nowMs: number): RecordInput {
  if (options === undefined) return { value: encodeValue(codec, value), time: nowMs };
  const { key, producerTimeMs = nowMs } = options;
  const headers = options.headers === undefined ? undefined : headersOf(options.headers);
  // `json()` reads a tombstone as `null`, so `null` must be written as one.
  if (value === null && key !== undefined && codec.decodeNull?.() === null) return tombstoneOf(options, nowMs);
  // A copy keeps the mark of a Kafka client's null value, also without a key.
  const isNull = value === null && headers?.some((header) => header.key === nullHeader);
  return { value: isNull ? noBytes : encodeValue(codec, value), key: bytesOf(key), headers, time: producerTimeMs };
}

/** @throws CommitlogError `INVALID_ARGUMENT` without a key, or for invalid headers */
export function tombstoneOf(options: RecordOptions, nowMs: number): RecordInput {
  const { key, headers = [], producerTimeMs = nowMs } = options;
  if (typeof key !== 'string' && !(key instanceof Uint8Array)) {
    const message = `key: expected the key to delete, as text or bytes, got ${inspect(key, { depth: 0 })}`;
    throw invalidCall(message);
  }
  const others = headersOf(headers).filter((header) => header.key !== nullHeader);
  return { value: noBytes, key: bytesOf(key), headers: [...others, { key: nullHeader }], time: producerTimeMs };
}

/** The same tombstone for another partition than that of its key, where it only removes a copy. */
export function localCopyOf(tombstone: RecordInput): RecordInput {
  const others = tombstone.headers?.filter((header) => header.key !== nullHeader) ?? [];
  return { ...tombstone, headers: [...others, localNullHeader] };
}

/** Converts a record of `appendBatch` or `transform`. @throws CommitlogError `INVALID_ARGUMENT` */
export function encodeRecord<T>(codec: Codec<T>, record: NewRecord<T> | Tombstone, nowMs: number): RecordInput {
  const { value, tombstone = false } = record as NewRecord<T> & { readonly tombstone?: unknown };
  if (tombstone === false) return recordOf(codec, value, record, nowMs);
  if (tombstone === true && (value === undefined || value === null)) return tombstoneOf(record, nowMs);
  const found = tombstone === true ? 'a value, too' : `tombstone: ${inspect(tombstone, { depth: 0 })}`;
  const message = `expected { key, tombstone: true } to delete a key, got ${found}`;
  throw invalidCall(message);
}

/** The same record in memory that the program cannot change. */
export function copyOfRecord(record: RecordInput): RecordInput {
  return copyWith(record, (bytes) => Buffer.from(bytes));
}

/** Like {@link copyOfRecord}, but outside Node.js's buffer pool, for a record that may wait. */
export function unpooledCopyOfRecord(record: RecordInput): RecordInput {
  return copyWith(record, unpooledCopy);
}

function copyWith({ value, key, headers, time }: RecordInput, copyOf: (bytes: Uint8Array) => Uint8Array): RecordInput {
  // Other values stay unchanged, so that the batch refuses them.
  const copy = <B>(bytes: B): B | Uint8Array => (bytes instanceof Uint8Array ? copyOf(bytes) : bytes);
  return {
    value: copy(value),
    key: copy(key),
    headers: headers?.map((header) => ({ key: header.key, value: copy(header.value) })),
    time,
  };
}

const noBytes = new Uint8Array(0);

/** Converts headers to the form that a batch needs. */
export function headersOf(input: HeadersInput): RecordHeader[] {
  try {
    if (isList(input)) return input.map(listedHeaderOf);
    // `Object.entries` returns no entries of a Map or a number, and the characters of a text.
    if (typeof input !== 'object' || Symbol.iterator in input)
      throw new TypeError('the headers are neither a plain object nor an array');
    return Object.entries(input).map(([key, value]) => ({ key, value: bytesOf(value) }));
  } catch (cause) {
    const message = 'headers: expected { name: value }, or a list of { key, value }';
    throw invalidCall(message, cause);
  }
}

function listedHeaderOf(header: Extract<HeadersInput, readonly unknown[]>[number]): RecordHeader {
  const { key, value } = header;
  // A header may have no value, so a misspelled field would lose it without an error.
  if (value === undefined && Object.keys(header).some((name) => name !== 'key' && name !== 'value'))
    throw new TypeError('a header has an unknown field');
  return { key, value: bytesOf(value) };
}

/** Encodes text as UTF-8, and returns other values unchanged. */
function bytesOf<B>(value: B | string): B | Uint8Array {
  return typeof value === 'string' ? utf8Of(value) : value;
}

/** Up to this length, a loop is faster than a call of Node.js. */
const loopLengthMax = 32;

/** Not by `TextEncoder`, which allocates an `ArrayBuffer` for each key. */
function utf8Of(text: string): Uint8Array {
  if (text.length > loopLengthMax) return Buffer.from(text);
  const bytes = Buffer.allocUnsafe(text.length);
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at);
    // Only ASCII has one byte for each character.
    if (code >= 0x80) return Buffer.from(text);
    bytes[at] = code;
  }
  return bytes;
}

function isList(input: HeadersInput): input is Extract<HeadersInput, readonly unknown[]> {
  return Array.isArray(input);
}
