import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import { invalid, invalidCall } from '../failures.js';
import { describeThrown } from '../thrown.js';

/**
 * Converts values to bytes and back. Both methods may throw any error for values that they do not
 * support.
 */
export interface Codec<T> {
  /** It may return the same buffer each time, because the client copies the bytes. */
  encode(value: T): Uint8Array;
  /** @param bytes a view of the batch; copy it to keep it */
  decode(bytes: Buffer): T;
  /**
   * The value of a tombstone. If that is `null`, then `null` with a key is also written as a
   * tombstone. Default: `decode` gets no bytes.
   */
  decodeNull?(): T;
}

/**
 * Passes bytes through. Values that are read are views of their batch and keep all of it in memory:
 * copy them to keep them for long.
 */
export function bytes(): Codec<Uint8Array> {
  return bytesCodec;
}

/** Text as UTF-8. Unpaired surrogates and invalid UTF-8 are refused rather than replaced. */
export function text(): Codec<string> {
  return textCodec;
}

/**
 * Values as JSON. Values without a JSON form, such as `undefined` and functions, are refused. A
 * tombstone is read as `null`, and `null` with a key is written as a tombstone.
 */
export function json<T = unknown>(): Codec<T> {
  return {
    encode: encodeJson,
    decode: (bytes) => JSON.parse(textCodec.decode(bytes)) as T,
    decodeNull: () => null as T,
  };
}

function encodeJson(value: unknown): Uint8Array {
  const said = JSON.stringify(value) as string | undefined;
  if (said === undefined) throw new TypeError(`JSON cannot represent a value of type ${typeof value}`);
  return Buffer.from(said);
}

const bytesCodec: Codec<Uint8Array> = { encode: (value) => value, decode: (value) => value };
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const loneSurrogate = /\p{Surrogate}/u;

const textCodec: Codec<string> = {
  encode(value) {
    if (typeof value !== 'string') throw new TypeError(`expected text, got a value of type ${typeof value}`);
    if (loneSurrogate.test(value))
      throw new TypeError('the text has an unpaired surrogate, which UTF-8 cannot represent');
    return Buffer.from(value);
  },
  decode: (bytes) => utf8.decode(bytes),
};

/** Whether the next call of `encode` may overwrite the result of the last one. */
export function mayReuseBytes(codec: Codec<unknown>): boolean {
  return codec !== bytesCodec && codec !== textCodec && codec.encode !== encodeJson;
}

/**
 * Without this check, a read would report intact records as damaged, and a consumer would make each
 * one a dead letter.
 *
 * @param methods the codec must have at least one of them
 * @throws CommitlogError `INVALID_ARGUMENT`
 */
export function requireCodec(codec: Partial<Codec<unknown>> | undefined, ...methods: (keyof Codec<unknown>)[]): void {
  if (methods.some((method) => typeof codec?.[method] === 'function')) return;
  const message = `codec: expected json(), text(), bytes() or a codec of your own, got ${inspect(codec)}`;
  throw invalid(message);
}

/** @throws CommitlogError `INVALID_ARGUMENT` with the message of the codec */
export function encodeValue<T>(codec: Codec<T>, value: T): Uint8Array {
  try {
    return codec.encode(value);
  } catch (cause) {
    throw invalidCall(`cannot encode the value: ${describeThrown(cause)}`, cause);
  }
}
