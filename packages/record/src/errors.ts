/** Problems with a batch, or with the values to encode. */
export type BatchErrorCode =
  /** The bytes end before the header, or before the batch does according to its header. */
  | 'truncated'
  /** The length field is below 64, above the limit, or differs from the number of bytes passed. */
  | 'length'
  /** headerCrc does not match bytes 4–63. */
  | 'header-checksum'
  /** bodyCrc does not match the bytes from 64. */
  | 'body-checksum'
  /** The type is 0, unknown to this version, or not accepted here. */
  | 'type'
  /** This version does not know the compression codec. */
  | 'codec'
  /** A flag is set that this version does not know, or that is not accepted here. */
  | 'flags'
  /**
   * The count does not fit the type or the number of bytes, or differs from the number of records.
   */
  | 'count'
  /**
   * The lengths inside a record do not add up, a varint is not in its shortest form, a header key
   * is not valid Unicode, or a value or batch is not a byte array.
   */
  | 'record'
  /** A field that only a leader may set is not zero. */
  | 'stamped'
  /**
   * A number is outside the range of its field, or outside ±(2^53 − 1), where it would be rounded.
   */
  | 'number'
  /** The values to encode do not fit into one batch. */
  | 'too-large';

/** The values of a {@link BatchError}, for programs. Its message has them in words. */
export interface BatchErrorValues {
  /** Position in the passed bytes. Missing if no bytes were read because an argument is invalid. */
  readonly at?: number | undefined;
  /** The expected checksum, limit or count. Missing if it is not a single number. */
  readonly expected?: number | undefined;
  /** The value that was found; a `bigint` if a `number` would round it. */
  readonly found?: number | bigint | undefined;
}

/**
 * The only error that this package throws, for bytes that it cannot accept and for values that it
 * cannot encode.
 */
export class BatchError extends Error {
  readonly code: BatchErrorCode;
  /** See {@link BatchErrorValues.at}. */
  readonly at: number | undefined;
  /** See {@link BatchErrorValues.expected}. */
  readonly expected: number | undefined;
  /** See {@link BatchErrorValues.found}. */
  readonly found: number | bigint | undefined;

  constructor(code: BatchErrorCode, message: string, values: BatchErrorValues = {}) {
    super(message);
    this.name = 'BatchError';
    this.code = code;
    this.at = values.at;
    this.expected = values.expected;
    this.found = values.found;
  }
}
